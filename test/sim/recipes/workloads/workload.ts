import type { Int64 } from 'jute-ts';
import { equalInt64 } from '../../../../protocol/int64.ts';
import { drawValueBytes } from '../../../support/shapes.ts';
import type { ReferenceNode } from '../../ensemble/checkers/reference-tree.ts';
import type { Program } from '../program.ts';
import type { ProgramTree } from '../program-tree.ts';

/** The use of one recipe by several programs, with its checkers. Violations are thrown. */
export interface Workload {
  /** Uses the recipe once. Each program repeats this until it is stopped. */
  step(program: Program): Promise<void>;
  /** Checks the invariants, after each commit and at short intervals. */
  check?(): void;
  /** Returns the programs that faults should prefer, such as the holders of a lock. */
  targets?(): readonly Program[];
  /** Returns what is wrong after the last step; null if nothing is. It must become null. */
  difference?(programs: readonly Program[]): string | null;
  /** Releases what a program has kept between its steps. */
  dispose?(program: Program): Promise<void>;
}

/** Returns a value of a random length that `Number` reads as `number`. */
export function paddedValue({ random }: Program, number: number): string {
  return String(number).padEnd(drawValueBytes(random));
}

/** Returns the committed state of a znode; null if it does not exist. */
export function nodeOf(tree: ProgramTree, path: string): ReferenceNode | null {
  return tree.nodeAt(path, tree.count);
}

/** Returns the committed children of a znode, by path. */
export function childrenOf(tree: ProgramTree, path: string): Map<string, ReferenceNode> {
  const paths = (nodeOf(tree, path)?.children ?? []).map((name) => `${path}/${name}`);
  return new Map(paths.map((child) => [child, nodeOf(tree, child)!]));
}

export function isOwnedBy(node: ReferenceNode, sessionId: Int64 | undefined): boolean {
  return sessionId !== undefined && equalInt64(node.owner, sessionId);
}

/** Returns whether a state of the tree after `since` or more transactions satisfies `isSo`. */
export function wasEver(
  tree: ProgramTree,
  since: number,
  isSo: (count: number) => boolean,
): boolean {
  for (let count = tree.count; count >= since; count--) if (isSo(count)) return true;
  return false;
}

/** Describes two lists that differ in more than their order; null for others. */
export function differing(actual: readonly string[], expected: readonly string[]): string | null {
  const [has, wants] = [actual, expected].map((list) => [...list].sort().join(' '));
  return has === wants ? null : `[${has}] instead of [${wants}]`;
}
