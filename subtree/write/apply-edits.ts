import { TextMap } from '../../lib/text-map.ts';
import { CreateMode, isSequential } from '../../protocol/create-mode.ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import { equalInt64 } from '../../protocol/int64.ts';
import { parentPath } from '../../protocol/path.ts';
import { ApiError } from '../api/api-error.ts';
import { toApiStat, toHex } from '../api/api-json.ts';
import type { ApiChanged } from '../api/tree-types.ts';
import { Pace } from '../tree/pace.ts';
import { missingParents } from '../tree/present-nodes.ts';
import type { WriteOp, WriteOutcome, WriteSession } from '../tree/tree-port.ts';
import {
  readAll,
  type TreeRequest,
  unreadError,
  walkTree,
  withoutAbort,
} from '../tree/tree-walk.ts';
import type { Edit } from './edits.ts';
import { inheritedAcl } from './inherited-acl.ts';
import { divided, opBytes, SHORT_MULTI_BYTES } from './multis.ts';
import { setSubtreeAcl } from './subtree-acl.ts';
import { afterPart, refusalError } from './write-refusal.ts';

/** An operation, and the position of its edit. Only one operation of an edit `isOwn`. */
type Step = WriteOp & { readonly index: number; readonly isOwn: boolean };

/** Znodes, and characters of their paths, that the deletes of a request can have. */
const MAX_DELETED = 200_000;
const MAX_DELETED_CHARACTERS = 32 << 20;
/** Number of plans, if other clients change a subtree or create a parent in between. */
const MAX_PLANS = 5;

/**
 * Executes `POST changes`. The edits are one transaction. Only deletes that exceed the limit of a
 * request are divided, children first, and so is the ACL of a subtree.
 *
 * The server checks a version within the transaction. ZooKeeper has no such check for a `czxid`, so
 * it is compared just before: a znode that is deleted and created again within that round trip, and
 * has the same version, is taken for the old one.
 *
 * @throws ApiError with `ApiChangeDetails`
 */
export async function applyEdits(
  request: TreeRequest,
  edits: readonly Edit[],
): Promise<ApiChanged> {
  if (edits[0]?.kind === 'setAcl' && edits[0].isRecursive) {
    const limits = { count: MAX_DELETED, characters: MAX_DELETED_CHARACTERS };
    return setSubtreeAcl(request, { ...edits[0], limits });
  }
  const run = new EditRun(request, edits);
  await request.tree.sync();
  const multis = await run.plan();
  request.signal.throwIfAborted();
  return request.tree.write((session) => run.send(session, multis));
}

class EditRun {
  #request: TreeRequest;
  readonly #edits: readonly Edit[];
  readonly #results: { path: string; stat: ApiChanged['results'][number]['stat']; count: number }[];
  readonly #zxids: string[] = [];
  /** The edits whose own operation is committed. */
  readonly #done = new Set<number>();

  constructor(request: TreeRequest, edits: readonly Edit[]) {
    this.#request = request;
    this.#edits = edits;
    this.#results = edits.map(({ path }) => ({ path, stat: null, count: 0 }));
  }

