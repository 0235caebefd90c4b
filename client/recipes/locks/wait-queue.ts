import { expecting, omissible, optionsOf, wholeNumber } from '../../argument-checks.ts';
import {
  type ACL,
  type Data,
  ErrorCode,
  type Int64,
  int64ToNumber,
  type OkapiClient,
  type WatchEvent,
} from '../../index.ts';
import { DATA } from '../../request-checks.ts';
import { ACL_OPTION, CLIENT, FLAG, PATH, WAIT_OPTIONS } from '../recipe-checks.ts';
import { childPath, nullIf, repeat } from '../requests.ts';
import { onAbort, type WaitOptions, Wakeup } from '../waiting.ts';
import { WatchSet } from '../watching.ts';
import { type Candidacy, contend } from './candidacy.ts';
import type { Grant } from './held.ts';
import { isReader } from './line.ts';
import { announceDelay, awaitDelays, MAX_LOCK_DELAY_MS } from './lock-delay.ts';
import { LockPath } from './lock-path.ts';
import type { Lockable } from './lockable.ts';

/** Options of all locks and elections. */
export type ContenderOptions = {
  /** Data of this contender's znode, such as a host name or an address. Default: empty. */
  readonly data?: Data | undefined;
  /** ACL of all znodes that the recipe creates. Default: the client's `defaultAcl`. */
  readonly acl?: readonly ACL[] | undefined;
  /**
   * Time for which the lock stays free after this holder has lost it without a release, so that its
   * requests in flight can end. Default 0.
   */
  readonly lockDelayMs?: number | undefined;
  /**
   * Whether the path is created as a container, which the server deletes, with its data, some time
   * after the last contender. With false, the path stays. By default it is persistent, and is
   * deleted only if nothing but the hold that has created it has used it.
   */
  readonly container?: boolean | undefined;
};

/** The marker in a contender's name by `compatibleWith`; the first is the default. */
export type Markers = Readonly<Record<string, string>>;

/** One way to take a lock: as an exclusive holder, or as a reader. */
export class WaitQueue implements Lockable {
  readonly client: OkapiClient;
  readonly path: string;
  readonly kind: 'exclusive' | 'reader';
  readonly #marker: string;
  readonly #lockPath: LockPath;
  readonly #isGate: boolean;
  readonly #options: ContenderOptions & { readonly compatibleWith?: string | undefined };

  /**
   * @param recipe `name` is the class, for the messages of errors; `gateOf` is a semaphore's path
   * @throws TypeError for a wrong argument
   */
  constructor(
    client: OkapiClient,
    path: string,
    options: ContenderOptions & { readonly compatibleWith?: string | undefined },
    recipe: { readonly name: string; readonly markers: Markers; readonly gateOf?: LockPath },
  ) {
    const peers = Object.keys(recipe.markers);
    CLIENT(client, `${recipe.name}: client`);
    PATH(path, `${recipe.name}: path`);
    const isPeer = (value: unknown): boolean => peers.some((peer) => peer === value);
    const fields = {
      data: omissible(DATA),
      acl: ACL_OPTION,
      container: FLAG,
      lockDelayMs: omissible(wholeNumber(0, MAX_LOCK_DELAY_MS)),
      compatibleWith: omissible(expecting(`one of ${peers.join(', ')}`, isPeer)),
    };
    optionsOf(fields, SYNONYMS)(options, `${recipe.name}: options`);
    this.client = client;
    this.path = path;
    this.#marker = recipe.markers[options.compatibleWith ?? peers[0] ?? ''] ?? '';
    this.kind = isReader(`${this.#marker}0`) ? 'reader' : 'exclusive';
    this.#options = { ...options };
    // kazoo creates the parent once, and fails if it is deleted.
    const container = options.container ?? (options.compatibleWith === 'kazoo' ? false : undefined);
    this.#lockPath = recipe.gateOf ?? new LockPath(client, path, { acl: options.acl, container });
    this.#isGate = recipe.gateOf !== undefined;
  }

  /** Resolves as the holder. `method` is the caller's name, for the messages of errors. */
  async acquire(options: WaitOptions, method: string = 'acquire'): Promise<Grant> {
    WAIT_OPTIONS(options, `${method}: options`);
    const held = await this.#contend({ waits: true }, options.signal);
    if (held === null) throw new Error('a contender that waits must not give up');
    return held;
  }

