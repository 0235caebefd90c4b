import { isBelow } from '../../lib/text/znode-path.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import { parentPath, ROOT_PATH } from '../../protocol/path.ts';
import { OPEN_ACL_UNSAFE } from '../../protocol/permission.ts';
import { equalAcls } from '../tree/acls.ts';
import type { PresentNode } from '../tree/present-nodes.ts';
import type { TreePort, Unread } from '../tree/tree-port.ts';
import { inheritedAcl } from '../write/inherited-acl.ts';
import { isPlainInterim } from '../write/interim-acl.ts';
import type { SourceNode } from './export-reader.ts';

/**
 * Which ACLs a copy writes: this one, those of the source, or none, so that a new znode takes its
 * parent's and an existing one keeps its own.
 */
export type AclRule = readonly ACL[] | 'source' | 'parent';

type Ends = { readonly from: string; readonly to: string; readonly acl: AclRule };

/**
 * Chooses the ACLs of one pass of a copy, in which each znode is followed by its descendants.
 *
 * The open ACL is what a znode gets if nobody states one, so it does not count as a choice that
 * must survive a copy into a protected place. It does count below a restricted znode of the source,
 * in a restore to the same path, and in a rename below the same parent.
 */
export class CopyAcls {
  readonly #tree: TreePort;
  readonly #job: Ends;
  /** The ancestors at the destination, with the ACLs that the copy leaves them with. */
  readonly #ancestors: { readonly path: string; readonly acl: readonly ACL[] | 'denied' }[] = [];
  /** The top of the last restricted subtree of the source. */
  #restricted: string | null = null;

  constructor(tree: TreePort, job: Ends) {
    this.#tree = tree;
    this.#job = job;
  }

  /** Returns the ACL that the job or the source asks for; null if neither does. */
  stated(node: SourceNode, present: PresentNode | Unread): readonly ACL[] | null {
    const { from, to, acl: rule } = this.#job;
    if (rule !== 'source') return rule === 'parent' ? null : rule;
    if (this.#restricted !== null && isBelow(node.path, this.#restricted)) return node.acl;
    if (!equalAcls(node.acl, OPEN_ACL_UNSAFE)) {
      this.#restricted = node.path;
      return node.acl;
    }
    if (present !== 'missing') return from === to ? node.acl : null;
    const keepsParent = from !== ROOT_PATH && parentPath(from) === parentPath(to);
    return node.path === from && keepsParent ? node.acl : null;
  }

  /** Resolves with the ACL of a znode that has no stated one. Rejects as `inheritedAcl` does. */
  async unstated(path: string, present: PresentNode | Unread): Promise<readonly ACL[]> {
    const parentAcl = this.#parentAcl(path);
    if (present === 'missing') return inheritedAcl(this.#tree, path, { parentAcl });
    // Nothing is written to a znode that may not be read.
    if (present === 'denied') return [];
    const isUnfinished = typeof parentAcl === 'object' && isPlainInterim(present.acl, parentAcl);
    return isUnfinished ? parentAcl : present.acl;
  }

  /** Notes the ACL that a znode has after the copy. */
  note(path: string, acl: readonly ACL[] | 'denied'): void {
    this.#parentAcl(path);
    this.#ancestors.push({ path, acl });
  }

  /** Also forgets the znodes whose subtrees have ended. */
  #parentAcl(path: string): readonly ACL[] | 'denied' | undefined {
    const ancestors = this.#ancestors;
    while (ancestors.length > 0 && !isBelow(path, ancestors.at(-1)!.path)) ancestors.pop();
    return ancestors.at(-1)?.acl;
  }
}
