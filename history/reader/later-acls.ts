import { TextSet } from '../../lib/text-map.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import { compareInt64, equalInt64, INT64_ZERO } from '../../protocol/int64.ts';
import { parentPath } from '../../protocol/path.ts';
import { Permission } from '../../protocol/permission.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { AclPart, AclStep } from '../../storage/history-types.ts';
import { ApiError } from '../../subtree/api/api-error.ts';

/**
 * The parts of the logs that an earlier query of the same caller and subtree has read without
 * effect, each with the newest later step on which its effect can depend, such as a setACL.
 */
export type IdleParts = WeakMap<object, Zxid>;

export type LaterAclsOptions = {
  /** Returns whether an ACL gives a permission to the caller. */
  readonly permits: (acl: readonly ACL[], permission: number) => boolean;
  readonly idleParts: IdleParts;
  /** Whether the top of the subtree exists at the end of the logs. */
  readonly hasTop: boolean;
  /** Memory for paths. */
  readonly maxBytes: number;
};

/** Estimate of the memory of a path in a set, without its characters. */
const ENTRY_BYTES = 64;

/**
 * Tells what the ACLs that came after a moment hide from a caller. The moment moves backwards.
 *
 * An ACL that denies READ hides the past of its path, and that of the deleted znodes below it. A
 * delete never ends that. A setACL, or a create below it, ends it only if the ACL gave READ to
 * everybody whom it allowed that change. So nobody gains a view by a change of their own.
 */
export class LaterAcls {
  /** Whether an ancestor hides the whole subtree. */
  hidesAll = false;
  readonly #options: LaterAclsOptions;
  readonly #parts: Iterator<AclPart, undefined>;
  #nextPart: AclPart | undefined;
  /** The rest of the part that was read last, oldest first. */
  #steps: AclStep[] = [];
  /** That part, as long as it has had no effect. */
  #idlePart: AclPart | null = null;
  /** The newest step that has added to `#replaced` or `#queues`. */
  #newestMark: Zxid | null = null;
  readonly #hidden: PathSet;
  readonly #masked: PathSet;
  /** The znodes that get hidden sequential children. A queue has too many to keep each. */
  readonly #queues: PathSet;
  /** Those that did not exist yet. Only the children of an earlier one can have the same names. */
  readonly #laterQueues: PathSet;
  /** Whether the top has existed ever since, so that the ACL of no ancestor has stood for it. */
  #hasTopLasted: boolean;
  /** The znodes whose ACL of the moment a later setACL replaces. */
  readonly #replaced: PathSet;

  constructor(parts: Iterable<AclPart>, options: LaterAclsOptions) {
    this.#options = options;
    this.#parts = parts[Symbol.iterator]();
    this.#nextPart = this.#parts.next().value;
    this.#hasTopLasted = options.hasTop;
    this.#hidden = new PathSet(options.maxBytes / 2);
    this.#replaced = new PathSet(options.maxBytes / 4);
    this.#masked = new PathSet(options.maxBytes / 8);
    this.#queues = new PathSet(options.maxBytes / 16);
    this.#laterQueues = new PathSet(options.maxBytes / 16);
  }

