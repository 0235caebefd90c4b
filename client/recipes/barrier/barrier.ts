import { type Check, optionsOf } from '../../argument-checks.ts';
import {
  type ACL,
  ErrorCode,
  int64ToHex,
  type NodeStat,
  type OkapiClient,
  WatcherType,
} from '../../index.ts';
import { REMOVABLE, readLifetime } from '../lifetime.ts';
import { SharedPerPath } from '../per-path.ts';
import { ACL_OPTION, CLIENT, PATH, WAIT_OPTIONS } from '../recipe-checks.ts';
import { childPath, ensurePath, nullIf, repeat } from '../requests.ts';
import { acrossSessions, repeatAcrossSessions } from '../sessions.ts';
import { abortable, type WaitOptions } from '../waiting.ts';
import { Watching } from '../watching.ts';

export type BarrierOptions = {
  /** ACL of the znodes that are created. Default: the client's `defaultAcl`. */
  readonly acl?: readonly ACL[] | undefined;
};

const BARRIER_OPTIONS: Check = optionsOf({ acl: ACL_OPTION });

/** The waiters of one client share the watch of a barrier, by its path and id. */
const REMOVALS = new SharedPerPath<{
  readonly stop: AbortController;
  readonly done: Promise<void>;
}>();

/**
 * Blocks processes while a persistent znode exists, as Curator's `DistributedBarrier` and kazoo's
 * `Barrier` do.
 */
export class Barrier {
  readonly #client: OkapiClient;
  readonly #path: string;
  readonly #acl: readonly ACL[] | undefined;

  constructor(client: OkapiClient, path: string, options: BarrierOptions = {}) {
    CLIENT(client, 'Barrier: client');
    PATH(path, 'Barrier: path');
    BARRIER_OPTIONS(options, 'Barrier: options');
    this.#client = client;
    this.#path = path;
    this.#acl = options.acl;
  }

  /** Sets the barrier, unless it is set. It outlasts this session. */
  async set(options: WaitOptions = {}): Promise<void> {
    WAIT_OPTIONS(options, 'set: options');
    const [client, path, { signal }] = [this.#client, this.#path, options];
    const attempt = async (): Promise<void> => {
      if (await ensurePath(client, path, { acl: this.#acl, data: '', signal })) return;
      const stat = await this.#stat('set');
      if (stat === null) return;
      const kind = await readLifetime(client, path, stat);
      if (kind === 'persistent' || kind === 'unknown') return;
      throw new Error(
        `set ${path}: the barrier would not last, because ${REMOVABLE[kind]}; give it a path of its own`,
      );
    };
    await repeatAcrossSessions(client, attempt, signal);
  }

  /** Removes the barrier, if it is set, and so lets all waiters pass. */
  async remove(options: WaitOptions = {}): Promise<void> {
    WAIT_OPTIONS(options, 'remove: options');
    const client = this.#client;
    let first: string | null | undefined;
    const attempt = async (): Promise<void> => {
      const present = await this.#currentId('remove');
      if (first === undefined) first = present;
      // After a lost reply, the znode can be a barrier that another process has set since.
      if (present === null || present !== first) return;
      options.signal?.throwIfAborted();
      await nullIf(ErrorCode.NONODE, client.delete(this.#path));
    };
    await repeatAcrossSessions(client, attempt, options.signal);
  }

  /** Resolves if the barrier is not set, or when it is removed, even if it is set again at once. */
  async wait(options: WaitOptions = {}): Promise<void> {
    WAIT_OPTIONS(options, 'wait: options');
    const [client, path, { signal }] = [this.#client, this.#path, options];
    const first = await repeatAcrossSessions(client, () => this.#currentId('wait'), signal);
    if (first === null) return;
    const { value: removal, end } = REMOVALS.use(client, childPath(path, first), () => {
      const stop = new AbortController();
      return { stop, done: acrossSessions(client, () => this.#awaitRemoval(first, stop.signal)) };
    });
    try {
      await abortable(removal.done, signal);
    } finally {
      if (end()) removal.stop.abort();
    }
  }

  async #awaitRemoval(id: string, signal: AbortSignal): Promise<void> {
    const [client, path] = [this.#client, this.#path];
    const watching = new Watching(client, WatcherType.Data, signal);
    try {
      for (;;) {
        const stat = await watching.read(path, (watch) => client.exists(path, watch));
        // The server of a new session can be behind, and not have the barrier yet.
        if (idOf(stat) === id) await watching.changed();
        else if ((await repeat(client, () => this.#currentId('wait'), signal)) !== id) return;
      }
    } finally {
      watching.close();
    }
  }

  /** Identifies the barrier that is set, also if this client's server is behind; null for none. */
  async #currentId(method: string): Promise<string | null> {
    await this.#client.confirmSession();
    return idOf(await this.#stat(method));
  }

  /** Refuses a counter, which has had both children and changes, and must not be removed. */
  async #stat(method: string): Promise<NodeStat | null> {
    const [client, path] = [this.#client, this.#path];
    const stat = await client.exists(path);
    if (stat === null || stat.version === 0) return stat;
    // `cversion` is no sign of a child, because a restore raises it.
    if (int64ToHex(stat.pzxid) === idOf(stat)) return stat;
    throw new Error(
      `${method} ${path}: the znode is in use as a parent or a counter, so it always looks like a barrier that is set; give the barrier a path of its own, with nothing below it`,
    );
  }
}

function idOf(stat: NodeStat | null): string | null {
  return stat && int64ToHex(stat.czxid);
}
