/** The present tree as an undo reads and writes it: through a session, or inside a server. */

import { parentPath } from '../../protocol/path.ts';
import type { PresentNode, PresentNodes, PresentStat } from './undo-plan.ts';
import type { AclWrite, UndoWrite } from './undo-steps.ts';

export interface UndoReader {
  /** Resolves when later reads see every write that is complete now. */
  sync(): Promise<void>;
  /** Reads at most `WINDOW` znodes. */
  nodes(paths: readonly string[]): Promise<(PresentNode | 'hidden' | 'absent')[]>;
  /** Reads at most `WINDOW` Stats; null for a znode that is absent or hidden. */
  stats(paths: readonly string[]): Promise<(PresentStat | null)[]>;
  /** Returns the paths of a subtree, as far as it may be listed; none if it does not exist. */
  subtree(path: string): Promise<string[]>;
}

export interface UndoWriter {
  /** Resolves with the Stat after each write, where the reply has one. */
  multi(writes: readonly (UndoWrite | UndoCheck)[]): Promise<(PresentStat | null)[]>;
  setAcl(write: AclWrite): Promise<PresentStat>;
  /** Returns what an error of a reader or writer means; null for an unexpected error. */
  failureOf(error: unknown): UndoFailure | null;
}

export type UndoCheck = { readonly kind: 'check'; readonly path: string; readonly version: number };

export type UndoFailure = {
  /** An ErrorCode. CONNECTIONLOSS and REQUESTTIMEOUT mean that the outcome is unknown. */
  readonly code: number;
  readonly path: string | null;
  /** Position of the operation in its multi; 0 for any other request. */
  readonly index: number;
  readonly message: string;
};

/** Number of znodes whose requests are in flight at once. */
const WINDOW = 256;

/** Reads these znodes and their parents. */
export async function readPresent(
  tree: UndoReader,
  paths: readonly string[],
): Promise<PresentNodes> {
  const present = new Map<string, PresentNode | 'hidden'>();
  for (const some of windowsOf([...new Set([...paths, ...paths.map(parentPath)])])) {
    for (const [i, node] of (await tree.nodes(some)).entries()) {
      if (node !== 'absent') present.set(some[i]!, node);
    }
  }
  return present;
}

export function* windowsOf<T>(items: readonly T[]): Generator<readonly T[]> {
  for (let at = 0; at < items.length; at += WINDOW) yield items.slice(at, at + WINDOW);
}

/** Calls `act` for all items at once. Rejects with the first error, when all have ended. */
export async function mapInFlight<T, R>(
  items: readonly T[],
  act: (item: T) => Promise<R>,
): Promise<R[]> {
  return (await Promise.allSettled(items.map(act))).map((result) => {
    if (result.status === 'rejected') throw result.reason;
    return result.value;
  });
}
