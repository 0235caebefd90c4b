/** Turns the plan of an undo into requests: one multi if that is possible. */
import { CreateMode } from '../../protocol/create-mode.ts';
import type { ACL, Id } from '../../protocol/generated/data.ts';
import { parentPath, ROOT_PATH } from '../../protocol/path.ts';
import { OPEN_ACL_UNSAFE, Permission } from '../../protocol/permission.ts';
import { hasNoOtherReaders, interimAcl } from '../tree/acls.ts';
import type { UndoAction, UndoPlan } from './undo-plan.ts';

export type UndoWrite =
  | {
      readonly kind: 'create';
      readonly path: string;
      readonly data: Uint8Array | null;
      readonly acl: readonly ACL[];
      readonly mode: CreateMode;
      readonly ttlMs: number;
    }
  | { readonly kind: 'delete'; readonly path: string; readonly version: number }
  | {
      readonly kind: 'setData';
      readonly path: string;
      readonly data: Uint8Array | null;
      readonly version: number;
    };

export type AclWrite = {
  readonly kind: 'setACL';
  readonly path: string;
  readonly acl: readonly ACL[];
  /** The aversion that the znode must have. */
  readonly version: number;
};

/** A multi, or setACL requests that do not depend on each other: a multi cannot have them. */
export type UndoStep =
  | { readonly kind: 'multi'; readonly writes: readonly UndoWrite[] }
  | { readonly kind: 'acls'; readonly writes: readonly AclWrite[] };

/** The user who sends the requests. */
export type UndoUser = {
  /** Returns whether an ACL certainly grants all these permissions to the user. */
  isGranted(acl: readonly ACL[], perms: number): boolean;
  /** The entry for the user in an interim ACL. */
  readonly entry: ACL;
};

/** Name of the child that is created and deleted to advance the counter of its parent. */
export const COUNTER_CHILD = 'okapi-undo-counter';

/** Covers the headers of an operation in the request, in the transaction and in the reply. */
const OVERHEAD_BYTES = 80;
/** Allowance for the identities that replace an entry `auth`. */
const IDENTITY_BYTES = 300;
const ACLS_PER_STEP = 500;

/**
 * Returns the steps in their order. After each request, an old or present value can be read only by
 * the user, and by clients that could read it with its own ACL.
 *
 * @param maxBytes limit of a multi; a larger operation gets a step of its own
 */
export function stepsOf(plan: UndoPlan, user: UndoUser, maxBytes: number): UndoStep[] {
  const needs = neededPermissions(plan);
  const first: AclWrite[] = [];
  const last: AclWrite[] = [];
  const deletes: UndoWrite[] = [];
  const writes: UndoWrite[] = [];
  for (const action of plan.actions) {
    const { path } = action;
    const needed = needs.get(path) ?? 0;
    const setAcl = (acl: readonly ACL[], version: number): AclWrite => ({
      kind: 'setACL',
      path,
      acl,
      version,
    });
    if (action.kind === 'delete') {
      deletes.push({ kind: 'delete', path, version: action.present.stat.version });
    } else if (action.kind === 'create') {
      const isUsable = needed === 0 || user.isGranted(action.acl, needed);
      const acl = isUsable ? action.acl : interimAcl(action.acl, action.acl, user.entry);
      writes.push({ kind: 'create', path, data: action.data, acl, ...modeOf(action) });
      if (!isUsable) last.push(setAcl(action.acl, 0));
    } else {
      const { data, acl, present } = action;
      const { version, aversion } = present.stat;
      if (data !== undefined) writes.push({ kind: 'setData', path, data, version });
      if (acl === undefined) continue;
      const servesMeanwhile = (one: readonly ACL[], other: readonly ACL[]): boolean =>
        user.isGranted(one, needed | Permission.READ) && hasNoOtherReaders(one, other);
      if (needed === 0 || servesMeanwhile(present.acl, acl)) last.push(setAcl(acl, aversion));
      else if (servesMeanwhile(acl, present.acl)) first.push(setAcl(acl, aversion));
      else {
        first.push(setAcl(interimAcl(acl, present.acl, user.entry), aversion));
        last.push(setAcl(acl, (aversion + 1) | 0));
      }
    }
  }
  const all = [...deletes.reverse(), ...writes].map((write) => [write]);
  // Children come first, so that a repeated undo still finds those that are not finished.
  last.reverse();
  return [
    ...aclSteps(first),
    ...multis([...all, ...counterWrites(plan)], maxBytes),
    ...aclSteps(last),
  ];
}

