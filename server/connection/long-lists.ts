import { readInt32 } from '../../lib/int32.ts';
import { OpCode } from '../../protocol/op-code.ts';
import type { DataTree } from '../../storage/tree/data-tree.ts';
import type { Clock } from '../ports.ts';
import { TurnBudget } from '../turn-budgets.ts';
import type { ClientConnection } from './client-connection.ts';
import { PauseReason } from './pause-reason.ts';

/** Returns whether a request of ClickHouse can read very many znodes. */
export function isList(type: number): boolean {
  return (
    type === OpCode.filteredList ||
    type === OpCode.listWithStatAndData ||
    type === OpCode.listRecursive ||
    type === OpCode.multiRead
  );
}

/**
 * Lets other clients be served between the long lists of one client. Called when such a request was
 * submitted, with its body.
 */
export function spaceLists(
  connection: ClientConnection,
  type: number,
  body: Buffer,
  { tree, clock }: { readonly tree: DataTree; readonly clock: Clock },
): void {
  if (connection.queue.isEmpty) {
    if (clock.monotonicMs() - connection.heardMs >= TurnBudget.LIST_MS) connection.endShare();
  } else if (mayBeLong(type, body, tree)) {
    // All reads that wait for a write are executed at once, before the next write is applied.
    connection.pauseFor(PauseReason.OUTSTANDING);
  }
}

function mayBeLong(type: number, body: Buffer, tree: DataTree): boolean {
  if (type === OpCode.listRecursive) return true;
  if (type === OpCode.multiRead) return body.length >= TurnBudget.SHARE_BYTES;
  const pathBytes = body.length < 4 ? -1 : readInt32(body, 0);
  const node =
    pathBytes < 0 || pathBytes > body.length - 4 ? -1 : tree.findBytes(body, 4, pathBytes);
  return node >= 0 && tree.childCount(node) >= TurnBudget.LONG_LIST_CHILDREN;
}
