/** Connects the model of the tree to the API. */
import { signal } from '@preact/signals';
import { useLayoutEffect } from 'preact/hooks';
import type { ApiTreeChildren, TreeChildrenQuery } from '../../subtree/api/tree-types.ts';
import { generation, get, hasCode } from '../api/client.ts';
import type { DataRoute } from './data-route.ts';
import { TreeModel, type TreePorts } from './tree-model.ts';
import type { Child } from './tree-rows.ts';

/** Grows with each change of {@link tree}. A component that reads it is drawn again. */
export const treeVersion = signal(0);
/** The moment that {@link tree} shows; undefined for the present. */
const treeMoment = signal<string | undefined>(undefined);

/** A server lets only a few queries about the past wait, so the tree sends one at a time. */
const historyQueue: { last: Promise<unknown> } = { last: Promise.resolve() };

/** The tree outlives the screen, so that its parents are still open after a look at another. */
export const tree = new TreeModel({
  children: loadChildren,
  onChange: () => {
    treeVersion.value = treeVersion.peek() + 1;
  },
});

/** Makes {@link tree} follow the address, the login, and the return of a lost server. */
export function useTreeAt(place: DataRoute): void {
  useLayoutEffect(() => {
    treeMoment.value = place.at;
    tree.reload();
  }, [place.at, generation.value]);
  useLayoutEffect(() => {
    tree.setFilter(place.filter);
    tree.select(place.path);
  }, [place]);
  useLayoutEffect(() => {
    tree.open('/');
    // A link opens its znode; a key that moves through the tree does not.
    if (document.activeElement?.role !== 'tree') tree.open(place.path);
  }, [place.path]);
}

async function loadChildren(query: TreeChildrenQuery): ReturnType<TreePorts['children']> {
  const at = treeMoment.peek();
  try {
    if (at === undefined) return await get<ApiTreeChildren>('children', query);
    const reply = historyQueue.last.then(() =>
      at === treeMoment.peek() ? get<ApiTreeChildren>('children', { ...query, at }) : undefined,
    );
    historyQueue.last = reply.catch(() => undefined);
    const page = await reply;
    if (page === undefined) return 'missing';
    return { ...page, children: await markDeleted(query, page.children) };
  } catch (error) {
    if (hasCode(error, 'NO_AUTH')) return 'denied';
    if (hasCode(error, 'NO_NODE')) return 'missing';
    throw error;
  }
}

/** Marks those children of the past that do not exist now. Without an answer, none is marked. */
async function markDeleted(
  { path, filter }: TreeChildrenQuery,
  children: readonly Child[],
): Promise<readonly Child[]> {
  const marked: Child[] = [];
  try {
    while (marked.length < children.length) {
      const rest = children.slice(marked.length);
      const query = { path, filter, from: rest[0]!.name, limit: rest.length * 2 };
      const now = await get<ApiTreeChildren>('children', query);
      const names = new Set(now.children.map((it) => it.name));
      const last = now.next === null ? undefined : now.children.at(-1)?.name;
      for (const child of rest) {
        if (last !== undefined && child.name > last) break;
        marked.push({ ...child, isGone: !names.has(child.name) });
      }
    }
    return marked;
  } catch (error) {
    return hasCode(error, 'NO_NODE') ? children.map((it) => ({ ...it, isGone: true })) : children;
  }
}
