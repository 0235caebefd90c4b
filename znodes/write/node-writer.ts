import { ErrorCode } from '../../protocol/error-code.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import { INT64_ZERO } from '../../protocol/int64.ts';
import { isBelow, parentPath } from '../../protocol/path.ts';
import { Permission } from '../../protocol/permission.ts';
import { hasNoOtherReaders, permitsAll } from '../tree/acls.ts';
import type { TreePort, WriteOp, WriteOutcome, WriteSession } from '../tree/tree-port.ts';
import type { InterimForm } from './interim-acl.ts';
import { interimAcl } from './interim-acl.ts';
import { divided, IN_FLIGHT, MAX_MULTI_BYTES, SHORT_MULTI_BYTES } from './multis.ts';
import type { NodeChange, NodeUpdate } from './node-change.ts';
import { changeBytes, opsOf } from './node-change.ts';
import { RefusedWrite } from './write-refusal.ts';

export type WriterOptions = {
  /** Limit of a multi. Default: {@link MAX_MULTI_BYTES}, or less if the port says so. */
  readonly maxBytes?: number | undefined;
  /** Default 'plain'. */
  readonly interimForm?: InterimForm;
  /**
   * Whether a new parent gets an interim ACL wherever the user's rights are in doubt, so that a
   * rehearsal has the same steps. By default its final ACL is tried first.
   */
  readonly isPredictable?: boolean;
  /** Called after each multi and each group of ACLs. */
  readonly onStep?: (tally: WriterTally) => void;
};

/** What has succeeded. A step is a multi, or a group of ACLs. */
export type WriterTally = { steps: number; multis: number; acls: number; znodes: number };

/** A change on its way. */
type Entry = {
  change: NodeChange;
  /** Null if the parent is not changed. */
  readonly parent: Entry | null;
  /** The permissions on this znode that its writes, and those of its children, need. */
  needs: number;
  /** Which ACL the znode has; 'old' also if it does not exist yet. */
  aclState: 'old' | 'interim' | 'final';
  aversion: number;
};

/** Allowance for the entries of an interim ACL, and the identities that replace `auth`. */
const INTERIM_BYTES = 300;
const DONE: WriteOutcome = { kind: 'done', zxid: INT64_ZERO, results: [] };

/** A session that writes nothing, with which a writer tells what it would do. */
export const REHEARSAL: WriteSession = {
  id: INT64_ZERO,
  multi: async () => DONE,
  setAcl: async () => DONE,
};

/** Writes changes that are ordered as {@link NodeWriter} needs them. */
export function writeNodes(
  tree: TreePort,
  changes: Iterable<NodeChange>,
  options: WriterOptions = {},
): Promise<void> {
  return tree.write(async (session) => {
    const writer = new NodeWriter(tree, session, options);
    for (const change of changes) await writer.add(change);
    await writer.end();
  });
}

/**
 * Writes a stream of changes in bounded memory. They come depth first: a znode before its
 * descendants, but after them if it is deleted. They are one multi if they fit; further multis are
 * short, and go one at a time, so that nothing follows a failure.
 *
 * A multi cannot set an ACL, so that happens when the subtree of its znode is written. After each
 * request, a value can be read only by the user, and by clients that could read it with its own
 * ACL. After a failure an interim ACL stays, so that a repetition can continue.
 *
 * Methods reject with RefusedWrite, or with the errors of the port.
 */
export class NodeWriter {
  readonly tally: WriterTally = { steps: 0, multis: 0, acls: 0, znodes: 0 };
  readonly #tree: TreePort;
  readonly #session: WriteSession;
  readonly #options: WriterOptions;
  #maxBytes: number;
  /** The changed ancestors of the last change, and itself. */
  readonly #open: Entry[] = [];
  /** Entries whose subtrees have been added, children first. */
  readonly #closed: Entry[] = [];
  #batch: Entry[] = [];
  #batchBytes = 0;
  /** The ACLs, as JSON, that have refused the creation of a child. */
  readonly #forbidding = new Set<string>();

  constructor(tree: TreePort, session: WriteSession, options: WriterOptions = {}) {
    this.#tree = tree;
    this.#session = session;
    this.#options = options;
    this.#maxBytes = Math.min(options.maxBytes ?? MAX_MULTI_BYTES, tree.maxRequestBytes);
  }

