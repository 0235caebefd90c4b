import { isBelow } from '../../lib/text/znode-path.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import { parentPath, ROOT_PATH } from '../../protocol/path.ts';
import { OPEN_ACL_UNSAFE, Permission } from '../../protocol/permission.ts';
import { equalAcls, grantedToAll, looksEqual, permitsAll } from '../tree/acls.ts';
import type { PresentNode } from '../tree/present-nodes.ts';
import type { TreePort, Unread } from '../tree/tree-port.ts';
import { inheritedAcl, readAcl } from '../write/inherited-acl.ts';
import { isPlainInterim } from '../write/interim-acl.ts';
import type { SourceNode } from './export-reader.ts';

/**
 * Which ACLs a copy writes: this one, those of the source, or none, so that a new znode takes its
 * parent's and an existing one keeps its own.
 */
export type AclRule = readonly ACL[] | 'source' | 'parent';

/**
 * What the user must learn about a znode that everybody may read in the source: it takes the ACL of
 * its new parent, it exists and keeps its own, or it is created readable below a protected parent.
 */
export type AclRemark = 'inherited' | 'kept' | 'exposed';

type Ends = { readonly from: string; readonly to: string; readonly acl: AclRule };

type Choice = {
  readonly acl: readonly ACL[];
  /** Whether the job or the source asks for it. */
  readonly isStated: boolean;
  readonly remark?: AclRemark | undefined;
};

type Parent = {
  /** As the copy leaves it. */
  readonly acl: readonly ACL[] | 'denied';
  /** Whether it mirrors the source, so that its new children keep their ACLs. */
  readonly isFaithful: boolean;
};

/**
 * Chooses the ACLs of one pass of a copy, in which each znode is followed by its descendants.
 *
 * A source ACL that denies READ to everybody is always written. Any other does not undo protection
 * at the destination: an existing znode keeps its ACL if everybody would gain a permission, and a
 * new znode below a protected parent takes that one's, unless it is restored to its own path.
 */
export class CopyAcls {
  readonly #tree: TreePort;
  readonly #job: Ends;
  /** The ancestors at the destination. */
  readonly #ancestors: (Parent & { readonly path: string })[] = [];

  constructor(tree: TreePort, job: Ends) {
    this.#tree = tree;
    this.#job = job;
  }

  /** Resolves with the ACL of a missing parent of the copy. Rejects as `inheritedAcl` does. */
  async ofMissingParent(path: string): Promise<readonly ACL[]> {
    const { acl: rule } = this.#job;
    const acl = typeof rule === 'string' ? await this.#unstated(path, 'missing') : rule;
    this.#ancestors.push({ path, acl, isFaithful: false });
    return acl;
  }

  /** Resolves with the ACL for the copy of `node` at `path`. Rejects as `inheritedAcl` does. */
  async choose(node: SourceNode, path: string, present: PresentNode | Unread): Promise<Choice> {
    const { acl: rule } = this.#job;
    if (rule === 'parent') return { acl: await this.#unstated(path, present), isStated: false };
    if (rule !== 'source') return { acl: rule, isStated: true };
    const own = { acl: node.acl, isStated: true };
    if (!isPublic(node.acl)) return own;
    if (present === 'missing') {
      const parent = await this.#parent(path);
      if (this.#keepsAcl(node, parent))
        return isPublic(parent.acl) ? own : { ...own, remark: 'exposed' };
    } else if (present !== 'denied' && permitsAll(present.acl, grantedToAll(node.acl))) {
      return own;
    }
    const acl = await this.#unstated(path, present);
    if (present === 'denied' || equalAcls(acl, node.acl)) return { acl, isStated: false };
    return { acl, isStated: false, remark: present === 'missing' ? 'inherited' : 'kept' };
  }

  /** Notes the ACL that the copy of `node` is left with. */
  async note(
    node: SourceNode,
    { path, acl }: Pick<Parent, 'acl'> & { readonly path: string },
    present: PresentNode | Unread,
  ): Promise<void> {
    const { from, to, acl: rule } = this.#job;
    const isAsSource = rule === 'source' && acl !== 'denied' && looksEqual(acl, node.acl);
    let isFaithful = isAsSource && (isPublic(acl) || from === to);
    if (isAsSource && !isFaithful) {
      const parent = await this.#parent(path);
      // An interim ACL shows that an interrupted copy has created it.
      const isNew = typeof present === 'string' || isPlainInterim(present.acl, node.acl);
      isFaithful = isPublic(parent.acl) ? isNew : parent.isFaithful;
    }
    this.#nearest(path);
    this.#ancestors.push({ path, acl, isFaithful });
  }

  /** Returns whether a new znode keeps an ACL by which everybody may read it. */
  #keepsAcl({ path, acl }: SourceNode, parent: Parent): boolean {
    const { from, to } = this.#job;
    if (parent.isFaithful || (path === from && from === to)) return true;
    if (!isPublic(parent.acl)) return false;
    const isRenamed = path === from && from !== ROOT_PATH && parentPath(from) === parentPath(to);
    // The open ACL is what a znode gets if nobody states one, so it does not count as a choice.
    return isRenamed || !equalAcls(acl, OPEN_ACL_UNSAFE);
  }

  async #unstated(path: string, present: PresentNode | Unread): Promise<readonly ACL[]> {
    const parentAcl = this.#nearest(path)?.acl;
    if (present === 'missing') return inheritedAcl(this.#tree, path, { parentAcl });
    // Nothing is written to a znode that may not be read.
    if (present === 'denied') return [];
    const isUnfinished = typeof parentAcl === 'object' && isPlainInterim(present.acl, parentAcl);
    return isUnfinished ? parentAcl : present.acl;
  }

  async #parent(path: string): Promise<Parent> {
    const known = this.#nearest(path);
    if (known !== undefined) return known;
    const acl = path === ROOT_PATH ? 'missing' : await readAcl(this.#tree, parentPath(path));
    // The root of a chroot can be missing.
    return { acl: acl === 'missing' ? OPEN_ACL_UNSAFE : acl, isFaithful: false };
  }

  /** Also forgets the znodes whose subtrees have ended. */
  #nearest(path: string): Parent | undefined {
    const ancestors = this.#ancestors;
    while (ancestors.length > 0 && !isBelow(path, ancestors.at(-1)!.path)) ancestors.pop();
    return ancestors.at(-1);
  }
}

function isPublic(acl: readonly ACL[] | 'denied'): boolean {
  return acl !== 'denied' && permitsAll(acl, Permission.READ);
}
