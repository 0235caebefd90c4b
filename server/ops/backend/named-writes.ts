import { isSequential } from '../../../protocol/create-mode.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import type { Id } from '../../../protocol/generated/data.ts';
import { parentPath } from '../../../protocol/path.ts';
import { Permission } from '../../../protocol/permission.ts';
import type { DataTree } from '../../../storage/tree/data-tree.ts';
import type { WriteOp, WriteSession } from '../../../subtree/tree/tree-port.ts';
import type { AccessControl } from '../../clients/auth/access-control.ts';
import { nearestAncestor } from '../http/caller-access.ts';

type Tree = Pick<DataTree, 'find' | 'acl'>;

export type NamedWritesParts = {
  /** Resolves with the present tree. */
  readonly tree: () => Promise<Tree>;
  readonly access: AccessControl;
  readonly ids: readonly Id[];
};

/** The permissions that the leader checks: on the parent for a create or delete. */
const NEEDED: Readonly<Record<WriteOp['kind'], number>> = {
  create: Permission.CREATE,
  delete: Permission.DELETE,
  setData: Permission.WRITE,
  check: Permission.READ,
  raise: Permission.CREATE,
};

/**
 * Returns a session whose writes also need an ACL entry that names the caller. The leader cannot
 * check that, because it takes the session for that of a client, to which `world:anyone` applies.
 */
export function namedWrites(session: WriteSession, parts: NamedWritesParts): WriteSession {
  const { access, ids } = parts;
  // The caller has chosen the ACLs of the znodes that the same request creates.
  const created = new Set<string>();
  const codeOf = (tree: Tree, path: string, permission: number): number => {
    if (created.has(path)) return ErrorCode.OK;
    const node = tree.find(path);
    const acl = tree.acl(node >= 0 ? node : nearestAncestor(tree, path));
    if (!access.permitsByName(acl, node >= 0 ? permission : Permission.ALL, ids)) {
      return ErrorCode.NOAUTH;
    }
    return node >= 0 ? ErrorCode.OK : ErrorCode.NONODE;
  };
  return {
    id: session.id,
    async multi(ops) {
      const tree = await parts.tree();
      const creates = new Set<string>();
      for (const [index, op] of ops.entries()) {
        const path = op.kind === 'create' || op.kind === 'delete' ? parentPath(op.path) : op.path;
        const code = creates.has(path) ? ErrorCode.OK : codeOf(tree, path, NEEDED[op.kind]);
        if (code !== ErrorCode.OK) return { kind: 'refused', code, index };
        if (op.kind === 'create' && !isSequential(op.mode)) creates.add(op.path);
      }
      const outcome = await session.multi(ops);
      if (outcome.kind === 'done') for (const path of creates) created.add(path);
      return outcome;
    },
    async setAcl(path, acl, aversion, minAversion) {
      const code = codeOf(await parts.tree(), path, Permission.ADMIN);
      if (code !== ErrorCode.OK) return { kind: 'refused', code, index: 0 };
      return session.setAcl(path, acl, aversion, minAversion);
    },
  };
}
