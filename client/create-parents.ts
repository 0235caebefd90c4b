import { CreateMode, isSequential } from '../protocol/create-mode.ts';
import { ErrorCode } from '../protocol/error-code.ts';
import type { ACL } from '../protocol/generated/data.ts';
import { parentPath, ROOT_PATH, validatePath } from '../protocol/path.ts';
import { Permission } from '../protocol/permission.ts';
import type { Chroot } from './chroot.ts';
import * as operations from './operations.ts';
import type { Request, RequestOptions } from './request.ts';
import { isZkError, ZkError } from './zk-error.ts';

/** How missing parents are created. Existing ones are not changed. */
export type ParentOptions = {
  /** Default: the ACL of the node itself. It must let the client create children. */
  readonly acl?: readonly ACL[] | undefined;
  /** Whether the server deletes them after their last child. Default false. */
  readonly container?: boolean | undefined;
  /** Default null. */
  readonly data?: string | undefined;
};

/** A node whose parents may be missing. */
export type NodeWithParents<T> = {
  readonly path: operations.RequestPath;
  readonly facts: operations.CreateFacts;
  readonly parents: true | ParentOptions;
  /** Encodes the request that creates the node itself. */
  readonly encode: (path: operations.RequestPath, facts: operations.CreateFacts) => Request<T>;
};

/** How often parents may vanish during one create before it fails with NONODE. */
const MAX_RESTARTS = 100;

/**
 * Creates a node and its missing parents, also a missing chroot. It goes up from the node until a
 * create succeeds, and down again: so it needs one request if the parent exists, and no permission
 * on nodes above the nearest existing one. Parents that were created stay if a later request fails.
 *
 * @param call sends a request
 */
export async function createWithParents<T>(
  node: NodeWithParents<T>,
  chroot: Chroot,
  call: <R>(request: Request<R>, options: RequestOptions | undefined) => Promise<R>,
  requestOptions: RequestOptions | undefined,
): Promise<T> {
  const { path, facts } = node;
  const options = node.parents === true ? {} : node.parents;
  const acl = options.acl ?? facts.acl;
  const data = options.data === undefined ? null : Buffer.from(options.data);
  checkNode(node, acl);
  /** Parents that are known to be missing, the nearest first. */
  const missing: string[] = [];
  let restartCount = 0;
  let isDescending = false;
  for (;;) {
    const parent = missing.at(-1);
    try {
      if (parent === undefined) return await call(node.encode(path, facts), requestOptions);
      const isContainer = options.container === true && parent.length > chroot.prefix.length;
      const mode = isContainer ? CreateMode.CONTAINER : CreateMode.PERSISTENT;
      const to = { client: chroot.toClient(parent), server: parent };
      await call(operations.create(to, { data, acl, mode, ttlMs: 0 }), requestOptions);
    } catch (error) {
      if (isZkError(error, ErrorCode.NONODE)) {
        // On the way down, a parent was deleted again, for instance as an empty container.
        if (isDescending) restartCount += 1;
        isDescending = false;
        const above = parentPath(parent ?? path.server);
        if (above === ROOT_PATH || restartCount > MAX_RESTARTS) throw error;
        missing.push(above);
        continue;
      }
      if (parent === undefined || !isZkError(error, ErrorCode.NODEEXISTS)) throw error;
    }
    missing.pop();
    isDescending = true;
  }
}

/** Refuses a create that would fail only after its parents were created. */
function checkNode({ path, facts }: NodeWithParents<unknown>, parentAcl: readonly ACL[]): void {
  const reason = validatePath(isSequential(facts.mode) ? `${path.client}0` : path.client);
  if (reason !== null) {
    const code = ErrorCode.BADARGUMENTS;
    throw new ZkError({ code, path: path.client, operation: 'create', reason });
  }
  if (!parentAcl.some(({ perms }) => (perms & Permission.CREATE) !== 0)) {
    throw new TypeError(
      'create: options.parents needs an ACL with Permission.CREATE; write parents: { acl }',
    );
  }
}
