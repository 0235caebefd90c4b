import type { NftRules } from './nft-rules.ts';

/** Number of clients or connections that a set remembers. Later ones are not remembered. */
const SET_SIZE = 1_048_576;

/** A rule that no table needs, so that the chain is written again. */
const UNKNOWN = '';

/** Returns the parts of a table by what nft lists of it, without the content of the rules. */
export function foundRules(listing: string): NftRules {
  const names = (kind: 'chain' | 'set'): readonly string[] =>
    [...listing.matchAll(new RegExp(`^\\t${kind} (\\S+) \\{`, 'gm'))].map(([, name = '']) => name);
  return {
    sets: new Map(names('set').map((name) => [name, UNKNOWN])),
    chains: new Map(names('chain').map((name) => [name, { hook: null, rules: [UNKNOWN] }])),
  };
}

/**
 * Returns the line for `nft` that replaces the rules of a table, in one transaction; null if they
 * are the same. Sets that stay keep their elements.
 *
 * @param table with its family, as in `ip okapi-servers`
 */
export function nftUpdate(
  table: string,
  before: NftRules,
  { sets, chains }: NftRules,
): string | null {
  const isSame = (name: string): boolean => {
    const [known, wanted] = [before.chains.get(name)?.rules, chains.get(name)?.rules];
    return known?.join('\n') === wanted?.join('\n');
  };
  const stale = [...before.chains.keys()].filter((name) => !isSame(name));
  const gone = (known: ReadonlyMap<string, unknown>, wanted: ReadonlyMap<string, unknown>) =>
    [...known.keys()].filter((name) => !wanted.has(name));
  const added = [...chains].filter(([name]) => !before.chains.has(name));
  const changes = [
    // Nothing refers to a chain or a set any more when it is deleted.
    ...stale.map((name) => `flush chain ${table} ${name}`),
    ...gone(before.chains, chains).map((name) => `delete chain ${table} ${name}`),
    ...gone(before.sets, sets).map((name) => `delete set ${table} ${name}`),
    ...[...sets]
      .filter(([name]) => !before.sets.has(name))
      .map(([name, type]) => {
        const options = `type ${type}; size ${SET_SIZE}; flags dynamic,timeout;`;
        return `add set ${table} ${name} { ${options} }`;
      }),
    ...added.map(([name, { hook }]) => {
      return `add chain ${table} ${name}${hook === null ? '' : ` { ${hook} }`}`;
    }),
    ...[...chains]
      .filter(([name]) => !isSame(name))
      .flatMap(([name, { rules }]) => rules.map((rule) => `add rule ${table} ${name} ${rule}`)),
  ];
  return changes.length === 0 ? null : [`add table ${table}`, ...changes].join('; ');
}

/** Returns whether a table has all of these rules, by what nft lists of it. */
export function hasRules(listing: string, { chains }: NftRules): boolean {
  const found = new Map(
    [...listing.matchAll(/^\tchain (\S+) \{\n(.*?)^\t\}$/gms)].map(([, name = '', body = '']) => {
      return [name, body.split('\n').length - 1];
    }),
  );
  return [...chains].every(([name, { hook, rules }]) => {
    return (found.get(name) ?? -1) >= rules.length + (hook === null ? 0 : 1);
  });
}
