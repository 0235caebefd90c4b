import type { FourLetterWord } from '../../../config/four-letter-words.ts';
import { NOT_SERVING } from '../../../protocol/admin-words.ts';
import { int64ToHex } from '../../../protocol/int64.ts';
import { ALL_NAMES, type ShownNames } from '../../metrics/shown-names.ts';
import type { NotServingStatus, ServerStatus, ServingStatus } from '../../server-status.ts';
import { confWord, dirsWord } from './conf-word.ts';
import { dumpWord } from './dump-word.ts';
import { int64ToDecimal } from './java-format.ts';
import { hashWord, mntrWord } from './mntr-word.ts';
import { consWord, srvrWord, statWord } from './stat-word.ts';
import { wchcWord, wchpWord, wchsWord } from './watch-word.ts';

type Reply<Status> = (status: Status, names: ShownNames) => string;

/** The reply to each word of `config/four-letter-words.ts`. */
const REPLIES: Readonly<Record<FourLetterWord, Reply<ServerStatus>>> = {
  ruok: () => 'imok',
  srvr: ifServing(srvrWord),
  stat: ifServing(statWord),
  mntr: ifServing(mntrWord),
  conf: ifServing(({ conf }) => confWord(conf)),
  isro: isroWord,
  cons: ifServing(consWord),
  wchs: ifServing(({ watches }) => wchsWord(watches)),
  dirs: ifServing(({ conf }) => dirsWord(conf)),
  envi: enviWord,
  crst: ifServing(() => 'Connection stats reset.\n'),
  srst: ifServing(() => 'Server stats reset.\n'),
  dump: ifServing(dumpWord),
  wchc: ifServing(({ watches }) => wchcWord(watches)),
  wchp: ifServing(({ watches }) => wchpWord(watches)),
  // As in Apache's server, this refusal has no newline.
  hash: (status) => (status.serving ? hashWord(status) : NOT_SERVING),
  gtmk: ({ traceMask }) => int64ToDecimal(traceMask),
  stmk: ({ traceMask }) => int64ToDecimal(traceMask),
  // `ClientService` answers it.
  ftfl: () => '',
  load: (status) => (status.serving ? '' : (status.loading ?? '')),
  zxid: (status) => (status.serving ? '' : positionWord(status)),
  // `ServerCommands` answers it on a member.
  memb: () => '',
};

/**
 * Returns the whole reply to a four-letter word, after which the server closes the connection.
 *
 * This function only reads `status`. The caller executes `srst`, `crst` and `stmk` (whose mask
 * follows in eight more bytes) before.
 *
 * @param names what `mntr` and `stat` may name
 */
export function fourLetterWord(
  name: FourLetterWord,
  status: ServerStatus,
  names: ShownNames = ALL_NAMES,
): string {
  return REPLIES[name](status, names);
}

function ifServing(reply: Reply<ServingStatus>): Reply<ServerStatus> {
  return (status, names) => (status.serving ? reply(status, names) : `${NOT_SERVING}\n`);
}

function isroWord(status: ServerStatus): string {
  if (!status.serving || status.mode === 'witness') return 'null';
  return status.mode === 'read-only' ? 'ro' : 'rw';
}

function positionWord({ position }: NotServingStatus): string {
  if (position === null) return '';
  return `epoch=${position.epoch}\nzxid=0x${int64ToHex(position.zxid)}\n`;
}

function enviWord(status: ServerStatus): string {
  const lines = status.environment.map(([name, value]) => `${name}=${value}\n`);
  return `Environment:\n${lines.join('')}`;
}
