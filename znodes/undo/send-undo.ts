/** Sends the steps of an undo, as long as its znodes are as they were when it was planned. */

import { CreateMode } from '../../protocol/create-mode.ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import { equalInt64 } from '../../protocol/int64.ts';
import { parentPath, ROOT_PATH } from '../../protocol/path.ts';
import { OPEN_ACL_UNSAFE, Permission } from '../../protocol/permission.ts';
import type { PresentNodes, PresentStat } from './undo-plan.ts';
import type { AclWrite, UndoStep, UndoUser, UndoWrite } from './undo-steps.ts';
import {
  mapInFlight,
  type UndoFailure,
  type UndoReader,
  type UndoWriter,
  windowsOf,
} from './undo-tree.ts';

export type Undo = {
  readonly steps: readonly UndoStep[];
  /** The znodes as the plan has seen them. */
  readonly present: PresentNodes;
  readonly user: UndoUser;
};

/** A step of an undo has failed. */
export class UndoStoppedError extends Error {
  override readonly name: string = 'UndoStoppedError';
  readonly failure: UndoFailure;
  /** Whether no write has taken effect for certain. */
  readonly isUnchanged: boolean;

  constructor(failure: UndoFailure, isUnchanged: boolean) {
    super(failure.message);
    this.failure = failure;
    this.isUnchanged = isUnchanged;
  }
}

/** No znode has this version, so a write with it fails after its ACL was checked. */
const NO_VERSION = -2;
const NEEDED: Readonly<Record<(UndoWrite | AclWrite)['kind'], number>> = {
  create: Permission.CREATE,
  delete: Permission.DELETE,
  setData: Permission.WRITE,
  setACL: Permission.ADMIN,
};

/**
 * Returns a write that a present ACL forbids; null if there is none. Where the ACL leaves a doubt,
 * the server is asked by a write that cannot succeed.
 */
export async function findForbidden(
  writer: UndoWriter,
  { steps, present, user }: Undo,
): Promise<UndoWrite | AclWrite | null> {
  const passed = new Set<string>();
  const hasOtherAcl = new Set<string>();
  for (const write of steps.flatMap(({ writes }): readonly (UndoWrite | AclWrite)[] => writes)) {
    const isOfChild = write.kind === 'create' || write.kind === 'delete';
    const path = isOfChild ? parentPath(write.path) : write.path;
    const node = present.get(path);
    if (node === undefined || hasOtherAcl.has(path)) continue;
    if (write.kind === 'setACL') hasOtherAcl.add(path);
    if (node !== 'hidden' && user.isGranted(node.acl, NEEDED[write.kind])) continue;
    const key = JSON.stringify([write.kind, node === 'hidden' ? path : node.acl]);
    if (passed.has(key)) continue;
    if (await isForbidden(writer, write)) return write;
    passed.add(key);
  }
  return null;
}

async function isForbidden(writer: UndoWriter, write: UndoWrite | AclWrite): Promise<boolean> {
  const { kind, path } = write;
  const [acl, mode, data] = [OPEN_ACL_UNSAFE, CreateMode.PERSISTENT, null];
  try {
    if (kind === 'setACL') await writer.setAcl({ kind, path, acl, version: NO_VERSION });
    else {
      await writer.multi([
        kind === 'create'
          ? { kind, path, data, acl, mode, ttlMs: 0 }
          : { kind, path, data, version: -1 },
        { kind: 'check', path: ROOT_PATH, version: NO_VERSION },
      ]);
    }
    return false;
  } catch (error) {
    const failure = writer.failureOf(error);
    if (failure === null) throw error;
    return failure.code === ErrorCode.NOAUTH && failure.index === 0;
  }
}

/**
 * Sends the steps one after the other. The server compares versions. It cannot tell a znode from a
 * successor with the same version, so each Stat is read again: all before the first step, and those
 * of a later step before it.
 *
 * Yields the number of finished steps after each.
 *
 * @throws UndoStoppedError
 */
export async function* sendUndo(
  reader: UndoReader,
  writer: UndoWriter,
  { steps, present }: Undo,
): AsyncGenerator<number> {
  const expected = new Map<string, Expected>();
  for (const [path, node] of present) {
    if (node !== 'hidden') expected.set(path, { ...node.stat, isWritten: false });
  }
  for (const { path } of steps.flatMap(({ writes }): readonly { path: string }[] => writes)) {
    const stat = expected.get(path);
    if (stat !== undefined) expected.set(path, { ...stat, isWritten: true });
  }
  let isUnchanged = true;
  try {
    for (const [i, step] of steps.entries()) {
      const path = await findChanged(reader, i === 0 ? steps : [step], expected);
      if (path !== null) {
        const failure = { code: ErrorCode.BADVERSION, path, index: 0, message: 'it has changed' };
        throw new UndoStoppedError(failure, isUnchanged);
      }
      const wasUnchanged: boolean = isUnchanged;
      isUnchanged = false;
      try {
        await sendStep(writer, step, expected);
      } catch (error) {
        const isOne = step.kind === 'multi' || step.writes.length === 1;
        isUnchanged = wasUnchanged && isOne && !isUncertain(writer.failureOf(error));
        throw error;
      }
      yield i + 1;
    }
  } catch (error) {
    const failure = writer.failureOf(error);
    throw failure === null ? error : new UndoStoppedError(failure, isUnchanged);
  }
}

/** The data of a parent that is not written may change. */
type Expected = Pick<PresentStat, 'czxid' | 'mzxid' | 'aversion'> & { readonly isWritten: boolean };

/** Returns a znode of the steps that is not as expected; null if there is none. */
async function findChanged(
  reader: UndoReader,
  steps: readonly UndoStep[],
  expected: ReadonlyMap<string, Expected>,
): Promise<string | null> {
  const paths = new Set<string>();
  for (const { writes } of steps) {
    for (const { kind, path } of writes) paths.add(kind === 'create' ? parentPath(path) : path);
  }
  await reader.sync();
  for (const some of windowsOf([...paths].filter((path) => expected.has(path)))) {
    for (const [i, now] of (await reader.stats(some)).entries()) {
      const then = expected.get(some[i]!)!;
      const isSame =
        now !== null &&
        equalInt64(now.czxid, then.czxid) &&
        now.aversion === then.aversion &&
        (!then.isWritten || equalInt64(now.mzxid, then.mzxid));
      if (!isSame) return some[i]!;
    }
  }
  return null;
}

/** Sends a step, and notes in `expected` what it has changed. */
async function sendStep(
  writer: UndoWriter,
  { kind, writes }: UndoStep,
  expected: Map<string, Expected>,
): Promise<void> {
  if (kind === 'multi') {
    for (const [i, stat] of (await writer.multi(writes)).entries()) {
      if (stat === null) expected.delete(writes[i]!.path);
      else expected.set(writes[i]!.path, { ...stat, isWritten: true });
    }
    return;
  }
  for (const some of windowsOf(writes)) {
    await mapInFlight(some, async (write) => {
      const { aversion } = await writer.setAcl(write);
      const known = expected.get(write.path);
      if (known !== undefined) expected.set(write.path, { ...known, aversion });
    });
  }
}

function isUncertain(failure: UndoFailure | null): boolean {
  return failure?.code === ErrorCode.CONNECTIONLOSS || failure?.code === ErrorCode.REQUESTTIMEOUT;
}
