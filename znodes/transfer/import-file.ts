import { CreateMode } from '../../protocol/create-mode.ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import { isSystemPath, parentPath } from '../../protocol/path.ts';
import { OPEN_ACL_UNSAFE, Permission } from '../../protocol/permission.ts';
import { ApiError } from '../api/api-error.ts';
import type { ApiImported } from '../api/tree-types.ts';
import { isMaskedAcl } from '../tree/acls.ts';
import { Pace } from '../tree/pace.ts';
import type { TreeEntry, WriteOp, WriteSession } from '../tree/tree-port.ts';
import { readAll, type TreeRequest, unreadError } from '../tree/tree-walk.ts';
import { missingParents } from '../write/apply-edits.ts';
import { JsonFields } from '../write/edits.ts';
import { interimAcl, OWN_IDENTITIES, permitsAll } from '../write/interim-acl.ts';
import { opBytes, SHORT_MULTI_BYTES, toMultis } from '../write/multis.ts';
import { afterPart, refusalError } from '../write/write-refusal.ts';
import { ExportError, readLines } from './export-lines.ts';
import { movedPath, readExport, type SourceNode } from './export-reader.ts';

type Create = Extract<WriteOp, { kind: 'create' }>;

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
  const nodes = all
    .map((node) => ({ ...node, path: movedPath(node.path, { from, to }) }))
    .filter(({ path, isEphemeral }) => !isEphemeral && !isSystemPath(path));
  await tree.sync();
  const ops: WriteOp[] = [];
  for (const path of nodes.length === 0 ? [] : await missingParents(request, to)) {
    ops.push({
      kind: 'create',
      path,
      data: null,
      acl: OPEN_ACL_UNSAFE,
      mode: CreateMode.PERSISTENT,
    });
  }
  const entries = await readAll(
    request,
    nodes.map(({ path }) => path),
    'stat',
  );
  let existing = 0;
  const pace = new Pace(request.clock, signal);
  for (const [at, node] of nodes.entries()) {
    await pace.step();
    const { path } = node;
    const data = node.data === null ? null : Buffer.from(node.data);
    if (entries[at] === 'missing') {
      const acl = hasAcls ? node.acl : OPEN_ACL_UNSAFE;
      if (isMaskedAcl(acl)) throw maskedError(path);
      ops.push({ kind: 'create', path, data, acl, mode: CreateMode.PERSISTENT });
      continue;
    }
    existing += 1;
    if (rule === 'refuse' && !isDryRun) {
      throw await refusalError(tree, { kind: 'create', path }, ErrorCode.NODEEXISTS);
    }
    if (rule !== 'overwrite') continue;
    const version = await versionIfOther(request, path, data, entries[at]!);
    if (version !== null) ops.push({ kind: 'setData', path, data, version });
  }
  const long = ops.find((op) => 'data' in op && (op.data?.length ?? 0) > tree.maxRequestBytes);
  if (long !== undefined) {
    const problem = `cannot write ${long.path}: its data exceeds jute.maxbuffer`;
    throw new ApiError('TOO_LARGE', problem, 'raise that limit, or remove the line from the file');
  }
  signal.throwIfAborted();
  if (!isDryRun && ops.length > 0) await tree.write((session) => send(request, session, ops));
  const overwritten = ops.filter(({ kind }) => kind === 'setData').length;
  const ephemeral = all.filter(({ isEphemeral }) => isEphemeral).length;
  return {
    source: from,
    path: to,
    created: ops.length - overwritten,
    existing,
    overwritten,
    ephemeral,
  };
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

/** Returns the version of a znode, or null if it has this data already. */
async function versionIfOther(
  { tree }: TreeRequest,
  path: string,
  data: Buffer | null,
  entry: TreeEntry | 'missing' | 'denied',
): Promise<number | null> {
  const isSameLength = typeof entry !== 'string' && entry.stat.dataLength === (data?.length ?? 0);
  const present = isSameLength ? (await tree.read([path], 'data'))[0]! : entry;
  if (typeof present === 'string') throw unreadError(path, present);
  const isSame =
    data === null || present.data === null ? data === present.data : data.equals(present.data);
  return isSameLength && isSame ? null : present.stat.version;
}

/**
 * Sends one multi if that is possible. Otherwise a parent whose ACL may forbid creating its
 * children has an interim ACL until they exist.
 */
async function send(
  { tree }: TreeRequest,
  session: WriteSession,
  ops: readonly WriteOp[],
): Promise<void> {
  const parents = new Set(ops.map(({ kind, path }) => kind === 'create' && parentPath(path)));
  const closed = new Map<string, Create>();
  for (const op of ops) {
    const isClosed = op.kind === 'create' && !permitsAll(op.acl, Permission.CREATE);
    if (isClosed && parents.has(op.path)) closed.set(op.path, op);
  }
  if (ops.reduce((bytes, op) => bytes + opBytes(op), 0) <= tree.maxRequestBytes) {
    const outcome = await session.multi(ops);
    if (outcome.kind === 'done') return;
    const op = ops[outcome.index] ?? ops[0]!;
    if (outcome.code !== ErrorCode.NOAUTH || !closed.has(parentPath(op.path))) {
      throw await refusalError(tree, op, outcome.code);
    }
  }
  const interim = ops.map((op) =>
    op.kind === 'create' && closed.has(op.path)
      ? { ...op, acl: interimAcl(op.acl, OWN_IDENTITIES) }
      : op,
  );
  let applied = 0;
  let failure: unknown = null;
  try {
    for (const multi of toMultis(interim, Math.min(tree.maxRequestBytes, SHORT_MULTI_BYTES))) {
      const outcome = await session.multi(multi);
      if (outcome.kind === 'done') applied += multi.length;
      else throw await refusalError(tree, multi[outcome.index] ?? multi[0]!, outcome.code);
    }
  } catch (error) {
    failure = error;
  }
  // Also after a failure, no znode keeps more rights than the file gives.
  for (const { path } of ops.slice(0, applied).reverse()) {
    const acl = closed.get(path)?.acl;
    if (acl === undefined) continue;
    try {
      const outcome = await session.setAcl(path, acl, 0);
      if (outcome.kind === 'refused')
        failure ??= await refusalError(tree, { kind: 'setAcl', path }, outcome.code);
    } catch (error) {
      failure ??= error;
      break;
    }
  }
  if (failure !== null) throw afterPart(failure, applied);
}

function maskedError(path: string): ApiError {
  const problem = `cannot create ${path}: its ACL has a masked hash, which no password matches`;
  const remedy = 'export it as a user with the permission ADMIN, or import it without ACLs';
  return new ApiError('BAD_REQUEST', problem, remedy, { path });
}
