/** The requests that several parts of the data screen make. */
import type { ApiNode, ApiStat } from '../../subtree/api/api-types.ts';
import type {
  ApiChanged,
  ApiEdit,
  ApiSeen,
  ApiSizes,
  ApiSizesLine,
  ApiTreeNode,
} from '../../subtree/api/tree-types.ts';
import { get, hasCode, lines, post } from '../api/client.ts';

/** Sends changes as one transaction. Throws ApiFailure. */
export function sendChanges(changes: readonly ApiEdit[]): Promise<ApiChanged> {
  return post<ApiChanged>('changes', { changes });
}

/** Returns the condition that a znode still has the data that the caller has seen. */
export function seen(path: string, { version, czxid }: ApiStat): ApiSeen {
  return { path, version, czxid };
}

/** Returns a znode; null if it does not exist. Throws ApiFailure. */
export async function readNode(
  query: { readonly path: string; readonly at?: string | undefined },
  abort?: AbortSignal,
): Promise<ApiNode | null> {
  try {
    return (await get<ApiTreeNode>('node', query, abort)).node;
  } catch (error) {
    if (hasCode(error, 'NO_NODE')) return null;
    throw error;
  }
}

/** Walks a subtree, and returns what is large in it. Throws ApiFailure. */
export async function readSizes(
  query: { readonly path: string; readonly limit: number },
  abort: AbortSignal,
  onProgress?: (visited: number) => void,
): Promise<ApiSizes> {
  for await (const line of lines<ApiSizesLine>('sizes', { query, abort })) {
    if (line.kind === 'sizes') return line;
    onProgress?.(line.visited);
  }
  throw new Error('cannot count the znodes: the reply has no result; try again');
}