  hides(path: string): boolean {
    if (this.hidesAll || this.#hidden.has(path)) return true;
    if (this.#laterQueues.isEmpty) return false;
    return /\d{10}/.test(path.slice(-10)) && this.#laterQueues.has(parentPath(path));
  }

  /** Returns whether the hashes in the ACL of a znode are hidden. */
  masks(path: string): boolean {
    return this.#masked.isFull || this.#masked.has(path);
  }

  /** Returns whether a later setACL has ended the effect of the ACL that a znode has. */
  lifts(path: string, acl: readonly ACL[]): boolean {
    return this.#replaced.has(path) && isOnlyForReaders(acl, Permission.ADMIN);
  }

  /** Returns whether `goBackTo` can have an effect. */
  hasStepsFrom(zxid: Zxid): boolean {
    const next = this.#steps.at(-1)?.zxid ?? this.#nextPart?.last;
    return !this.hidesAll && next !== undefined && compareInt64(next, zxid) >= 0;
  }

  /**
   * Moves to the changes of a transaction, or to the state after it.
   *
   * @throws ApiError TOO_LARGE; what the history throws
   */
  async goBackTo(zxid: Zxid, place: 'changes' | 'state'): Promise<void> {
    while (this.hasStepsFrom(zxid)) {
      const step = this.#steps.at(-1);
      if (step === undefined) {
        await this.#readPart();
        continue;
      }
      if (equalInt64(step.zxid, zxid) && (place === 'state' || endsAbsence(step))) return;
      this.#steps.pop();
      if (step.kind === 'within') this.#onWithin(step);
      else await this.#onAbove(step);
    }
  }

  async #readPart(): Promise<void> {
    const { idleParts } = this.#options;
    const newest = this.#newestMark ?? INT64_ZERO;
    if (this.#idlePart !== null) idleParts.set(this.#idlePart.key, newest);
    const part = this.#nextPart!;
    this.#nextPart = this.#parts.next().value;
    this.#idlePart = part;
    const known = idleParts.get(part.key);
    if (known !== undefined && equalInt64(known, newest)) return;
    this.#steps = (await part.read()).sort(
      (a, b) => compareInt64(a.zxid, b.zxid) || Number(endsAbsence(b)) - Number(endsAbsence(a)),
    );
  }

  #onWithin({ op, path, acl, zxid, isSequential }: AclStep & { kind: 'within' }): void {
    const { permits } = this.#options;
    const hides = !permits(acl, Permission.READ) && !this.lifts(path, acl);
    const isQueue = op === 'create' && this.#queues.delete(path);
    const isReplaced = this.#replaced.delete(path);
    const masks = !isSequential && !isReplaced && !permits(acl, Permission.ADMIN);
    if (isQueue) this.#laterQueues.add(path);
    if (hides && isSequential) this.#queues.add(parentPath(path));
    else if (hides) this.#hidden.add(path);
    else if (masks) this.#masked.add(path);
    if (op === 'acl') this.#replaced.add(path);
    if (op === 'acl' || (hides && isSequential)) this.#newestMark ??= zxid;
    if (hides || masks || isReplaced || isQueue || op === 'acl') this.#idlePart = null;
    if (!hides && !isQueue) return;
    if (![this.#hidden, this.#replaced, this.#queues, this.#laterQueues].some((it) => it.isFull))
      return;
    throw new ApiError(
      'TOO_LARGE',
      'cannot read that far back: too many znodes have been given an ACL since then, and some ' +
        'deny you READ',
      'name a smaller subtree or a later point in time, or log in as a user that the ACLs name',
    );
  }

  async #onAbove({ op, oldAcl }: AclStep & { kind: 'above' }): Promise<void> {
    this.#idlePart = null;
    this.#hasTopLasted &&= op === 'acl';
    if (this.#hasTopLasted) return;
    const old = await oldAcl();
    const needed = op === 'create' ? Permission.CREATE : Permission.ADMIN;
    this.hidesAll =
      old === 'unknown' ||
      (!this.#options.permits(old, Permission.READ) &&
        (op === 'delete' || !isOnlyForReaders(old, needed)));
  }
}

/** Such a step concerns the time before its transaction, but not the changes within it. */
function endsAbsence({ kind, op }: AclStep): boolean {
  return kind === 'above' && op === 'create';
}

/** Returns whether an ACL gives READ to each id to which it gives a permission. */
function isOnlyForReaders(acl: readonly ACL[], permission: number): boolean {
  const idsWith = (bit: number): string[] =>
    acl.filter(({ perms }) => (perms & bit) !== 0).map(({ id }) => `${id.scheme}:${id.id}`);
  const readers = new Set(idsWith(Permission.READ));
  return idsWith(permission).every((id) => readers.has(id));
}

/** Paths within a limit of memory. */
class PathSet {
  /** Whether a path was left out. */
  isFull = false;
  readonly #paths = new TextSet();
  #bytesLeft: number;

  constructor(maxBytes: number) {
    this.#bytesLeft = maxBytes;
  }

  get isEmpty(): boolean {
    return this.#paths.size === 0;
  }

  has(path: string): boolean {
    return this.#paths.has(path);
  }

  add(path: string): void {
    if (this.has(path)) return;
    this.isFull ||= this.#bytesLeft < ENTRY_BYTES + path.length;
    if (this.isFull) return;
    this.#paths.add(path);
    this.#bytesLeft -= ENTRY_BYTES + path.length;
  }

  delete(path: string): boolean {
    if (!this.has(path)) return false;
    this.#bytesLeft += ENTRY_BYTES + path.length;
    return this.#paths.delete(path);
  }
}
