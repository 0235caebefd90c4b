/** A child of a lock's znode, whose name is that of a known recipe. */
export type Contender = {
  readonly name: string;
  /** `read` shares the lock with other readers, and `lease` is one of a semaphore's. */
  readonly mode: 'exclusive' | 'read' | 'lease';
};

const SEQUENCE_DIGITS = 10;
const SEQUENTIAL = /\d{10}$/;

/** What stands before the number in the recipes of Curator, kazoo, Go's client and the manual. */
const RECIPES: readonly (readonly [RegExp, Contender['mode']])[] = [
  [/(__READ__|__rlock__|(^|-)read-)$/, 'read'],
  [/(^|-)lease-$/, 'lease'],
  [/(__WRIT__|__lock__|(^|-)(lock|latch|write)-)$/, 'exclusive'],
  // The election of the manual, which Solr uses; that of ClickHouse; Apache's WriteLock.
  [/((^|-)n_|^leader_election-|^x--?\d+-)$/, 'exclusive'],
];

/**
 * Returns the names of known recipes, in the order in which they get the lock.
 *
 * @param cversion of the parent. A higher number, such as a time, is none of its sequence.
 */
export function contendersOf(names: readonly string[], cversion: number = -1): Contender[] {
  const numberOf = ({ name }: Contender): number => Number(name.slice(-SEQUENCE_DIGITS));
  const contenders = names
    .filter((name) => SEQUENTIAL.test(name))
    .flatMap(contenderOf)
    // It also counts deletes, and so becomes negative before the sequence does.
    .filter((it) => cversion < 0 || numberOf(it) <= cversion);
  // A writer of Curator's that also takes the read lock gives that znode its own number.
  const rankOf = ({ mode }: Contender): number => (mode === 'read' ? 1 : 0);
  return contenders.sort((a, b) => numberOf(a) - numberOf(b) || rankOf(a) - rankOf(b));
}

/** Returns whether each contender of a sorted queue holds the lock. */
export function holdersOf(queue: readonly Contender[]): boolean[] {
  const writerAt = queue.findIndex(({ mode }) => mode === 'exclusive');
  const writer = queue[writerAt]?.name.slice(-SEQUENCE_DIGITS);
  return queue.map(({ name, mode }, at) => {
    if (at === 0 || mode === 'lease') return true;
    if (mode === 'exclusive') return false;
    return writer === undefined || at < writerAt || (writerAt === 0 && name.endsWith(writer));
  });
}

function contenderOf(name: string): Contender[] {
  const prefix = name.slice(0, -SEQUENCE_DIGITS);
  const mode = RECIPES.find(([pattern]) => pattern.test(prefix))?.[1];
  return mode === undefined ? [] : [{ name, mode }];
}
