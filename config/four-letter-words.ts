import type { Config } from './config-type.ts';

/** All commands of Apache ZooKeeper 3.9. */
export const FOUR_LETTER_WORDS = [
  'ruok',
  'srvr',
  'stat',
  'mntr',
  'conf',
  'isro',
  'cons',
  'wchs',
  'dirs',
  'envi',
  'crst',
  'srst',
  'dump',
  'wchc',
  'wchp',
  'hash',
  'gtmk',
  'stmk',
] as const;

export type FourLetterWord = (typeof FOUR_LETTER_WORDS)[number];

type WordsConfig = Pick<Config, 'fourLetterWords' | 'enforceAuth'>;

/** Returns whether a four-letter word, of Apache ZooKeeper or of Okapi, is answered. */
export function allowsWord(word: string, config: WordsConfig): boolean {
  return config.fourLetterWords.has(whitelistEntryOf(word, config));
}

/**
 * Returns the entry of `4lw.commands.whitelist` that allows a word. Okapi's own words go with
 * `srvr`, but `memb` names the members. Every session can read them in `/zookeeper/config`; where
 * sessions need authentication, Apache's server shows them without it only in `conf`.
 */
export function whitelistEntryOf(word: string, { enforceAuth }: WordsConfig): string {
  if (word === 'memb') return enforceAuth.enabled ? 'conf' : 'srvr';
  return word === 'load' || word === 'zxid' || word === 'ftfl' ? 'srvr' : word;
}
