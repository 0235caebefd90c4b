import assert from 'node:assert/strict';
import { escapeUnprintable } from '../../lib/client-text.ts';
import { STOP_APPLICATION } from '../../lib/text/partial-tree.ts';
import { isBelow } from '../../lib/text/znode-path.ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import { compareInt64 } from '../../protocol/int64.ts';
import { parentPath, ROOT_PATH } from '../../protocol/path.ts';
import { OPEN_ACL_UNSAFE } from '../../protocol/permission.ts';
import { type Zxid, zxidToString } from '../../protocol/zxid.ts';
import { ApiError } from '../api/api-error.ts';
import { type Finding, Findings } from '../tree/findings.ts';
import type { TreePort, WriteSession } from '../tree/tree-port.ts';
import type { TreeRequest } from '../tree/tree-walk.ts';
import { refusalOf } from '../write/multis.ts';
import { type NodeCreation, opsOf } from '../write/node-change.ts';
import { NodeWriter, REHEARSAL } from '../write/node-writer.ts';
import type { BehindReason } from '../write/raising.ts';
import type { AclRemark } from './copy-acls.ts';
import { type CopyJob, type CopyObstacle, type CopyStep, copySteps } from './copy-steps.ts';
import type { Originals } from './originals.ts';

export type CopyOptions = {
  /** Limit of a multi. */
  readonly maxBytes?: number | undefined;
  /** The source of a move within this tree, which is deleted in the same multi if all fits. */
  readonly originals?: Originals | undefined;
};

/** Numbers of znodes. `raised` were equal, except for lower counters. */
export type CopyCounts = Record<Exclude<CopyStep['outcome'], 'refused'>, number>;

export type CopyResult = {
  readonly counts: CopyCounts;
  readonly skipped: Findings<CopyObstacle>;
  readonly refused: Findings<CopyObstacle>;
  /** Znodes that existed, and stay of another kind than their originals. */
  readonly otherKind: Finding<'otherKind'>;
  /** Znodes whose counters stay lower than those of their originals. */
  readonly behind: Findings<BehindReason>;
};

/** Is awaited for each znode. It throws to end the pass. */
export type OnCopyStep = (step: CopyStep) => Promise<void> | void;

const DANGER =
  'A resource that checks tokens then rejects every new lock holder. If the application uses them, see "Fencing tokens" in docs/znodes.md before you start it.';

/** The warning for an import. An export has no zxids, so that equal subtrees give equal files. */
export const UNKNOWN_TOKENS: string = `The file does not record the zxids of its source. If it comes from another ensemble, fencing tokens can fall. ${DANGER}`;

/** The warning before a copy or a move that is not atomic. */
const IN_PARTS = `This takes several transactions. ${STOP_APPLICATION}`;

export const OTHER_KIND: string =
  'it already exists, and keeps a type (persistent, container or TTL) that differs from the source';

const ACL_REMARKS: Readonly<Record<AclRemark, string>> = {
  inherited: 'everybody may read it in the source, and it takes the ACL of its new parent',
  kept: 'it keeps its ACL, because that of the source gives everybody more permissions',
  exposed: 'everybody may read it, as in the source, although its parent is protected',
};

const NAMED_ZNODES = 10;
/** Znodes by which a source can grow between the passes, besides doubling. */
const MAX_GROWTH_COUNT = 10_000;

/** Copies a subtree or an export in two passes and bounded memory. The first writes nothing. */
export class TreeCopy {
  readonly #request: TreeRequest;
  readonly #job: CopyJob;
  readonly #options: CopyOptions;
  #writer: NodeWriter | null = null;
  /** The first znode with a time to live. */
  #withTtl: NodeCreation | null = null;
  /** Number of znodes that `check` has found. */
  totalCount = 0;
  /** Whether `write` also deletes the originals. */
  deletesOriginals = false;
  /** The dangers that `check` has found, of which the user must learn before `write`. */
  readonly warnings: string[] = [];

  constructor(request: TreeRequest, job: CopyJob, options: CopyOptions = {}) {
    this.#request = request;
    this.#job = job;
    this.#options = options;
  }

  /** Number of znodes that `write` has written so far. */
  get writtenCount(): number {
    return this.#writer?.tally.znodes ?? 0;
  }