  /** Adds a change, after sending the earlier ones if the multi is full. */
  async add(change: NodeChange): Promise<void> {
    const { kind, path } = change;
    const open = this.#open;
    while (open.length > 0 && !isBelow(path, open.at(-1)!.change.path))
      this.#closed.push(open.pop()!);
    const parent = open.at(-1)?.change.path === parentPath(path) ? open.at(-1)! : null;
    if (parent !== null && kind !== 'change') {
      parent.needs |= kind === 'create' ? Permission.CREATE : Permission.DELETE;
    }
    const bytes = changeBytes(change);
    if (this.#batch.length > 0 && this.#batchBytes + bytes > this.#maxBytes) {
      await this.#flush();
      this.#maxBytes = Math.min(this.#maxBytes, SHORT_MULTI_BYTES);
    }
    const needs = kind === 'change' && change.data !== undefined ? Permission.WRITE : 0;
    const aversion = kind === 'change' ? change.present.stat.aversion : 0;
    const entry: Entry = { change, parent, needs, aclState: 'old', aversion };
    if (kind !== 'delete') open.push(entry);
    this.#batch.push(entry);
    this.#batchBytes += bytes;
  }

  /** Sends what remains. */
  async end(): Promise<void> {
    while (this.#open.length > 0) this.#closed.push(this.#open.pop()!);
    await this.#flush();
  }

  /** Gives the created znodes their final ACLs after a failure, as far as that is possible. */
  async abandon(): Promise<void> {
    const unfinished = [...this.#closed, ...this.#open.toReversed()].filter(
      ({ change, aclState }) => change.kind === 'create' && aclState === 'interim',
    );
    await Promise.allSettled([this.#setFinalAcls(unfinished)]);
  }

  async #flush(): Promise<void> {
    const batch = this.#batch;
    this.#batch = [];
    this.#batchBytes = 0;
    for (const part of divided(batch, entryBytes, this.#maxBytes)) await this.#send(part);
    await this.#setFinalAcls(this.#closed);
    this.#closed.length = 0;
  }

  /** Sends one multi, and again with interim ACLs or in halves if its failure calls for that. */
  async #send(entries: readonly Entry[]): Promise<void> {
    const opened = await this.#openExisting(entries);
    for (;;) {
      const interim = await this.#interimAcls(entries);
      const writes = entries.flatMap((entry) =>
        opsOf(entry.change, interim.get(entry)).map((op) => ({ op, entry })),
      );
      const outcome = await this.#multi(writes.map(({ op }) => op));
      if (outcome.kind === 'done') {
        for (const entry of entries) {
          if (entry.change.kind === 'create')
            entry.aclState = interim.has(entry) ? 'interim' : 'final';
        }
        this.tally.znodes += entries.length;
        if (writes.length > 0) this.#endStep();
        return;
      }
      const { code } = outcome;
      const { op, entry } = writes[outcome.index] ?? writes[0]!;
      // A chroot lengthens the request, and the scheme `auth` the transaction.
      if (outcome.isTooLong === true && entries.length > 1) {
        await this.#send(entries.slice(0, entries.length >> 1));
        return await this.#send(entries.slice(entries.length >> 1));
      }
      if (code === ErrorCode.NOAUTH && this.#learnsForbidding(entry)) continue;
      // After an unknown outcome the old ACLs must not return: the new data may be there.
      await Promise.allSettled(
        opened.map((it) => this.#setAcl(it, (it.change as NodeUpdate).present.acl, 'old')),
      );
      throw new RefusedWrite(op, code);
    }
  }

  async #multi(ops: readonly WriteOp[]): Promise<WriteOutcome> {
    if (ops.length === 0) return DONE;
    const outcome = await this.#session.multi(ops);
    if (outcome.kind === 'done') this.tally.multis += 1;
    return outcome;
  }

  /**
   * Changes the ACLs of the existing znodes whose old ones would forbid these writes, or would
   * show the new values to too many. Returns their entries.
   */
  async #openExisting(entries: readonly Entry[]): Promise<Entry[]> {
    const acls = new Map<Entry, { acl: readonly ACL[]; state: Entry['aclState'] }>();
    for (const entry of new Set(entries.flatMap((it) => [it.parent ?? it, it]))) {
      const { change, needs, aclState } = entry;
      if (change.kind !== 'change' || change.acl === undefined) continue;
      if (needs === 0 || aclState !== 'old') continue;
      const [from, to] = [change.present.acl, change.acl];
      if (hasNoOtherReaders(from, to) && (await this.#grants(from, needs | Permission.READ)))
        continue;
      if (hasNoOtherReaders(to, from) && (await this.#grants(to, Permission.ALL))) {
        acls.set(entry, { acl: to, state: 'final' });
      } else acls.set(entry, { acl: await this.#interimAcl({ from, to }), state: 'interim' });
    }
    await this.#inSteps([...acls], ([entry, { acl, state }]) => this.#setAcl(entry, acl, state));
    return [...acls.keys()];
  }

  /** Returns the interim ACLs of the new znodes that need one. */
  async #interimAcls(entries: readonly Entry[]): Promise<Map<Entry, readonly ACL[]>> {
    const acls = new Map<Entry, readonly ACL[]>();
    const parents = new Set(entries.map(({ parent }) => parent));
    for (const entry of entries) {
      const { change, needs } = entry;
      if (change.kind !== 'create' || needs === 0 || permitsAll(change.acl, needs)) continue;
      const { acl } = change;
      // Only the server knows all that an ACL permits. A child in the same multi tests it;
      // otherwise the answer would come when the parent can no longer be changed.
      const isTried =
        this.#options.isPredictable !== true &&
        needs === Permission.CREATE &&
        parents.has(entry) &&
        !this.#forbidding.has(JSON.stringify(acl));
      if (isTried || (await this.#grants(acl, needs))) continue;
      acls.set(entry, await this.#interimAcl({ from: acl, to: acl }));
    }
    return acls;
  }

  /** Notes that the ACL of a new parent has refused a child. Returns false if that is no news. */
  #learnsForbidding({ parent }: Entry): boolean {
    if (parent?.change.kind !== 'create' || parent.aclState !== 'old') return false;
    const { size } = this.#forbidding;
    return this.#forbidding.add(JSON.stringify(parent.change.acl)).size > size;
  }

  /** Children come first, so that a repetition still finds those that are not finished. */
  #setFinalAcls(entries: readonly Entry[]): Promise<void> {
    const acls = entries.flatMap((entry) => {
      const { change, aclState } = entry;
      const acl = change.kind === 'delete' || aclState === 'final' ? undefined : change.acl;
      return acl === undefined ? [] : [{ entry, acl }];
    });
    return this.#inSteps(acls, ({ entry, acl }) => this.#setAcl(entry, acl, 'final'));
  }

  async #setAcl(entry: Entry, acl: readonly ACL[], state: Entry['aclState']): Promise<void> {
    const { path } = entry.change;
    const outcome = await this.#session.setAcl(path, acl, entry.aversion);
    if (outcome.kind === 'refused') throw new RefusedWrite({ kind: 'setAcl', path }, outcome.code);
    entry.aclState = state;
    entry.aversion = (entry.aversion + 1) | 0;
    this.tally.acls += 1;
  }

  /** Sends requests that do not depend on each other. Fails only when none is in flight. */
  async #inSteps<Item>(items: readonly Item[], send: (item: Item) => Promise<void>): Promise<void> {
    for (let at = 0; at < items.length; at += IN_FLIGHT) {
      for (const result of await Promise.allSettled(items.slice(at, at + IN_FLIGHT).map(send))) {
        if (result.status === 'rejected') throw result.reason;
      }
      this.#endStep();
    }
  }

  #endStep(): void {
    this.tally.steps += 1;
    this.#options.onStep?.(this.tally);
  }

  /** Asks for the user only if needed: servers before 3.7 close the connection at that. */
  async #grants(acl: readonly ACL[], perms: number): Promise<boolean> {
    return permitsAll(acl, perms) || (await this.#tree.user()).isGranted(acl, perms);
  }

  async #interimAcl(acls: Parameters<typeof interimAcl>[0]): Promise<readonly ACL[]> {
    return interimAcl(acls, (await this.#tree.user()).entry, this.#options.interimForm ?? 'plain');
  }
}

function entryBytes({ change, needs }: Entry): number {
  const mayBeInterim = change.kind === 'create' && needs !== 0 && !permitsAll(change.acl, needs);
  return changeBytes(change) + (mayBeInterim ? INTERIM_BYTES : 0);
}
