import { INT64_ZERO } from '../../../protocol/int64.ts';
import { API_VERSION_PATH, FLAGS_PATH } from '../../support/keeper-requests.ts';
import type { Random } from '../../support/random.ts';
import { RandomKeeperRequests } from '../../support/random-keeper-requests.ts';
import { modelAt } from './checkers/keeper-answers.ts';
import type { KeeperFlags } from './checkers/keeper-flags.ts';
import type { ReferenceTree } from './checkers/reference-tree.ts';
import type { ClientOperation } from './client-operation.ts';
import type { SimClient } from './sim-client.ts';
import type { Workload } from './workload.ts';

/**
 * Mixes the requests of ClickHouse Keeper into a workload. A client asks for the flags on each
 * connection, as ClickHouse does. Unlike ClickHouse, it goes on asking once it has them, and now
 * and then sends a request that was not announced.
 */
export class KeeperWorkload {
  readonly #random: Random;
  readonly #ordinary: Workload;
  readonly #tree: ReferenceTree;
  readonly #flags: KeeperFlags;
  readonly #requests: RandomKeeperRequests;

  constructor(
    random: Random,
    ordinary: Workload,
    checkers: { readonly tree: ReferenceTree; readonly flags: KeeperFlags },
  ) {
    this.#random = random;
    this.#ordinary = ordinary;
    this.#tree = checkers.tree;
    this.#flags = checkers.flags;
    const paths = [...ordinary.paths, `${ordinary.paths.at(-1)}/below`];
    this.#requests = new RandomKeeperRequests(random, { paths });
  }

  next(client: SimClient): ClientOperation {
    const random = this.#random;
    const told = this.#flags.toldTo(client);
    if (!this.#flags.hasGivenUp(client) && random.chance(told === 'announced' ? 10 : 60)) {
      const path = random.pick([FLAGS_PATH, API_VERSION_PATH]);
      return { kind: 'flags', path };
    }
    const { maxBufferBytes } = this.#flags;
    if (told === 'announced' && maxBufferBytes < 100_000 && random.chance(15)) {
      return largeMultiOf(random.pick(this.#ordinary.paths), maxBufferBytes);
    }
    if (!random.chance(told === 'announced' ? 70 : 35)) return this.#ordinary.next();
    const origin = {
      sessionId: client.sessionId,
      digest: null,
      zxid: INT64_ZERO,
      time: INT64_ZERO,
    };
    const request = this.#requests.next(modelAt(this.#tree, this.#tree.count), origin);
    return { kind: 'keeper', request };
  }
}

/** Returns a multi that Apache ZooKeeper cannot read as a transaction, if the znode exists. */
export function largeMultiOf(path: string, maxBufferBytes: number): ClientOperation {
  const set = (bytes: number) =>
    ({ kind: 'setData', path, data: 'x'.repeat(bytes), version: -1 }) as const;
  const ops = [...new Array(5).fill(set(maxBufferBytes >> 1)), set(1)];
  return { kind: 'keeper', request: { kind: 'multi', ops }, isLong: true };
}
