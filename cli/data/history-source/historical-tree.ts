import { ZkError } from '../../../client/zk-error.ts';
import {
  askAnyMember,
  type History,
  type HistorySource,
  isApiError,
} from '../../../history/reader/history.ts';
import { pointText, reachText } from '../../../history/reader/reach-text.ts';
import { resolveMoment } from '../../../history/reader/resolve-moment.ts';
import { isBelow } from '../../../lib/text/znode-path.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { ROOT_PATH } from '../../../protocol/path.ts';
import { fromApiNode } from '../../../subtree/api/api-json.ts';
import type { ApiChildren, ApiMoment } from '../../../subtree/api/api-types.ts';
import type {
  ChildList,
  TreeEntry,
  TreeReader,
  Walked,
  WalkQuery,
} from '../../../subtree/tree/tree-port.ts';
import type { Environment } from '../../command/environment.ts';

/** No path is deeper, and the API accepts no infinite depth. */
const MAX_DEPTH = 1e9;

/**
 * The tree as it was at a moment. Its first read finds the zxid of the moment, and prints it with
 * the reach of the history on standard error.
 */
export class HistoricalTree implements TreeReader {
  readonly #history: History;
  readonly #moment: ApiMoment | null;
  readonly #ports: Pick<Environment, 'out' | 'time'>;
  /** The subtrees for which the moment is known to be unambiguous. */
  readonly #tops: string[] = [];
  #place: Promise<{ readonly source: HistorySource; readonly at: ApiMoment }> | null = null;

  /** @param moment null for the last transaction */
  constructor(
    history: History,
    moment: ApiMoment | null,
    ports: Pick<Environment, 'out' | 'time'>,
  ) {
    this.#history = history;
    this.#moment = moment;
    this.#ports = ports;
  }

  async read(paths: readonly string[]): Promise<TreeEntry[]> {
    const path = paths[0]!;
    const { source, at } = await this.#find(path);
    return [fromApiNode((await source.api.node({ path, at }).catch(asZkError(path))).node)];
  }

  async children(path: string): Promise<Pick<ChildList, 'names'>> {
    const { source, at } = await this.#find(path);
    const names: string[] = [];
    for (let after: string | null = null; ;) {
      const query = { path, at, limit: 10_000, ...(after === null ? {} : { after }) };
      const page: ApiChildren = await source.api.children(query).catch(asZkError(path));
      for (const { name } of page.children) names.push(name);
      if (page.next === null) return { names };
      after = page.next;
    }
  }

  async *subtree({ path, depth: maxDepth }: WalkQuery): AsyncGenerator<readonly Walked[]> {
    const { source, at } = await this.#find(path);
    const isLimited = maxDepth !== undefined && maxDepth < MAX_DEPTH;
    const query = { path, at, ...(isLimited ? { depth: maxDepth } : {}) };
    try {
      for await (const line of source.api.export(query)) {
        if (line.kind === 'start') continue;
        const depth = depthOf(line.path) - depthOf(path);
        yield [
          { path: line.path, depth, entry: line.kind === 'denied' ? 'denied' : fromApiNode(line) },
        ];
      }
    } catch (error) {
      if (isApiError(error, 'NO_AUTH')) yield [{ path, depth: 0, entry: 'denied' }];
      else asZkError(path)(error);
    }
  }

  async #find(path: string): Promise<{ readonly source: HistorySource; readonly at: ApiMoment }> {
    const { out, time } = this.#ports;
    const history = this.#history;
    if (this.#place === null) this.#tops.push(path);
    this.#place ??= askAnyMember(history, async (source) => {
      // Without a moment, a server answers from its present tree, and tells no reach.
      const isPresent = this.#moment === null && !history.isFiles;
      const moment = isPresent
        ? (await resolveMoment(source, { path }, time)).at.zxid
        : this.#moment;
      const query = { path, ...(moment === null ? {} : { at: moment }) };
      const { at, reach } = await resolveMoment(source, query, time);
      out.error(`As of ${pointText(at, time)}. ${reachText(reach, { history, time })}`);
      return { source, at: at.zxid };
    });
    const place = await this.#place;
    const at = this.#moment;
    if (at === null || at.startsWith('0x') || this.#tops.some((top) => isBelow(path, top)))
      return place;
    await resolveMoment(place.source, { path, at }, time).catch((error: unknown) => {
      if (!isApiError(error, 'NO_NODE', 'NO_AUTH')) throw error;
    });
    this.#tops.push(path);
    return place;
  }
}

/** Returns a handler that throws the errors of a session in place of those of the API. */
function asZkError(path: string): (error: unknown) => never {
  return (error) => {
    if (!isApiError(error, 'NO_NODE', 'NO_AUTH')) throw error;
    const code = error.problem.code === 'NO_NODE' ? ErrorCode.NONODE : ErrorCode.NOAUTH;
    const failure = new ZkError({ code, path, operation: 'read' });
    failure.message = error.message;
    throw failure;
  };
}

function depthOf(path: string): number {
  return path === ROOT_PATH ? 0 : path.split('/').length - 1;
}
