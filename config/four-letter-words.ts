import type { Config } from './config-type.ts';

/** What allows a word. The first three have an entry of their own in `4lw.commands.whitelist`. */
type Allowed =
  | 'by default'
  /** By default, unless clients must authenticate. */
  | 'by default if open'
  | 'if listed'
  | 'with srvr'
  /** With `srvr`; with `conf` if clients must authenticate. */
  | 'with srvr if open';

type Row = {
  readonly allowed: Allowed;
  /** Length of the argument that follows the word. Default 0. */
  readonly argumentBytes?: number;
};

/**
 * Every four-letter word. `server/admin/four-letter-word.ts` has the replies. A word is allowed by
 * default if it only reads, and its cost does not grow with the data.
 *
 * deviates: the default of Apache ZooKeeper is `srvr` alone, with which the usual probes fail.
 */
const TABLE = {
  // Apache ZooKeeper 3.9. A server that requires authentication does not list its clients.
  ruok: { allowed: 'by default' },
  srvr: { allowed: 'by default' },
  stat: { allowed: 'by default if open' },
  mntr: { allowed: 'by default' },
  conf: { allowed: 'by default' },
  isro: { allowed: 'by default' },
  cons: { allowed: 'by default if open' },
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
export const FOUR_LETTER_WORDS: readonly FourLetterWord[] = wordsAllowed(
  'by default',
  'by default if open',
  'if listed',
);

/** Returns the words that are allowed in one of these ways, in the order of the table. */
export function wordsAllowed(...ways: readonly Allowed[]): FourLetterWord[] {
  return ALL_WORDS.filter((word) => ways.includes(TABLE[word].allowed));
}

/** Returns the length of the argument that follows a word, in bytes. */
export function argumentBytesOf(word: string): number {
  return ROWS.get(word)?.argumentBytes ?? 0;
}

type WordsConfig = Pick<Config, 'fourLetterWords' | 'enforceAuth'>;

/** Returns whether a four-letter word is answered. */
export function allowsWord(word: string, config: WordsConfig): boolean {
  return config.fourLetterWords.has(whitelistEntryOf(word, config));
}

/** Returns the entry of `4lw.commands.whitelist` that allows a word. */
export function whitelistEntryOf(word: string, { enforceAuth }: WordsConfig): string {
  const allowed = ROWS.get(word)?.allowed;
  if (allowed === 'with srvr if open') return enforceAuth.enabled ? 'conf' : 'srvr';
  return allowed === 'with srvr' ? 'srvr' : word;
}
