import { ErrorCode } from '../../protocol/error-code.ts';
import { isSystemPath } from '../../protocol/path.ts';
import { OPEN_ACL_UNSAFE } from '../../protocol/permission.ts';
import { ApiError } from '../api/api-error.ts';
import type { ApiImported } from '../api/tree-types.ts';
import { Pace } from '../tree/pace.ts';
import type { TreePort, WriteSession } from '../tree/tree-port.ts';
import { type TreeRequest, unreadError } from '../tree/tree-walk.ts';
import { JsonFields } from '../write/edits.ts';
import type { NodeChange } from '../write/node-change.ts';
import { NodeWriter } from '../write/node-writer.ts';
import { afterPart, RefusedWrite, refusalError } from '../write/write-refusal.ts';
import type { CopyJob, CopyObstacle } from './copy-steps.ts';
import { copySteps } from './copy-steps.ts';
import { ExportError, readLines } from './export-lines.ts';
import { readExport, type SourceNode } from './export-reader.ts';

/** Bytes of the file that are parsed in a step. */
const CHUNK_BYTES = 32 << 10;

/**
 * Executes `POST import`. It checks the whole file and compares it with the tree before it writes.
 * The ACLs of existing znodes stay as they are.
 *
 * @throws ApiError with `ApiChangeDetails`
 */
export async function importFile(request: TreeRequest, body: unknown): Promise<ApiImported> {
  const { tree, signal } = request;
  const fields = new JsonFields(body, 'the body', ['file', 'path', 'existing', 'acls', 'dryRun']);
  const rule = fields.choice('existing', ['refuse', 'keep', 'overwrite']);
  const [hasAcls, isDryRun] = [fields.flag('acls', true), fields.flag('dryRun', false)];
  const all = await readNodes(request, fields.data('file') ?? Buffer.alloc(0));
  const from = all[0]?.path ?? '/';
  const to = fields.has('path') ? fields.path('path') : from;
  if (isSystemPath(to)) {
    throw new ApiError(
      'BAD_REQUEST',
      `cannot write ${to}: it belongs to the server`,
      'name another path',
    );
  }
  const job: CopyJob = {
    ...{ read: () => all, from, to, chroot: '', isMove: false, isDataOnly: true },
    existing: rule === 'overwrite' ? rule : 'skip',
    acl: hasAcls ? null : OPEN_ACL_UNSAFE,
  };
  const counts = { created: 0, existing: 0, overwritten: 0, ephemeral: 0 };
  const changes: NodeChange[] = [];
  await tree.sync();
  for await (const steps of copySteps(request, job)) {
    for (const { outcome, path, why, change } of steps) {
      if (outcome === 'refused') throw obstacleError(path, why!);
      if (change !== undefined) changes.push(change);
      if (outcome === 'created' || outcome === 'overwritten') counts[outcome] += 1;
      if (why === 'ephemeral') counts.ephemeral += 1;
      if (outcome === 'created' || why === 'ephemeral' || why === 'reserved') continue;
      counts.existing += 1;
      if (rule === 'refuse' && !isDryRun) {
        throw await refusalError(tree, { kind: 'create', path }, ErrorCode.NODEEXISTS);
      }
    }
  }
  signal.throwIfAborted();
  if (!isDryRun && changes.length > 0) await tree.write((session) => send(tree, session, changes));
  return { source: from, path: to, ...counts };
}

async function readNodes({ clock, signal }: TreeRequest, file: Buffer): Promise<SourceNode[]> {
  const pace = new Pace(clock, signal);
  async function* chunks(): AsyncGenerator<Uint8Array> {
    for (let at = 0; at < file.length; at += CHUNK_BYTES) {
      await pace.step();
      yield file.subarray(at, at + CHUNK_BYTES);
    }
  }
  const nodes: SourceNode[] = [];
  try {
    for await (const node of readExport(readLines(chunks(), 'file'), 'file')) nodes.push(node);
  } catch (error) {
    if (!(error instanceof ExportError)) throw error;
    const [, why = error.message, remedy = null] = /^(.*?); (.*)$/s.exec(error.message) ?? [];
    throw new ApiError('BAD_REQUEST', `cannot import ${why}`, remedy);
  }
  return nodes;
}

async function send(tree: TreePort, session: WriteSession, changes: NodeChange[]): Promise<void> {
  const writer = new NodeWriter(tree, session);
  try {
    for (const change of changes) await writer.add(change);
    await writer.end();
  } catch (error) {
    // Also after a failure, no znode keeps more rights than the file gives.
    await writer.abandon();
    const isRefusal = error instanceof RefusedWrite;
    throw afterPart(
      isRefusal ? await refusalError(tree, error.op, error.code) : error,
      writer.tally.znodes,
    );
  }
}

function obstacleError(path: string, why: CopyObstacle): ApiError {
  if (why === 'unreadable') return unreadError(path, 'denied');
  if (why === 'tooLong') {
    const problem = `cannot write ${path}: its data exceeds jute.maxbuffer`;
    throw new ApiError('TOO_LARGE', problem, 'raise that limit, or remove the line from the file');
  }
  const problem = `cannot create ${path}: its ACL has a masked hash, which no password matches`;
  const remedy = 'export it as a user with the permission ADMIN, or import it without ACLs';
  return new ApiError('BAD_REQUEST', problem, remedy, { path });
}
