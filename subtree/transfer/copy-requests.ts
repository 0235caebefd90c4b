/** `POST import` and `POST copy`: the JSON around the `TreeCopy` that the commands run, too. */

import { isBelow } from '../../lib/text/znode-path.ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import { isSystemPath, parentPath } from '../../protocol/path.ts';
import { ApiError } from '../api/api-error.ts';
import type { ApiCopied, ApiImported } from '../api/tree-types.ts';
import type { Finding } from '../tree/findings.ts';
import { isPresent } from '../tree/present-nodes.ts';
import { type TreeRequest, unreadError, withoutAbort } from '../tree/tree-walk.ts';
import { JsonFields } from '../write/edits.ts';
import { BEHIND_REASONS, countersError } from '../write/raising.ts';
import { afterPart, RefusedWrite, refusalError } from '../write/write-refusal.ts';
import { CopySource } from './copy-source.ts';
import type { CopyJob, CopyObstacle, CopyStep } from './copy-steps.ts';
import { deniedText } from './export-check.ts';
import type { SourceNode } from './export-reader.ts';
import { ImportFile } from './import-file.ts';
import { Originals } from './originals.ts';
import type { CopyOptions, CopyResult } from './tree-copy.ts';
import { aboutFirst, OTHER_KIND, TreeCopy } from './tree-copy.ts';

const RULES = { chroot: '', isMove: false, keepsKinds: true } as const;

/** Limit of `POST copy`, which holds a slot for writes, and for a move the paths in memory. */
const MAX_COPIED = { znodes: 100_000, bytes: 64 << 20 } as const;

/**
 * @param received the file, if it was taken out of the body
 * @throws ApiError with `ApiChangeDetails`
 */
export async function importFile(
  request: TreeRequest,
  body: unknown,
  received?: ImportFile,
): Promise<ApiImported> {
  const fields = new JsonFields(body, '', [
    'file',
    'path',
    'existing',
    'acls',
    'acl',
    'counters',
    'dryRun',
  ]);
  const rule = fields.choice('existing', ['refuse', 'keep', 'overwrite']);
  const [hasAcls, isDryRun] = [fields.flag('acls', true), fields.flag('dryRun', false)];
  if (fields.has('acl') && fields.has('acls')) throw fields.invalid('acls', 'omit it, or acl');
  const inBody = fields.data('file') ?? Buffer.alloc(0);
  const file = received ?? new ImportFile().add(inBody);
  const { path: from, read, notes, deniedCount } = await file.check(request);
  const to = fields.has('path') ? fields.path('path') : from;
  const job: CopyJob = {
    ...{ ...RULES, read, from, to },
    existing: rule === 'keep' || (rule === 'refuse' && isDryRun) ? 'skip' : rule,
    acl: fields.has('acl') ? fields.acl('acl') : hasAcls ? 'source' : 'parent',
  };
  const result = await execute(request, job, { fields, mayExist: true });
  const { created, overwritten, raised, unchanged } = result.counts;
  const skipped = (why: CopyObstacle): number => result.skipped.of(why).count;
  return {
    ...{ source: from, path: to, created, overwritten, raised },
    existing: overwritten + raised + unchanged + skipped('kept') + skipped('unreadable'),
    ephemeral: skipped('ephemeral'),
    notes: [
      ...(deniedCount > 0 ? [`the file ${deniedText(deniedCount)}`] : []),
      ...notes,
      ...notesOf(result),
    ],
    ...(result.warnings.length > 0 && { warnings: result.warnings }),
  };
}

/** @throws ApiError with `ApiChangeDetails` */
export async function copySubtree(request: TreeRequest, body: unknown): Promise<ApiCopied> {
  const known = ['from', 'to', 'move', 'recursive', 'parents', 'acl', 'counters', 'dryRun'];
  const fields = new JsonFields(body, '', known);
  const [from, to] = [fields.path('from'), fields.path('to')];
  const [isMove, isRecursive] = [fields.flag('move', false), fields.flag('recursive', true)];
  const failure = `cannot ${isMove ? 'move' : 'copy'} ${from}`;
  if (isMove && !isRecursive)
    throw fields.invalid('recursive', 'a move always includes the descendants');
  if (isMove && isSystemPath(from))
    throw new ApiError('BAD_REQUEST', `${failure}: it belongs to the server`);
  if (isRecursive && isBelow(to, from)) {
    throw new ApiError('BAD_REQUEST', `${failure} into itself`, 'name a destination outside of it');
  }
  await request.tree.sync();
  if (!fields.flag('parents', false) && !(await isPresent(request.tree, parentPath(to)))) {
    throw await refusalError(request.tree, { kind: 'create', path: to }, ErrorCode.NONODE);
  }
  const source = new CopySource(withoutAbort(request), from, { isRecursive, chroot: '' });
  const originals = isMove ? new Originals(source, null) : undefined;
  async function* read(): AsyncGenerator<SourceNode> {
    let [count, bytes] = [0, 0];
    for await (const node of (originals ?? source).read()) {
      bytes += node.path.length + (node.data?.length ?? 0);
      if (++count > MAX_COPIED.znodes || bytes > MAX_COPIED.bytes) {
        const problem = `${failure} in the console: it has more than ${MAX_COPIED.znodes} znodes or ${MAX_COPIED.bytes >> 20} MiB`;
        throw new ApiError('TOO_LARGE', problem, `use okapi ${isMove ? 'mv' : 'cp -r'}`);
      }
      yield node;
    }
  }
  const job: CopyJob = {
    ...{ ...RULES, read, from, to, isMove, existing: 'skip' },
    acl: fields.has('acl') ? fields.acl('acl') : 'source',
    lastZxid: () => request.tree.lastZxid(),
  };
  const result = await execute(request, job, { fields, mayExist: false, originals }).finally(() =>
    source.close(),
  );
  const notes = [...(await source.notes(String, { isMove })), ...notesOf(result)];
  return {
    from,
    to,
    created: result.counts.created,
    ephemeral: result.skipped.of('ephemeral').count,
    notes,
    ...(result.warnings.length > 0 && { warnings: result.warnings }),
  };
}

