import { FOUR_LETTER_WORDS, type FourLetterWord } from '../../config/four-letter-words.ts';
import { LOADING, MEMBERS, NOT_SERVING, POSITION } from '../../protocol/admin-words.ts';
import { int64ToHex } from '../../protocol/int64.ts';
import { ALL_NAMES, type ShownNames } from '../metrics/shown-names.ts';
import { confWord, dirsWord } from './conf-word.ts';
import { dumpWord } from './dump-word.ts';
import { int64ToDecimal } from './java-format.ts';
import { hashWord, mntrWord } from './mntr-word.ts';
import type { NotServingStatus, ServerStatus, ServingStatus } from './server-status.ts';
import { consWord, srvrWord, statWord } from './stat-word.ts';
import { wchcWord, wchpWord, wchsWord } from './watch-word.ts';

/**
 * Name of the command for the bytes that a telnet client sends as an interrupt (IAC IP IAC DO). As
 * in Apache ZooKeeper they are a command, so that they are not read as a frame of negative length.
 */
export const TELNET_CLOSE = 'telnet close';

/** ClickHouse Keeper's command that lists the feature flags. Only with `clickhouse.enabled`. */
export const FEATURE_FLAGS_WORD = 'ftfl';

/** Commands that Apache ZooKeeper does not have. `whitelistEntryOf` says what allows them. */
export type OwnWord = typeof LOADING | typeof POSITION | typeof MEMBERS;

type Command = FourLetterWord | OwnWord | typeof FEATURE_FLAGS_WORD | typeof TELNET_CLOSE;

/** Commands by the first four bytes of a connection, as a signed big-endian integer. */
const BY_CODE: ReadonlyMap<number, Command> = new Map<number, Command>([
  ...FOUR_LETTER_WORDS.map((word) => [codeOf(word), word] as const),
  [codeOf(LOADING), LOADING],
  [codeOf(POSITION), POSITION],
  [codeOf(MEMBERS), MEMBERS],
  [codeOf(FEATURE_FLAGS_WORD), FEATURE_FLAGS_WORD],
  [0xfff4_fffd | 0, TELNET_CLOSE],
]);

/**
 * Returns the command that the first four bytes of a connection stand for; undefined if they are
 * the length of a frame.
 */
export function fourLetterWordOfCode(code: number): Command | undefined {
  return BY_CODE.get(code);
}

/**
 * Returns the whole reply to a four-letter word, after which the server closes the connection.
 *
 * This function only reads `status`. The caller executes `srst`, `crst` and `stmk` (whose mask
 * follows in eight more bytes) before, and answers `memb` itself if the server is a member.
 *
 * @param names what `mntr` may name
 */
export function fourLetterWord(
  name: FourLetterWord | OwnWord,
  status: ServerStatus,
  names: ShownNames = ALL_NAMES,
): string {
  if (name === 'ruok') return 'imok';
  if (name === LOADING) return status.serving ? '' : (status.loading ?? '');
  if (name === POSITION) return status.serving ? '' : positionWord(status);
  if (name === MEMBERS) return '';
  if (name === 'envi') return enviWord(status);
  if (name === 'gtmk' || name === 'stmk') return int64ToDecimal(status.traceMask);
  if (status.serving) return servingWord(name, status, names);
  if (name === 'isro') return 'null';
  return name === 'hash' ? NOT_SERVING : `${NOT_SERVING}\n`;
}

function positionWord({ position }: NotServingStatus): string {
  if (position === null) return '';
  return `epoch=${position.epoch}\nzxid=0x${int64ToHex(position.zxid)}\n`;
}

type ServingWord = Exclude<FourLetterWord, 'ruok' | 'envi' | 'gtmk' | 'stmk'>;

function servingWord(name: ServingWord, status: ServingStatus, names: ShownNames): string {
  switch (name) {
    case 'srvr':
      return srvrWord(status);
    case 'stat':
      return statWord(status);
    case 'mntr':
      return mntrWord(status, names);
    case 'conf':
      return confWord(status.conf);
    case 'isro':
      if (status.mode === 'witness') return 'null';
      return status.mode === 'read-only' ? 'ro' : 'rw';
    case 'cons':
      return consWord(status);
    case 'wchs':
      return wchsWord(status.watches);
    case 'wchc':
      return wchcWord(status.watches);
    case 'wchp':
      return wchpWord(status.watches);
    case 'dirs':
      return dirsWord(status.conf);
    case 'crst':
      return 'Connection stats reset.\n';
    case 'srst':
      return 'Server stats reset.\n';
    case 'dump':
      return dumpWord(status);
    case 'hash':
      return hashWord(status);
  }
}

function enviWord(status: ServerStatus): string {
  const lines = status.environment.map(([name, value]) => `${name}=${value}\n`);
  return `Environment:\n${lines.join('')}`;
}

function codeOf(word: string): number {
  return [...word].reduce((code, letter) => (code << 8) | letter.charCodeAt(0), 0);
}
