import { Violation } from '../../checkers/violation.ts';
import type { SimMember } from '../sim-member.ts';

/**
 * Checks servers whose histories may have diverged, and whose clients only create znodes: no server
 * loses a znode that it has served, and servers at the same point of an epoch have the same znodes.
 */
export class KeptWrites {
  readonly #paths = new Set<string>();
  readonly #served = new Map<SimMember, readonly string[]>();

  /** Records a znode that a client tries to create. */
  expect(path: string): void {
    this.#paths.add(path);
  }

  /** Records that an operator has replaced the volume of a server. */
  forget(member: SimMember): void {
    this.#served.delete(member);
  }

  /** Returns the expected znodes that a running server has. */
  pathsOn({ peer }: SimMember): string[] {
    return [...this.#paths].filter((path) => (peer?.replica.database.tree.find(path) ?? -1) >= 0);
  }

  /** @throws Violation */
  check(members: readonly SimMember[]): void {
    const trees = new Map<string, string>();
    for (const member of members) {
      const { peer, name } = member;
      if (peer === null || !peer.replica.hasDatabase) continue;
      const paths = this.pathsOn(member);
      const lost = this.#served.get(member)?.find((path) => !paths.includes(path));
      if (lost !== undefined) throw new Violation('KeptWrites', `${name} has given up ${lost}`);
      if (peer.mode === null) continue;
      this.#served.set(member, paths);
      if (peer.member === null) continue;
      const { ids, current } = peer.member.epochs;
      const point = `${ids.get(current)} ${peer.replica.database.lastProcessedZxid.lo}`;
      const other = trees.get(point) ?? paths.join();
      if (other !== paths.join()) {
        throw new Violation('Agreement', `${name} has ${paths}, and another member ${other}`);
      }
      trees.set(point, other);
    }
  }
}