/** Returns the user who has these identities. Rights of a network count as not certain. */
export function userOfIds(own: readonly Id[]): UndoUser {
  const ids = [{ scheme: 'world', id: 'anyone' }, ...own];
  const isSuper = ids.some(({ scheme }) => scheme === 'super');
  const address = ids.find(({ scheme }) => scheme === 'ip');
  const hasLogin = ids.some(({ scheme }) => scheme !== 'world' && scheme !== 'ip');
  return {
    isGranted: (acl, perms) => {
      const granted = acl
        .filter(({ id }) => ids.some((it) => it.scheme === id.scheme && it.id === id.id))
        .reduce((sum, entry) => sum | entry.perms, 0);
      return isSuper || (granted & perms) === perms;
    },
    // Other clients can have the same address, so it gets no permission to read.
    entry:
      hasLogin || address === undefined
        ? { perms: Permission.ALL, id: { scheme: 'auth', id: '' } }
        : { perms: Permission.ALL & ~Permission.READ, id: address },
  };
}

/** Returns whether the steps take effect at once or not at all. */
export function isAtomic(steps: readonly UndoStep[]): boolean {
  return steps.length <= 1 && steps.every((it) => it.kind === 'multi' || it.writes.length === 1);
}

/** Returns the permissions that the writes need, by the path of the znode whose ACL decides. */
function neededPermissions({ actions, counters }: UndoPlan): Map<string, number> {
  const needs = new Map<string, number>();
  const need = (path: string, perms: number): void => {
    needs.set(path, (needs.get(path) ?? 0) | perms);
  };
  for (const action of actions) {
    if (action.kind === 'create') need(parentPath(action.path), Permission.CREATE);
    else if (action.kind === 'delete') need(parentPath(action.path), Permission.DELETE);
    else if (action.data !== undefined) need(action.path, Permission.WRITE);
  }
  for (const path of counters.keys()) need(path, Permission.CREATE | Permission.DELETE);
  return needs;
}

function modeOf({ lifetime }: Extract<UndoAction, { kind: 'create' }>): {
  readonly mode: CreateMode;
  readonly ttlMs: number;
} {
  if (lifetime.kind === 'ttl') {
    return { mode: CreateMode.PERSISTENT_WITH_TTL, ttlMs: lifetime.ttlMs };
  }
  const mode = lifetime.kind === 'container' ? CreateMode.CONTAINER : CreateMode.PERSISTENT;
  return { mode, ttlMs: 0 };
}

/** Returns pairs of writes. A pair stays in one multi, so that no client finds the child. */
function counterWrites({ counters }: UndoPlan): UndoWrite[][] {
  return [...counters].flatMap(([parent, count]) => {
    const path = `${parent === ROOT_PATH ? '' : parent}/${COUNTER_CHILD}`;
    const mode = CreateMode.PERSISTENT;
    return new Array<UndoWrite[]>(count).fill([
      { kind: 'create', path, data: null, acl: OPEN_ACL_UNSAFE, mode, ttlMs: 0 },
      { kind: 'delete', path, version: 0 },
    ]);
  });
}

function multis(groups: readonly (readonly UndoWrite[])[], maxBytes: number): UndoStep[] {
  const parts: UndoWrite[][] = [];
  let free = 0;
  for (const group of groups) {
    const bytes = group.reduce((sum, write) => sum + bytesOf(write), 0);
    if (bytes > free) {
      parts.push([]);
      free = maxBytes;
    }
    parts.at(-1)!.push(...group);
    free -= bytes;
  }
  return parts.map((writes) => ({ kind: 'multi', writes }));
}

function aclSteps(writes: readonly AclWrite[]): UndoStep[] {
  return Array.from({ length: Math.ceil(writes.length / ACLS_PER_STEP) }, (_, i) => ({
    kind: 'acls',
    writes: writes.slice(i * ACLS_PER_STEP, (i + 1) * ACLS_PER_STEP),
  }));
}

function bytesOf(write: UndoWrite): number {
  // The reply to a create repeats the path, which a chroot also prolongs.
  let bytes = OVERHEAD_BYTES + 2 * Buffer.byteLength(write.path);
  if (write.kind !== 'delete') bytes += write.data?.length ?? 0;
  for (const { id } of write.kind === 'create' ? write.acl : []) {
    bytes += id.scheme === 'auth' ? IDENTITY_BYTES : 12 + Buffer.byteLength(`${id.scheme}${id.id}`);
  }
  return bytes;
}
