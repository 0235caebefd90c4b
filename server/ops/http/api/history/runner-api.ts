import type { HistoryCall } from '../../../../../subtree/api/api-query.ts';
import type { HistoryApi } from '../../../../../subtree/api/api-types.ts';

/**
 * Returns the methods of the history for a source that answers calls with lines of JSON.
 *
 * @param run yields chunks of whole lines, and fails with ApiError
 */
export function runnerApi(run: (call: HistoryCall) => AsyncIterable<Uint8Array>): HistoryApi {
  async function* values<T>(call: HistoryCall): AsyncGenerator<T> {
    const decoder = new TextDecoder();
    for await (const chunk of run(call)) {
      for (const line of decoder.decode(chunk).split('\n')) if (line !== '') yield JSON.parse(line);
    }
  }
  async function value<T>(call: HistoryCall): Promise<T> {
    for await (const first of values<T>(call)) return first;
    throw new Error(`the reply to ${call.route} is empty`);
  }
  return {
    history: (query) => value({ route: 'history', query }),
    activity: (query) => value({ route: 'activity', query }),
    changes: (query) => values({ route: 'changes', query }),
    node: (query) => value({ route: 'node', query }),
    children: (query) => value({ route: 'children', query }),
    export: (query) => values({ route: 'export', query }),
    authors: (query) => value({ route: 'authors', query }),
  };
}
