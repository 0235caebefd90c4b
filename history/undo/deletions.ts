/** The znodes that were deleted in a subtree, by path: when each existed, and who deleted it. */

import { Spool } from '../../lib/spool.ts';
import { isBelow } from '../../lib/text/znode-path.ts';
import { QUOTA_PATH } from '../../protocol/path.ts';
import type { ApiChange, ApiDenied, ApiNode, ApiPoint, Hex } from '../../subtree/api/api-types.ts';
import { countersOf } from '../../subtree/tree/counters.ts';
import { toSortKey } from '../files/path-filter.ts';
import { pathHash } from '../files/step-log.ts';
import type { GoalPorts } from './goals.ts';

/** One znode from its create to its delete. A path can have many. */
export type Incarnation = {
  /** 0 if the create is older than the changes that were added. */
  readonly created: bigint;
  readonly deleted: bigint;
  readonly wallMs: number | null;
  /** `0x0` for the server; null if the delete is later than the files. */
  readonly deleter: Hex | null;
  /** The session of an ephemeral znode; otherwise null. */
  readonly owner: Hex | null;
  readonly hasSessionEnded: boolean;
  /** Null if the data is empty or unknown. */
  readonly dataHash: number | null;
  /** The state before the delete; null if it was not kept. */
  readonly value: ApiChange['before'];
};

export type DeletedPath = {
  readonly path: string;
  /** Oldest first; at least one. */
  readonly incarnations: readonly Incarnation[];
};

type Fact =
  | readonly [path: string, created: Hex]
  | readonly [
      path: string,
      deleted: Hex,
      wallMs: number | null,
      deleter: Hex | null,
      owner: Hex | null,
      hasSessionEnded: boolean,
      dataHash: number | null,
      value: ApiChange['before'],
    ];

export class Deletions {
  readonly #facts: Spool<Fact>;
  readonly #weigh: GoalPorts['weigh'];
  readonly #keepsValues: boolean;

  constructor({ keepsValues }: { readonly keepsValues: boolean }, { openFile, weigh }: GoalPorts) {
    this.#facts = new Spool({ openFile, keyOf: ([path]) => toSortKey(path) });
    this.#weigh = weigh;
    this.#keepsValues = keepsValues;
  }

  /** Transactions may come in any order, but the changes of one come newest first. */
  async addChange({ op, path, zxid, wallMs, session, cause, before }: ApiChange): Promise<void> {
    if (op === 'create') return this.#add([path, zxid]);
    if (op !== 'delete') return;
    const hasEnded = cause === 'session end';
    const owner = hasEnded ? session : ownerOf(before);
    const value = before === 'denied' || (this.#keepsValues && owner === null) ? before : null;
    return this.#add([path, zxid, wallMs, session, owner, hasEnded, hashOf(before), value]);
  }

  /** Adds a znode with which files end, and which is gone. `deleted` is any point after them. */
  addVanished(node: ApiNode | ApiDenied, { zxid, wallMs }: ApiPoint): Promise<void> {
    if (node.kind === 'denied')
      return this.#add([node.path, zxid, wallMs, null, null, false, null, 'denied']);
    const { path, data, acl, lifetime, stat } = node;
    // The sequence at its delete is unknown.
    const { version, aversion } = countersOf(stat);
    const value = { data, acl, lifetime, version, aversion };
    const kept = this.#keepsValues ? value : null;
    return this.#add([path, zxid, wallMs, null, ownerOf(value), false, hashOf(value), kept]);
  }

  /** Yields the paths depth first, in the order of `Goals`. */
  async *batches(): AsyncGenerator<readonly DeletedPath[]> {
    const paths: DeletedPath[] = [];
    const facts: Fact[] = [];
    const join = (): void => {
      const path = facts[0]?.[0];
      const incarnations = toIncarnations(facts.splice(0));
      if (incarnations.length > 0) paths.push({ path: path!, incarnations });
    };
    for await (const batch of this.#facts.batches()) {
      for (const fact of batch) {
        if (fact[0] !== facts[0]?.[0]) join();
        facts.push(fact);
      }
      yield paths.splice(0);
    }
    join();
    yield paths;
  }

  close(): Promise<void> {
    return this.#facts.close();
  }

  async #add(fact: Fact): Promise<void> {
    // Quotas stay as they are. Other such paths can be ordinary znodes in a chroot.
    if (isBelow(fact[0], QUOTA_PATH)) return;
    this.#weigh?.(JSON.stringify(fact).length, this.#keepsValues ? 'deleted' : 'compared');
    await this.#facts.add(fact);
  }
}

/** Returns the session of a znode that is known to be ephemeral. */
export function ownerOf(value: ApiChange['before']): Hex | null {
  if (value === null || value === 'denied' || value.lifetime === 'unknown') return null;
  return value.lifetime.kind === 'ephemeral' ? value.lifetime.session : null;
}

/** Returns the data as JSON has it; empty if it is unknown. */
export function textOf(value: ApiChange['after']): string {
  const data = value === 'denied' ? null : value?.data;
  if (!data || typeof data === 'string') return '';
  return 'text' in data ? data.text : data.base64;
}

function hashOf(value: ApiChange['before']): number | null {
  const text = textOf(value);
  return text === '' ? null : pathHash(text);
}

function toIncarnations(facts: readonly Fact[]): Incarnation[] {
  const events = facts.map((fact) => ({ fact, zxid: BigInt(fact[1]) })).reverse();
  const incarnations: Incarnation[] = [];
  let created = 0n;
  for (const { fact, zxid } of events.sort((a, b) => Number(a.zxid - b.zxid))) {
    if (fact.length === 2) created = zxid;
    // No client has seen a znode that existed only within a multi.
    else if (zxid !== created) {
      const [, , wallMs, deleter, owner, hasSessionEnded, dataHash, value] = fact;
      incarnations.push({
        created,
        deleted: zxid,
        wallMs,
        deleter,
        owner,
        hasSessionEnded,
        dataHash,
        value,
      });
    }
  }
  return incarnations;
}
