import type { Config } from './config-type.ts';

/** What allows a word. The first two have an entry of their own in `4lw.commands.whitelist`. */
type Allowed =
  | 'by default'
  | 'if listed'
  | 'with srvr'
  /** With `srvr`; if clients must authenticate, a whitelist must have `conf`. */
  | 'with srvr if open';

type Row = {
  readonly allowed: Allowed;
  /** Length of the argument that follows the word. Default 0. */
  readonly argumentBytes?: number;
};

/**
 * Every four-letter word. `server/ops/admin/four-letter-word.ts` has the replies. A word is allowed
 * by default if it only reads, its cost does not grow with the data, and it shows only status
 * information: no clients, paths or settings.
 *
 * deviates: the default of Apache ZooKeeper is `srvr` alone, with which the usual probes fail.
 */
const TABLE = {
  // Apache ZooKeeper 3.9. `stat` lists the clients only if a whitelist names it.
  ruok: { allowed: 'by default' },
  srvr: { allowed: 'by default' },
  stat: { allowed: 'by default' },
  mntr: { allowed: 'by default' },
  conf: { allowed: 'if listed' },
  isro: { allowed: 'by default' },
  cons: { allowed: 'if listed' },
  wchs: { allowed: 'by default' },
  dirs: { allowed: 'by default' },
  envi: { allowed: 'if listed' },
  crst: { allowed: 'if listed' },
  srst: { allowed: 'if listed' },
  dump: { allowed: 'if listed' },
  wchc: { allowed: 'if listed' },
  wchp: { allowed: 'if listed' },
  hash: { allowed: 'if listed' },
  gtmk: { allowed: 'if listed' },
  stmk: { allowed: 'if listed', argumentBytes: 8 },
  // ClickHouse Keeper's feature flags. It is a word only with `clickhouse.enabled`.
  ftfl: { allowed: 'with srvr' },
  // Okapi's own. `memb` names the members. Every session can read them in `/zookeeper/config`;
  // where sessions need authentication, Apache's server shows them without it only in `conf`.
  load: { allowed: 'with srvr' },
  zxid: { allowed: 'with srvr' },
  memb: { allowed: 'with srvr if open' },
} as const;

export type FourLetterWord = keyof typeof TABLE;

const ROWS: ReadonlyMap<string, Row> = new Map<string, Row>(Object.entries(TABLE));

/** Every word that a server answers. */
export const ALL_WORDS: readonly FourLetterWord[] = Object.keys(TABLE) as FourLetterWord[];

/** The words that `4lw.commands.whitelist` can name, and that `*` stands for. */
export const FOUR_LETTER_WORDS: readonly FourLetterWord[] = wordsAllowed('by default', 'if listed');

/** Returns the words that are allowed in one of these ways, in the order of the table. */
export function wordsAllowed(...ways: readonly Allowed[]): FourLetterWord[] {
  return ALL_WORDS.filter((word) => ways.includes(TABLE[word].allowed));
}

/** Returns the length of the argument that follows a word, in bytes. */
export function argumentBytesOf(word: string): number {
  return ROWS.get(word)?.argumentBytes ?? 0;
}

type WordsConfig = Pick<Config, 'fourLetterWords' | 'hasWordWhitelist' | 'enforceAuth'>;

/** Returns whether a four-letter word is answered. */
export function allowsWord(word: string, config: WordsConfig): boolean {
  return config.fourLetterWords.has(whitelistEntryOf(word, config));
}

/** Returns the entry of `4lw.commands.whitelist` that allows a word. */
export function whitelistEntryOf(word: string, config: WordsConfig): string {
  const allowed = ROWS.get(word)?.allowed;
  const isGuarded = config.enforceAuth.enabled && config.hasWordWhitelist;
  if (allowed === 'with srvr if open') return isGuarded ? 'conf' : 'srvr';
  return allowed === 'with srvr' ? 'srvr' : word;
}

/**
 * Name of the command for the bytes that a telnet client sends as an interrupt (IAC IP IAC DO). As
 * in Apache ZooKeeper they are a command, so that they are not read as a frame of negative length.
 */
export const TELNET_CLOSE = 'telnet close';

type Command = FourLetterWord | typeof TELNET_CLOSE;

/** Commands by the first four bytes of a connection, as a signed big-endian integer. */
const BY_CODE: ReadonlyMap<number, Command> = new Map<number, Command>([
  ...ALL_WORDS.map((word) => [codeOf(word), word] as const),
  [0xfff4_fffd | 0, TELNET_CLOSE],
]);

/**
 * Returns the command that the first four bytes of a connection stand for; undefined if they are
 * the length of a frame.
 */
export function fourLetterWordOfCode(code: number): Command | undefined {
  return BY_CODE.get(code);
}

function codeOf(word: string): number {
  return [...word].reduce((code, letter) => (code << 8) | letter.charCodeAt(0), 0);
}
