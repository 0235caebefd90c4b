import { isBelow } from '../../lib/text/znode-path.ts';
import { TextSet } from '../../lib/text-map.ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import { INT64_ZERO } from '../../protocol/int64.ts';
import { parentPath } from '../../protocol/path.ts';
import { Permission } from '../../protocol/permission.ts';
import { hasNoOtherReaders, permitsAll } from '../tree/acls.ts';
import { shortfall } from '../tree/counters.ts';
import type { Findings } from '../tree/findings.ts';
import type { TreePort, WriteOp, WriteOutcome, WriteSession } from '../tree/tree-port.ts';
import { type InterimForm, interimAcl } from './interim-acl.ts';
import { divided, IN_FLIGHT, MAX_MULTI_BYTES, opBytes, REPLY_BYTES } from './multis.ts';
import { type NodeChange, opsOf } from './node-change.ts';
import { type BehindReason, dataOf, type Raising, RaisingRules } from './raising.ts';
import { isConflict, RefusedWrite } from './write-refusal.ts';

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
  /**
   * Called if another client has got in the way of a change, with the ErrorCode. Resolves with what
   * to do instead; with null for nothing; with undefined to fail.
   */
  readonly onConflict?: (
    change: NodeChange,
    code: number,
  ) => Promise<NodeChange | null | undefined>;
  /** Called before a multi that leaves changes to a later one. */
  readonly onSplit?: () => void;
  /** Called after each multi and each group of ACLs. */
  readonly onStep?: ((tally: WriterTally) => void) | undefined;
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
  /** That ACL, and its version. */
  acl: readonly ACL[];
  aversion: number;
  /** Null if its counters need nothing. */
  raising: Raising | null;
  /** Whether no further descendants come. */
  isClosed: boolean;
  conflictCount: number;
  /** Room for the jump of its parent, which only the first child takes; null if it has none. */
  jumpBytes: number | null;
  /** See {@link entryBytes}. */
  bytes: number;
};

type Write = { readonly op: WriteOp; readonly entry: Entry };

/** Allowance for the entries of an interim ACL, and the identities that replace `auth`. */
const INTERIM_BYTES = 300;
/** Other clients' writes wait for each multi, but with short ones a partial tree lasts longer. */
const LATER_MULTI_BYTES = 400_000;
/** Attempts to write one znode that other clients keep changing. */
const MAX_ATTEMPTS = 100;
/** Conflicts after which a multi is halved, since each sends all of it again. */
const MAX_REPETITIONS = 8;
const DONE: WriteOutcome = { kind: 'done', zxid: INT64_ZERO, results: [] };

/** A session that writes nothing, with which a writer tells what it would do. */
export const REHEARSAL: WriteSession = {
  id: INT64_ZERO,
  multi: async () => DONE,
  setAcl: async () => DONE,
};

