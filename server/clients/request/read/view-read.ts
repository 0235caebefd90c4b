import assert from 'node:assert';
import { Permission } from '../../../../protocol/permission.ts';
import { OPEN_ACL_ID } from '../../../../storage/tree/acl.ts';
import { ZnodeField } from '../../../../storage/tree/memory/znode-table.ts';
import type { TreeView } from '../../../../storage/tree/tree-view.ts';
import { NodeRead } from './node-read.ts';

/** Longest list of children that a socket thread reads, in bytes. */
const MAX_LIST_BYTES = 8 * 1024;

/** The client of a read on a socket thread. */
export interface GrantedClient {
  /**
   * Whether the main thread has confirmed that the client may read nodes with this ACL. Must have
   * no effect, because `aclId` is not validated yet.
   */
  hasGrant(aclId: number): boolean;
  /** Called after a read was validated that has lacked a grant. */
  onMissingGrant(aclId: number): void;
}

/**
 * The read that a socket thread executes. The thread evaluates no ACLs and has no watches, so
 * NOAUTH is not a reply here: it means that the main thread must execute the request.
 */
export class ViewRead extends NodeRead {
  readonly tree: TreeView;
  /** Whether the request lists the children of the node. */
  isList = false;
  client!: GrantedClient;
  /** ACL for which `permits` has last found no grant; null if it has refused for another reason. */
  missingAclId: number | null = null;

  constructor(tree: TreeView) {
    super();
    this.tree = tree;
  }

  /** Also refuses long lists, of which the main thread has a cache. */
  permits(node: number, permissions: number): boolean {
    const { nodes } = this.tree;
    this.missingAclId = null;
    if (permissions !== Permission.READ) return false;
    if (this.isList && nodes.get(node, ZnodeField.CHILDREN_BYTES) > MAX_LIST_BYTES) return false;
    const aclId = nodes.get(node, ZnodeField.ACL);
    if (aclId === OPEN_ACL_ID || this.client.hasGrant(aclId)) return true;
    this.missingAclId = aclId;
    return false;
  }

  watch(): void {
    assert.fail('only the main thread executes reads with a watch');
  }

  /** Does nothing: the main thread counts these reads from the thread's reports (`recordReads`). */
  recordTraffic(): void {}
}