async function execute(
  request: TreeRequest,
  job: CopyJob,
  { fields, mayExist, originals }: CopyOptions & { fields: JsonFields; mayExist: boolean },
): Promise<CopyResult & Pick<TreeCopy, 'warnings'>> {
  const { tree, signal } = request;
  const [needsCounters, isDryRun] = [fields.flag('counters', true), fields.flag('dryRun', false)];
  if (isSystemPath(job.to)) throw obstacleError(job.to, 'reserved');
  const onStep = async ({ outcome, path, why }: CopyStep): Promise<void> => {
    const isInTheWay = why === 'differs' || why === 'occupied';
    if (outcome === 'refused' && !isInTheWay) throw obstacleError(path, why!);
    const isLeftOut = why === 'ephemeral' || why === 'reserved' || why === 'keeper';
    if ((mayExist && !isInTheWay) || isLeftOut || outcome === 'created') return;
    throw await refusalError(tree, { kind: 'create', path }, ErrorCode.NODEEXISTS);
  };
  // What has begun to write is completed, even if the caller goes away.
  const copy = new TreeCopy(withoutAbort(request), job, { originals });
  let hasChanges = false;
  const planned = await copy.check((step) => {
    signal.throwIfAborted();
    hasChanges ||= step.change !== undefined;
    return onStep(step);
  });
  for (const { reason, named } of planned.refused.all) throw obstacleError(named[0]!, reason);
  if (needsCounters && planned.behind.count > 0) throw countersError(planned.behind);
  if (isDryRun || !hasChanges) return { ...planned, warnings: copy.warnings };
  return tree.write(async (session) => {
    try {
      const result = await copy.write(session, onStep);
      if (needsCounters && result.behind.count > 0) throw countersError(result.behind);
      if (!copy.deletesOriginals) await originals?.delete(session, {});
      return { ...result, warnings: copy.warnings };
    } catch (error) {
      // Also after a failure, no znode keeps more rights than its original gives.
      await copy.abandon();
      const isRefusal = error instanceof RefusedWrite;
      const count = copy.writtenCount + (originals?.deletedCount ?? 0);
      throw afterPart(isRefusal ? await refusalError(tree, error.op, error.code) : error, count);
    }
  });
}

function notesOf({ behind, otherKind, skipped }: CopyResult): string[] {
  const about = (found: Finding<unknown>, text: string): string[] =>
    found.count === 0 ? [] : [aboutFirst(found, text)];
  return [
    ...behind.all.flatMap((it) => about(it, BEHIND_REASONS[it.reason])),
    ...about(otherKind, OTHER_KIND),
    ...about(skipped.of('unreadable'), 'you cannot read it, so it keeps its value and counters'),
    ...about(skipped.of('keeper'), 'it belongs to ClickHouse Keeper, and is left out'),
    ...about(skipped.of('ownKeeper'), 'this server has a /keeper of its own, so it is left out'),
  ];
}

function obstacleError(path: string, why: CopyObstacle): ApiError {
  if (why === 'unreadable') return unreadError(path, 'denied');
  if (why === 'reserved' || why === 'ownKeeper')
    return new ApiError(
      'BAD_REQUEST',
      `cannot write ${path}: it belongs to the server`,
      'name another path',
    );
  if (why === 'ephemeral') {
    return new ApiError(
      'REFUSED',
      `cannot move ${path}: it is ephemeral, and belongs to its session`,
      'stop its client, or copy the subtree',
      { path },
    );
  }
  if (why === 'noTtl') {
    return new ApiError(
      'REFUSED',
      `cannot create ${path}: it has a TTL, which this server lacks`,
      'set extendedTypesEnabled=true, or use okapi import --persistent',
      { path },
    );
  }
  if (why === 'tooLong') {
    const problem = `cannot write ${path}: its data exceeds jute.maxbuffer`;
    throw new ApiError('TOO_LARGE', problem, 'raise that limit, or remove the line from the file');
  }
  const problem = `cannot create ${path}: its ACL has a masked hash, which no password matches`;
  const remedy = 'read it as a user with the ADMIN permission, or give it a new ACL';
  return new ApiError('BAD_REQUEST', problem, remedy, { path });
}
