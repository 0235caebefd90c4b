import type { QuorumVerifier } from './quorum-verifier.ts';
import type { ServerId } from './server-id.ts';

/** Voters that are interchangeable by both rules. */
type Class = readonly ServerId[];

/** Returns whether a quorum by one rule and a quorum by the other can have no server in common. */
export function canBeSeparate(a: QuorumVerifier, b: QuorumVerifier): boolean {
  const common = new Map<string, ServerId[]>();
  for (const id of a.voters) {
    if (!b.voters.has(id)) continue;
    const key = `${a.classOf(id)} ${b.classOf(id)}`;
    common.set(key, [...(common.get(key) ?? []), id]);
  }
  const onlyA = [...a.voters].filter((id) => !b.voters.has(id));
  const onlyB = [...b.voters].filter((id) => !a.voters.has(id));
  for (const [ofA, ofB] of divisions([...common.values()])) {
    if (!a.containsQuorum(new Set([...onlyA, ...ofA]))) continue;
    if (b.containsQuorum(new Set([...onlyB, ...ofB]))) return true;
  }
  return false;
}

/**
 * Yields the ways to divide servers between two sides. Only the number from each class matters, so
 * that there are few ways also with dozens of voters.
 */
function* divisions([first, ...others]: readonly Class[]): Generator<readonly [Class, Class]> {
  if (first === undefined) {
    yield [[], []];
    return;
  }
  for (const [a, b] of divisions(others)) {
    for (let count = 0; count <= first.length; count++) {
      yield [
        [...first.slice(0, count), ...a],
        [...first.slice(count), ...b],
      ];
    }
  }
}