/** An `onConflict` for deletes, which leaves out the znodes that others have deleted. */
export async function unlessGone(_: NodeChange, code: number): Promise<null | undefined> {
  return code === ErrorCode.NONODE ? null : undefined;
}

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
 * shorter, and go one at a time, so that nothing follows a failure.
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
  readonly #rules: RaisingRules;
  /** Limit of every multi. */
  readonly #limitBytes: number;
  /** Size at which a multi is full. */
  #maxBytes: number;
  /** The changed ancestors of the last change, and itself. */
  readonly #open: Entry[] = [];
  /** Entries whose subtrees have been added, children first. */
  readonly #closed: Entry[] = [];
  #batch: Entry[] = [];
  #batchBytes = 0;
  /** The ACLs, as JSON, that have refused the creation of a child. */
  readonly #forbidding = new TextSet();

  constructor(tree: TreePort, session: WriteSession, options: WriterOptions = {}) {
    this.#tree = tree;
    this.#session = session;
    this.#options = options;
    this.#rules = new RaisingRules(tree);
    this.#limitBytes = Math.min(options.maxBytes ?? MAX_MULTI_BYTES, tree.maxRequestBytes);
    this.#maxBytes = this.#limitBytes;
  }

  /** The znodes whose counters stay lower than their changes ask for. */
  get behind(): Findings<BehindReason> {
    return this.#rules.behind;
  }

  /** Adds a change, after sending the earlier ones if the multi is full. */
  async add(change: NodeChange): Promise<void> {
    const { kind, path } = change;
    const open = this.#open;
    while (open.length > 0 && !isBelow(path, open.at(-1)!.change.path)) {
      const closed = this.#close();
      if (closed.raising !== null) await this.#settle(closed);
    }
    const parent = open.at(-1)?.change.path === parentPath(path) ? open.at(-1)! : null;
    const entry: Entry = {
      change,
      parent,
      needs: 0,
      aclState: 'old',
      acl: [],
      aversion: 0,
      raising: null,
      isClosed: false,
      conflictCount: 0,
      jumpBytes: 0,
      bytes: 0,
    };
    await this.#begin(entry, change);
    entry.bytes = entryBytes(entry);
    if (kind !== 'delete') open.push(entry);
    this.#batch.push(entry);
    this.#batchBytes += entry.bytes;
    if (this.#batchBytes <= this.#maxBytes) return;
    const groups = grouped(this.#batch, this.#limitBytes);
    if (groups.length === 1) return;
    this.#options.onSplit?.();
    const batch = this.#batch;
    this.#batch = batch.splice(-groups.at(-1)!.length);
    this.#batchBytes = groupBytes(this.#batch);
    await this.#flush(batch);
    this.#maxBytes = Math.min(this.#maxBytes, LATER_MULTI_BYTES);
  }

  /** Sends what remains. */
  async end(): Promise<void> {
    while (this.#open.length > 0) await this.#settle(this.#close());
    await this.#flush(this.#batch.splice(0));
  }

  /** Gives the created znodes their final ACLs after a failure, as far as that is possible. */
  async abandon(): Promise<void> {
    const unfinished = [...this.#closed, ...this.#open.toReversed()].filter(
      ({ change, aclState }) => change.kind === 'create' && aclState === 'interim',
    );
    await Promise.allSettled([this.#setFinalAcls(unfinished)]);
  }

  /** Gives an entry its change, at first or after a conflict. */
  async #begin(entry: Entry, change: NodeChange): Promise<void> {
    const { parent } = entry;
    entry.change = change;
    if (change.kind === 'change') {
      if (change.data !== undefined) entry.needs |= Permission.WRITE;
      entry.acl = change.present.acl;
      entry.aversion = change.present.stat.aversion;
    } else if (parent !== null) {
      if (change.kind === 'create') parent.needs |= Permission.CREATE;
      if (change.kind === 'delete' || 'replacedVersion' in change)
        parent.needs |= Permission.DELETE;
      if (change.kind === 'create' && parent.raising !== null) parent.raising.comingChildren += 1;
    }
    const raising = this.#rules.begin(change);
    entry.raising = raising && (await raising);
    if (raising !== null) await this.#settle(entry);
    if (change.kind !== 'create' || parent?.raising?.awaitsChild() !== true) return;
    const bytes = opsBytes(parent.raising.sequenceOps(1).flat());
    if (entryBytes(entry) + bytes > this.#tree.maxRequestBytes) entry.jumpBytes = null;
    else if (parent.raising.comingChildren === 1) entry.jumpBytes = bytes;
  }

  #close(): Entry {
    const entry = this.#open.pop()!;
    entry.isClosed = true;
    this.#closed.push(entry);
    return entry;
  }

  async #settle(entry: Entry): Promise<void> {
    const { raising, change, isClosed } = entry;
    if (raising === null || change.kind === 'delete') return;
    if (isClosed) await this.#rules.settle(raising, change);
    // A jump stays with its change, unless the longest data leaves no room for it.
    const limit = raising.jumps ? this.#tree.maxRequestBytes : this.#maxBytes;
    raising.isApart ||= entryBytes(entry) > limit;
  }

  async #flush(batch: Entry[]): Promise<void> {
    // Children and counters can have added to an entry since it came.
    for (const entry of batch)
      if (entry.needs !== 0 || entry.raising !== null) entry.bytes = entryBytes(entry);
    const parts =
      groupBytes(batch) <= this.#maxBytes
        ? [batch]
        : divided(grouped(batch, this.#limitBytes), groupBytes, this.#maxBytes).map((it) =>
            it.flat(),
          );
    for (const part of parts) await this.#send(part);
    for (const entry of this.#closed)
      if (entry.raising !== null) await this.#raiseApart(entry, entry.raising);
    await this.#setFinalAcls(this.#closed);
    this.#closed.length = 0;
  }

  /** Sends one multi, and again in another form if its failure calls for that. */
  async #send(entries: Entry[]): Promise<void> {
    const opened = new Map<Entry, readonly ACL[]>();
    for (let count = 0; ; count++) {
      await this.#openExisting(entries, opened);
      const interim = await this.#interimAcls(entries);
      const writes = writesOf(entries, interim);
      const outcome = await this.#multi(writes.map(({ op }) => op));
      if (outcome.kind === 'done') {
        for (const entry of entries) onCommitted(entry, interim.get(entry));
        for (const { op, entry } of writes) entry.raising?.onCommitted(op);
        this.tally.znodes += entries.length;
        if (writes.length > 0) this.#endStep();
        return;
      }
      const { code } = outcome;
      const { op, entry } = writes[outcome.index] ?? writes[0]!;
      const isCrowded = isConflict(code) && count >= MAX_REPETITIONS;
      // A chroot lengthens the request, and the scheme `auth` the transaction.
      if ((outcome.isTooLong === true || isCrowded) && entries.length > 1) {
        this.#options.onSplit?.();
        const groups = grouped(entries, this.#limitBytes);
        const half = groups.slice(0, groups.length >> 1).flat().length || entries.length >> 1;
        await this.#send(entries.slice(0, half));
        return await this.#send(entries.slice(half));
      }
      if (code === ErrorCode.NOAUTH && this.#learnsForbidding(entry)) continue;
      if (isConflict(code) && (await this.#adapts(entry, code, entries))) continue;
      // A repetition recognizes a mark, but would take a restored ACL for a client's choice.
      if (this.#options.interimForm === 'marked') opened.clear();
      // After an unknown outcome the old ACLs must not return: the new data may be there.
      await Promise.allSettled([...opened].map(([it, acl]) => this.#setAcl(it, acl, 'old')));
      throw new RefusedWrite(op, code);
    }
  }

  /** Changes an entry after a conflict, or removes it from `entries`. Returns false to fail. */
  async #adapts(entry: Entry, code: number, entries: Entry[]): Promise<boolean> {
    const { change, raising, parent } = entry;
    if (
      code === ErrorCode.BADVERSION &&
      change.kind === 'change' &&
      raising?.isContended === false
    ) {
      // The znode of a heartbeat could fail the whole multi again and again.
      raising.isContended = change.data === undefined || change.isAnyVersion === true;
      if (raising.isContended) return true;
    }
    if (++entry.conflictCount > MAX_ATTEMPTS) return false;
    const other = await this.#options.onConflict?.(change, code);
    if (other === undefined) return false;
    if (change.kind === 'create' && parent?.raising) parent.raising.comingChildren -= 1;
    if (other === null) {
      entries.splice(entries.indexOf(entry), 1);
      entry.raising = null;
      entry.aclState = 'final';
      return true;
    }
    entry.aclState = 'old';
    await this.#begin(entry, other);
    return true;
  }

  /** Raises what the multi of a change has left. */
  async #raiseApart({ change }: Entry, raising: Raising): Promise<void> {
    const { path } = change;
    /** Returns false after a conflict. */
    const send = async (groups: readonly (readonly WriteOp[])[]): Promise<boolean> => {
      for (const part of divided(groups, opsBytes, this.#maxBytes)) {
        const ops = part.flat();
        const outcome = await this.#multi(ops);
        if (outcome.kind === 'refused') {
          const { code, index } = outcome;
          if (code === ErrorCode.BADVERSION || code === ErrorCode.NONODE) return false;
          throw new RefusedWrite(ops[index] ?? ops[0]!, code);
        }
        for (const op of ops) raising.onCommitted(op);
        this.#endStep();
      }
      return true;
    };
    if (change.kind === 'delete' || raising.lacks('sequence') + raising.lacks('version') === 0)
      return;
    await send(raising.sequenceOps(0));
    let data = dataOf(change);
    for (let count = 0; count < MAX_ATTEMPTS; count++) {
      if (data !== 'unknown' && (await send(raising.versionOps(data).map((op) => [op])))) return;
      const now = (await this.#tree.read([path], 'data'))[0]!;
      if (now === 'missing' || raising.lacks('version') === 0) return;
      if (now === 'denied') break;
      data = now.data;
      raising.version = now.stat.version;
    }
    this.#rules.giveUp(raising, { path, name: 'version', why: 'busy' });
  }

  async #multi(ops: readonly WriteOp[]): Promise<WriteOutcome> {
    if (ops.length === 0) return DONE;
    const outcome = await this.#session.multi(ops);
    if (outcome.kind === 'done') this.tally.multis += 1;
    return outcome;
  }

  /**
   * Changes the ACLs of the existing znodes whose old ones would forbid these writes, or would
   * show the new values to too many. Notes the old ACLs in `opened`.
   */
  async #openExisting(
    entries: readonly Entry[],
    opened: Map<Entry, readonly ACL[]>,
  ): Promise<void> {
    const acls = new Map<Entry, { acl: readonly ACL[]; state: Entry['aclState'] }>();
    const existing = entries.filter(
      (it) => it.change.kind === 'change' || it.parent?.change.kind === 'change',
    );
    for (const entry of new Set(existing.flatMap((it) => [it.parent ?? it, it]))) {
      const { change, aclState } = entry;
      const needs = needsOf(entry);
      if (change.kind !== 'change' || change.acl === undefined) continue;
      if (needs === 0 || aclState !== 'old') continue;
      const [from, to] = [change.present.acl, change.acl];
      if (hasNoOtherReaders(from, to) && (await this.#grants(from, needs | Permission.READ)))
        continue;
      if (hasNoOtherReaders(to, from) && (await this.#grants(to, Permission.ALL))) {
        acls.set(entry, { acl: to, state: 'final' });
      } else acls.set(entry, { acl: await this.#interimAcl({ from, to }), state: 'interim' });
    }
    for (const entry of acls.keys()) opened.set(entry, entry.acl);
    await this.#inSteps([...acls], ([entry, { acl, state }]) => this.#setAcl(entry, acl, state));
  }

  /** Returns the interim ACLs of the new znodes that need one. */
  async #interimAcls(entries: readonly Entry[]): Promise<Map<Entry, readonly ACL[]>> {
    const acls = new Map<Entry, readonly ACL[]>();
    const parents = new Set(entries.map(({ parent }) => parent));
    for (const entry of entries) {
      const { change } = entry;
      const needs = needsOf(entry);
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
    const lacking = ({ raising, aversion }: Entry): number =>
      shortfall(aversion, raising?.wanted.aversion ?? 0);
    const newAcl = ({ change, aclState }: Entry): readonly ACL[] | undefined =>
      change.kind === 'delete' || aclState === 'final' ? undefined : change.acl;
    const unfinished = entries.filter((it) => newAcl(it) !== undefined || lacking(it) > 0);
    return this.#inSteps(unfinished, async (entry) => {
      const steps = entry.raising?.isSettled === true && !entry.raising.jumps ? lacking(entry) : 0;
      const to = newAcl(entry);
      const isOld = steps > 1 && to !== undefined && entry.aclState === 'old';
      const meanwhile = isOld ? await this.#interimAcl({ from: entry.acl, to }) : entry.acl;
      for (let count = 1; count < steps; count++)
        await this.#setAcl(entry, meanwhile, entry.aclState);
      await this.#setAcl(entry, to ?? entry.acl, 'final');
    });
  }

  /** A znode that a client has deleted meanwhile needs no ACL. */
  async #setAcl(entry: Entry, acl: readonly ACL[], state: Entry['aclState']): Promise<void> {
    const {
      change: { path },
      raising,
      aversion,
    } = entry;
    const wanted = state === 'final' && raising?.jumps === true ? raising.wanted.aversion : 0;
    const minimum = shortfall(aversion, wanted) > 1 ? wanted : undefined;
    const outcome = await this.#session.setAcl(path, acl, aversion, minimum);
    if (outcome.kind === 'refused') {
      if (outcome.code === ErrorCode.NONODE) return;
      throw new RefusedWrite({ kind: 'setAcl', path }, outcome.code);
    }
    entry.aclState = state;
    entry.acl = acl;
    entry.aversion = minimum ?? (aversion + 1) | 0;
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

/**
 * Returns the runs of entries that belong in one multi. The counter of a new znode jumps in the
 * multi that creates it, which takes a helper child unless its first real child is there, too.
 */
function grouped(entries: readonly Entry[], limitBytes: number): Entry[][] {
  const groups: Entry[][] = [];
  let last: Entry | undefined;
  let bytes = 0;
  for (const entry of entries) {
    const isBound =
      entry.parent === last && last.change.kind === 'create' && last.raising?.jumps === true;
    bytes += entry.bytes;
    if (isBound && bytes <= limitBytes) groups.at(-1)!.push(entry);
    else {
      groups.push([entry]);
      bytes = entry.bytes;
    }
    last = entry;
  }
  return groups;
}

function groupBytes(group: readonly Entry[]): number {
  return group.reduce((sum, { bytes }) => sum + bytes, 0);
}

/** Returns the operations of one multi. Counters are raised last, when the children are counted. */
function writesOf(entries: readonly Entry[], interim: ReadonlyMap<Entry, readonly ACL[]>): Write[] {
  const writes: Write[] = [];
  const raised = new Set<Entry>();
  const childCounts = new Map<Entry, number>();
  for (const entry of entries) {
    const { change, raising, parent } = entry;
    const ops = opsOf(change, interim.get(entry));
    for (const op of raising?.withVersion(ops) ?? ops) writes.push({ op, entry });
    if (raising?.isApart === false && !raising.awaitsChild()) raised.add(entry);
    if (change.kind !== 'create' || !parent?.raising) continue;
    childCounts.set(parent, (childCounts.get(parent) ?? 0) + 1);
    if (entry.jumpBytes !== null && parent.raising.awaitsChild()) raised.add(parent);
  }
  for (const entry of raised) {
    for (const op of entry.raising!.sequenceOps(childCounts.get(entry) ?? 0).flat())
      writes.push({ op, entry });
  }
  return writes;
}

function onCommitted(entry: Entry, interim: readonly ACL[] | undefined): void {
  const { change, parent } = entry;
  if (change.kind !== 'create') return;
  entry.aclState = interim === undefined ? 'final' : 'interim';
  entry.acl = interim ?? change.acl;
  entry.aversion = 0;
  parent?.raising?.onChild();
}

function needsOf({ needs, raising }: Entry): number {
  return needs | (raising?.needs() ?? 0);
}

/** Returns an upper limit of the bytes that an entry adds to a multi, without a chroot. */
function entryBytes(entry: Entry): number {
  const { change, raising } = entry;
  const ops =
    raising?.isApart === false
      ? raising.withVersion(opsOf(change)).concat(raising.sequenceOps(0).flat())
      : opsOf(change);
  const mayBeInterim = change.kind === 'create' && !permitsAll(change.acl, needsOf(entry));
  // A change of an ACL alone adds nothing, but takes memory until it is sent.
  if (ops.length === 0)
    return (
      REPLY_BYTES +
      change.path.length +
      (change.kind === 'change' ? (change.present.data?.length ?? 0) : 0)
    );
  return opsBytes(ops) + (entry.jumpBytes ?? 0) + (mayBeInterim ? INTERIM_BYTES : 0);
}

function opsBytes(ops: readonly WriteOp[]): number {
  return ops.reduce((sum, op) => sum + opBytes(op) + REPLY_BYTES, 0);
}
