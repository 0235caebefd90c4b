import { parentPath, ROOT_PATH } from '../../protocol/path.ts';
import { ApiError } from '../../subtree/api/api-error.ts';
import type { ApiPoint, ApiReach, NodeQuery } from '../../subtree/api/api-types.ts';
import { type HistorySource, isApiError } from './history.ts';
import { type HistoryClock, pointText } from './reach-text.ts';

export type Resolved = { readonly at: ApiPoint; readonly reach: ApiReach };

/**
 * Finds the zxid of a moment, also if the znode did not exist then. If a clock was wrong, the
 * zxid of a time holds only for the subtree of the query.
 *
 * @throws ApiError
 */
export async function resolveMoment(
  source: HistorySource,
  query: NodeQuery,
  time: HistoryClock,
): Promise<Resolved> {
  const { at, reach } = await readNearest(source, query).catch((error: unknown) => {
    throw isApiError(error, 'BEFORE_REACH', 'IN_GAP', 'AFTER_REACH', 'AMBIGUOUS_TIME')
      ? ApiError.of({ ...error.problem, message: withLocalTimes(error.problem.message, time) })
      : error;
  });
  // The tree was empty before the first write, but a time of that age is more likely a mistake.
  if (at.zxid === '0x0' && query.at !== undefined && !query.at.startsWith('0x')) {
    const first = pointText(reach.changesFrom ?? reach.to, time);
    throw new ApiError(
      'BEFORE_REACH',
      `cannot find the state at ${withLocalTimes(query.at, time)}: the history reaches back to its first write, ${first}`,
      'name a later point in time',
    );
  }
  return { at, reach };
}

/** The API writes times in UTC, but the user has named a local one, and the rows have those. */
function withLocalTimes(text: string, time: HistoryClock): string {
  return text
    .replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, (utc) => time.formatLocal(time.parse(utc) ?? 0))
    .replace('back to 0x0 ', 'back to its first write ');
}

/** Reads the znode, or the nearest ancestor that existed and may be read. */
async function readNearest(source: HistorySource, query: NodeQuery): Promise<Resolved> {
  try {
    return await source.api.node(query);
  } catch (error) {
    if (query.path === ROOT_PATH || !isApiError(error, 'NO_NODE', 'NO_AUTH')) throw error;
    return await readNearest(source, { ...query, path: parentPath(query.path) }).catch(
      (above: unknown) => {
        throw isApiError(above, 'AMBIGUOUS_TIME') ? above : error;
      },
    );
  }
}