  /** Returns the multis for what remains to be done. */
  async plan(): Promise<Step[][]> {
    const steps: Step[] = [];
    /** Whether a znode exists after the steps so far. */
    const exists = new TextMap<boolean>();
    /** The ACLs of the znodes that the steps create, and of the parents that were read. */
    const acls = new TextMap<readonly ACL[]>();
    const { tree } = this.#request;
    let [bytes, characters] = [0, 0];
    const add = (step: Step): void => {
      steps.push(step);
      exists.set(step.path, step.kind !== 'delete');
      // The path of a sequential znode is only a prefix, and can name another znode.
      if (step.kind === 'create' && !isSequential(step.mode)) acls.set(step.path, step.acl);
      bytes += opBytes(step);
      characters += step.path.length;
      if (steps.length > MAX_DELETED || characters > MAX_DELETED_CHARACTERS) throw tooMany();
    };
    const pace = new Pace(this.#request.clock, this.#request.signal);
    for (const [index, edit] of this.#edits.entries()) {
      if (edit.kind === 'setAcl' || this.#done.has(index)) continue;
      await pace.step();
      const { path } = edit;
      if (edit.kind === 'create') {
        const parents = edit.createsParents ? await missingParents(tree, path, exists) : [];
        const top = parents[0] ?? path;
        const parentAcl = acls.get(parentPath(top));
        const acl = edit.acl ?? (await inheritedAcl(tree, top, { parentAcl, index }));
        if (edit.acl === null) acls.set(parentPath(top), acl);
        const parent = { ...edit, acl, data: Buffer.alloc(0), mode: CreateMode.PERSISTENT };
        for (const it of parents) add({ ...parent, path: it, index, isOwn: false });
        add({ ...edit, acl, withStat: true, index, isOwn: true });
        continue;
      }
      if (edit.kind === 'delete' && edit.isRecursive) {
        for (const it of await this.#descendants(edit, index)) {
          if (exists.get(it) !== false)
            add({ kind: 'delete', path: it, version: -1, index, isOwn: false });
        }
      }
      add({ ...edit, index, isOwn: true });
    }
    const { maxRequestBytes } = tree;
    // The port knows the exact size of a single operation.
    if (steps.length <= 1 || bytes <= maxRequestBytes) return [steps];
    if (steps.every(({ kind }) => kind === 'delete')) {
      return divided(steps, opBytes, Math.min(maxRequestBytes, SHORT_MULTI_BYTES));
    }
    const problem = `the changes exceed the ${maxRequestBytes} bytes of jute.maxbuffer`;
    throw new ApiError('TOO_LARGE', problem, 'send them in parts');
  }

  async send(session: WriteSession, planned: Step[][]): Promise<ApiChanged> {
    // A delete in several parts is completed, even if the caller goes away.
    this.#request = withoutAbort(this.#request);
    try {
      for (let [count, multis] = [1, planned]; ; count++) {
        await this.#checkSeen({ withVersions: multis.length > 1 });
        if (await this.#sendPlan(session, multis, { isLast: count === MAX_PLANS })) break;
        multis = await this.plan();
      }
    } catch (error) {
      throw afterPart(
        error,
        this.#results.reduce((sum, { count }) => sum + count, 0),
      );
    }
    const zxids = this.#zxids;
    return {
      results: this.#results,
      transactions: zxids.length,
      session: toHex(session.id),
      firstZxid: zxids[0]!,
      lastZxid: zxids.at(-1)!,
    };
  }

  /** Returns false if the plan is out of date. */
  async #sendPlan(
    session: WriteSession,
    multis: Step[][],
    { isLast }: { isLast: boolean },
  ): Promise<boolean> {
    const { tree } = this.#request;
    const first = this.#edits[0]!;
    if (first.kind === 'setAcl') {
      const outcome = await session.setAcl(first.path, first.acl, first.version);
      if (outcome.kind === 'refused') throw await refusalError(tree, first, outcome.code, 0);
      this.#record([{ index: 0, isOwn: true }], outcome);
      return true;
    }
    for (const steps of multis) {
      const outcome = await session.multi(steps);
      if (outcome.kind === 'done') {
        this.#record(steps, outcome);
        continue;
      }
      const { code } = outcome;
      const step = steps[outcome.index] ?? steps[0]!;
      const edit = this.#edits[step.index]!;
      if (code === ErrorCode.NOTEMPTY && edit.kind === 'delete' && edit.isRecursive) {
        const [entry] = await tree.read([step.path], 'stat');
        if (entry === 'denied') throw unreadError(step.path, entry);
        if (!isLast) return false;
      }
      const isOutdated =
        code === ErrorCode.NONODE ? step.kind === 'delete' : code === ErrorCode.NODEEXISTS;
      if (isOutdated && !step.isOwn && !isLast) return false;
      throw await refusalError(tree, step, code, step.index);
    }
    return true;
  }

  #record(
    steps: readonly Pick<Step, 'index' | 'isOwn'>[],
    { zxid, results }: Extract<WriteOutcome, { kind: 'done' }>,
  ): void {
    this.#zxids.push(toHex(zxid));
    for (const [at, { index, isOwn }] of steps.entries()) {
      const result = this.#results[index]!;
      result.count += 1;
      if (!isOwn) continue;
      const { path, stat } = results[at]!;
      result.path = path;
      result.stat = stat === null ? null : toApiStat(stat);
      this.#done.add(index);
    }
  }

  /** @param withVersions for several multis, the last of which would find a conflict too late */
  async #checkSeen({ withVersions }: { readonly withVersions: boolean }): Promise<void> {
    const { tree } = this.#request;
    const checked = this.#edits.flatMap((edit, index) =>
      edit.kind === 'create' || this.#done.has(index) || (edit.czxid === null && !withVersions)
        ? []
        : [{ ...edit, index }],
    );
    const entries = await readAll(
      this.#request,
      checked.map(({ path }) => path),
      'stat',
    );
    for (const [at, edit] of checked.entries()) {
      const entry = entries[at]!;
      const { path, czxid, version, index } = edit;
      if (entry === 'missing') throw await refusalError(tree, edit, ErrorCode.NONODE, index);
      if (entry === 'denied') {
        if (czxid === null) continue;
        throw unreadError(path, entry);
      }
      const isSuccessor = czxid !== null && !equalInt64(czxid, entry.stat.czxid);
      if (isSuccessor || (withVersions && version !== -1 && version !== entry.stat.version)) {
        throw await refusalError(tree, edit, ErrorCode.BADVERSION, index);
      }
    }
  }

  /**
   * Returns the paths below a znode, children first. They include znodes that may not be read,
   * since the ACL of the parent decides about deleting.
   */
  async #descendants(edit: Extract<Edit, { kind: 'delete' }>, index: number): Promise<string[]> {
    const { tree } = this.#request;
    const { path, maxCount } = edit;
    if (typeof (await tree.read([path], 'stat'))[0] === 'string') return [];
    const paths: string[] = [];
    let characters = 0;
    for await (const batch of walkTree(this.#request, { path, parts: 'stat' })) {
      for (const walked of batch) {
        paths.push(walked.path);
        characters += walked.path.length;
      }
      if (paths.length > MAX_DELETED || characters > MAX_DELETED_CHARACTERS) throw tooMany();
      if (paths.length + this.#results[index]!.count <= maxCount) continue;
      const { code, remedy, details } = (
        await refusalError(tree, edit, ErrorCode.BADVERSION, index)
      ).problem;
      const problem = `cannot delete ${path}: the subtree has more znodes than the ${maxCount} that were confirmed`;
      throw new ApiError(code, problem, remedy, details);
    }
    return paths.slice(1).reverse();
  }
}

function tooMany(): ApiError {
  const problem = `the request changes too many znodes; the limit is ${MAX_DELETED}`;
  return new ApiError('TOO_LARGE', problem, 'use okapi rm -r, or delete the subtree in parts');
}