  /** Makes the first pass, and resolves with what `write` would do. */
  async check(onStep: OnCopyStep): Promise<CopyResult> {
    const { tree } = this.#request;
    const { originals } = this.#options;
    await tree.sync();
    const writer = new NodeWriter(tree, REHEARSAL, this.#options);
    const remarks = new Findings<AclRemark>(1);
    const result = await this.#pass(writer, (step) => {
      const { change } = step;
      if (step.aclRemark !== undefined) remarks.add(step.aclRemark, step.path);
      this.totalCount += 1;
      if (change?.kind === 'create' && change.lifetime?.kind === 'ttl') this.#withTtl ??= change;
      return onStep(step);
    });
    // An overwritten znode can get an interim ACL, or its final ACL only after the multi.
    const mayFit = writer.tally.multis + result.counts.overwritten + result.refused.count === 0;
    if (mayFit) for await (const change of originals?.deletions() ?? []) await writer.add(change);
    await writer.end();
    this.deletesOriginals = originals !== undefined && mayFit && writer.tally.multis === 1;
    const withTtl = this.#withTtl;
    if (withTtl !== null && !(await hasKind(tree, withTtl)))
      result.refused.add('noTtl', withTtl.path);
    for (const it of remarks.all) this.warnings.push(aboutFirst(it, ACL_REMARKS[it.reason]));
    const writeCount = writer.tally.multis + writer.tally.acls;
    // New znodes of one multi appear together, even if their final ACLs follow.
    const partCount = result.counts.overwritten > 0 ? writeCount : writer.tally.multis;
    if (partCount > 1 || (this.#job.isMove && !this.deletesOriginals)) this.warnings.push(IN_PARTS);
    const zxid = this.#job.lastZxid?.();
    if (zxid === undefined && writeCount > 0) this.warnings.push(UNKNOWN_TOKENS);
    const falling = zxid && (await fallingTokens(tree, zxid));
    if (falling) this.warnings.push(falling);
    return result;
  }

  /**
   * Makes the second pass. `onStep` must throw at a refused znode. Rejects as NodeWriter does.
   *
   * @param onWarning is called before the first multi if the planned single one has to be split
   */
  async write(
    session: WriteSession,
    onStep: OnCopyStep,
    onWarning?: (text: string) => void,
  ): Promise<CopyResult> {
    const onSplit = (): void => {
      if (this.warnings.includes(IN_PARTS)) return;
      this.warnings.push(IN_PARTS);
      onWarning?.(IN_PARTS);
    };
    const writer = new NodeWriter(this.#request.tree, session, { ...this.#options, onSplit });
    this.#writer = writer;
    let count = 0;
    const result = await this.#pass(writer, (step) => {
      // A chroot can hide that the destination lies in the source.
      if (++count <= 2 * this.totalCount + MAX_GROWTH_COUNT) return onStep(step);
      throw new ApiError(
        'CONFLICT',
        'the source keeps growing',
        'check that the destination is not in it',
      );
    });
    assert(result.refused.count === 0, 'a copy ends at a refused znode');
    if (this.deletesOriginals) {
      for await (const change of this.#options.originals!.deletions()) await writer.add(change);
    }
    await writer.end();
    return result;
  }

  /** After a failure of `write`, replaces the interim ACLs with which a repetition would go on. */
  async abandon(): Promise<void> {
    await this.#writer?.abandon();
  }

  async #pass(writer: NodeWriter, onStep: OnCopyStep): Promise<CopyResult> {
    const counts = { created: 0, overwritten: 0, raised: 0, unchanged: 0, skipped: 0 };
    const found = {
      skipped: new Findings<CopyObstacle>(NAMED_ZNODES),
      refused: new Findings<CopyObstacle>(NAMED_ZNODES),
    };
    const kinds = new Findings<'otherKind'>(NAMED_ZNODES);
    /** The ancestors with hidden counters. One that gets a child could give its number again. */
    const hidden: string[] = [];
    for await (const steps of copySteps(this.#request, this.#job)) {
      for (const step of steps) {
        const { outcome, path, why, change } = step;
        await onStep(step);
        if (outcome !== 'refused') counts[outcome] += 1;
        if (outcome === 'skipped' || outcome === 'refused') found[outcome].add(why!, path);
        if (step.hasOtherKind === true) kinds.add('otherKind', path);
        if (outcome === 'created' || step.hidesCounters === true) {
          while (hidden.length > 0 && !isBelow(path, hidden.at(-1)!)) hidden.pop();
          if (outcome !== 'created') hidden.push(path);
          else if (hidden.length > 0 && hidden.at(-1) === parentPath(path))
            writer.behind.add('notPermitted', hidden.pop()!);
        }
        if (change !== undefined) await writer.add(change);
      }
    }
    return { counts, ...found, otherKind: kinds.of('otherKind'), behind: writer.behind };
  }
}

/** Returns a sentence about the first znode of a finding that is not empty. */
export function aboutFirst({ count, named }: Finding<unknown>, text: string): string {
  return `${escapeUnprintable(named[0]!)}${count > 1 ? ` (and ${count - 1} more)` : ''}: ${text}`;
}

/** Asks whether the server has this kind of znode, by a multi that cannot succeed. */
async function hasKind(tree: TreePort, { path, lifetime }: NodeCreation): Promise<boolean> {
  const ops = opsOf({ kind: 'create', path, data: null, acl: OPEN_ACL_UNSAFE, lifetime });
  return (await refusalOf(tree, ops)) !== ErrorCode.UNIMPLEMENTED;
}

/**
 * A fencing token is a zxid, and no copy keeps zxids.
 *
 * Resolves with a warning if the destination can give a token that the source has passed. Locks are
 * not looked for: one that nobody holds leaves no znode.
 */
async function fallingTokens(destination: TreePort, source: Zxid): Promise<string | null> {
  const isLower = (): boolean => compareInt64(destination.lastZxid(), source) < 0;
  if (!isLower()) return null;
  // Both can be one ensemble, of which this session has seen less.
  await destination.sync();
  await destination.read([ROOT_PATH], 'stat');
  if (!isLower()) return null;
  const zxids = `${zxidToString(destination.lastZxid())} < ${zxidToString(source)} of epoch ${source.hi}`;
  return `The zxids of the destination are lower than those of the source (${zxids}), so fencing tokens fall. ${DANGER}`;
}