  /** Resolves as the holder, or with null if that would mean to wait for another contender. */
  async tryAcquire(options: WaitOptions): Promise<Grant | null> {
    WAIT_OPTIONS(options, 'tryAcquire: options');
    return await this.#contend({ waits: false }, options.signal);
  }

  #contend(how: { waits: boolean }, signal: AbortSignal | undefined): Promise<Grant | null> {
    const { data, acl, lockDelayMs = 0 } = this.#options;
    const rules = {
      path: this.path,
      marker: this.#marker,
      data,
      acl,
      lockPath: this.#lockPath,
      isGate: this.#isGate,
      isExclusive: this.kind === 'exclusive',
      waits: how.waits,
      awaitTurn: async (candidacy: Candidacy): Promise<boolean> => {
        const turn = this.kind === 'reader' ? awaitReadersTurn(candidacy) : awaitTurn(candidacy);
        if (!(await turn)) return false;
        if (lockDelayMs > 0) await announceDelay(candidacy, lockDelayMs);
        return true;
      },
    };
    return contend(this.client, rules, signal);
  }
}

const SYNONYMS: ReadonlyMap<string, string> = new Map([
  ['id', 'data'],
  ['identifier', 'data'],
]);

/** A reader needs no listing if another one of its row holds the lock. */
async function awaitReadersTurn(candidacy: Candidacy): Promise<boolean> {
  const { client, local, node, signal } = candidacy;
  const holders = local.joinRow(node);
  const [holder] = holders;
  // If that znode still exists, the parent was not created again, with numbers that start anew.
  const follows =
    local.isCrowded &&
    holder !== undefined &&
    (await repeat(client, () => client.exists(holder), signal)) !== null;
  if (!follows && !(await awaitTurn(candidacy))) return false;
  holders.add(node.path);
  onAbort(signal, () => holders.delete(node.path));
  return true;
}

/** Waits until no contender ahead excludes the candidate, and watches only the nearest of them. */
async function awaitTurn(candidacy: Candidacy): Promise<boolean> {
  const { path, isExclusive, waits } = candidacy.rules;
  for (;;) {
    const { listing, place } = await candidacy.look();
    const nearest = isExclusive ? listing.contenders[place - 1] : listing.writerBefore(place);
    if (nearest === undefined) return await awaitDelays(candidacy, listing.others, { waits });
    if (!waits) return false;
    // An exclusive holder has nobody ahead of it, and has waited for all delays.
    if ((await awaitDeletion(candidacy, childPath(path, nearest))) === 'released') {
      await candidacy.watching;
      return true;
    }
  }
}

/**
 * Waits until a contender's znode is gone. `released` means that it was changed and deleted in one
 * transaction, which only the release of an exclusive holder does. The change uses up the data
 * watch, so a child watch reports the deletion. Events of servers before 3.9, and those that a
 * reconnect catches up on, prove no release.
 */
async function awaitDeletion(candidacy: Candidacy, path: string): Promise<'released' | 'unknown'> {
  const { client, signal } = candidacy;
  const wakeup = new Wakeup();
  let changedAt: Int64 | null = null;
  let outcome: 'released' | 'unknown' = 'unknown';
  let isDeleted = false;
  const watch = ({ type, zxid }: WatchEvent): void => {
    if (type === 'NodeDataChanged') {
      changedAt = zxid;
      return;
    }
    isDeleted = type === 'NodeDeleted';
    const isSame = changedAt?.hi === zxid.hi && changedAt.lo === zxid.lo;
    if (isDeleted && isSame && int64ToNumber(zxid) > 0) outcome = 'released';
    wakeup.notify();
  };
  const watches = new WatchSet(client, watch);
  const arm = (): Promise<unknown> =>
    Promise.all([watches.getData(path), watches.getChildren(path)]);
  try {
    const reply = await nullIf(ErrorCode.NONODE, repeat(client, arm, signal));
    if (reply === null) isDeleted = true;
    else await wakeup.wait(signal);
    return outcome;
  } finally {
    if (!isDeleted) void watches.remove();
  }
}
