/** Plans to restore what existed at a moment and is missing now, whoever has deleted it. */

import { isBelow } from '../../lib/text/znode-path.ts';
import { ApiError } from '../../subtree/api/api-error.ts';
import { toHex } from '../../subtree/api/api-json.ts';
import type { ApiMissingSince } from '../../subtree/api/undo-types.ts';
import { isPresent } from '../../subtree/tree/present-nodes.ts';
import { compareHex } from '../reader/history.ts';
import { type DeletedPath, Deletions, type Incarnation } from './deletions.ts';
import type { Goals } from './goals.ts';
import { readLater, readVanished } from './read-deletions.ts';
import { excepts, Selection } from './selection.ts';
import type { Planned, Start, UndoPorts } from './undo-goals.ts';
import {
  addCountersAfterFiles,
  findMoment,
  nodesAt,
  planGoals,
  requireReached,
} from './undo-goals.ts';

/** @throws ApiError */
export async function planMissing(asked: ApiMissingSince, ports: UndoPorts): Promise<Planned> {
  const { path, except = [] } = asked;
  const { at, ...start } = await findMoment(path, asked.missingSince, ports);
  const { source, reach } = start;
  const until = asked.until ?? at.zxid;
  if (asked.until !== undefined) requireReached(until, reach, ports);
  if (compareHex(until, at.zxid) < 0) {
    const problem = `cannot undo up to ${until}: it is before the point in time, ${at.zxid}`;
    throw new ApiError('BAD_REQUEST', problem, 'name a later zxid, or none');
  }
  const selection = new Selection({ at: at.zxid, until, except });
  const deletions = new Deletions({ keepsValues: true }, ports);
  const fill = async (goals: Goals): Promise<void> => {
    await readLater(deletions, { source, path, after: at.zxid }, ports);
    if (ports.history.isFiles)
      await readVanished(deletions, { source, path, end: reach.to.zxid }, ports);
    // The user has not agreed to restore what was deleted after the plan.
    const agreed = ports.history.isFiles ? undefined : ports.earlier && toHex(ports.earlier.zxid);
    const unused = new Set(except);
    let hasDeletes = false;
    for await (const batch of deletions.batches()) {
      hasDeletes ||= batch.length > 0;
      for (const it of batch) {
        for (const exception of unused) {
          if (it.incarnations.some((each) => excepts(exception, it.path, each)))
            unused.delete(exception);
        }
        const picked = selection.pick(it);
        if (picked !== undefined && (agreed === undefined || picked.deleted <= BigInt(agreed)))
          await addGoal(goals, it, picked);
      }
    }
    if (!hasDeletes) await requireExisted(path, start, ports);
    for (const it of unused) await requireMeaningful(it, path, ports);
    await addCountersAfterFiles(goals, { path, recursive: true, when: 'last' }, start, ports);
  };
  try {
    const onlyCreates = asked.fill !== true && !ports.overwrites;
    const planned = await planGoals(fill, { ...start, onlyCreates, takesLastValues: true }, ports);
    return { kind: 'missing', at, target: { ...asked, missingSince: at.zxid }, ...planned };
  } finally {
    await deletions.close();
  }
}

async function addGoal(
  goals: Goals,
  { path, incarnations }: DeletedPath,
  picked: Incarnation,
): Promise<void> {
  await goals.addChange({ path, op: 'delete', before: picked.value, after: null });
  for (const { value, deleted } of incarnations) {
    if (value === null || deleted === picked.deleted) continue;
    if (value === 'denied') await goals.addHiddenDelete(path);
    else await goals.addCounters(path, deleted > picked.deleted ? 'again' : 'once', value);
  }
  const isOther = (it: Incarnation): boolean =>
    it.owner === null && it.dataHash !== null && it.dataHash !== picked.dataHash;
  if (incarnations.some(isOther)) await goals.addOtherValue(path);
}

async function requireExisted(
  path: string,
  { source, zxid }: Start,
  ports: UndoPorts,
): Promise<void> {
  for await (const _ of nodesAt(source, { path, at: zxid, depth: 0 })) return;
  throw new ApiError(
    'NO_NODE',
    `cannot undo ${ports.pathText(path)}: it did not exist then`,
    'check the path, or find a point in time before its delete with okapi history',
  );
}

/** With a mistyped exception, the undo would restore what the user wants to leave out. */
async function requireMeaningful(exception: string, path: string, ports: UndoPorts): Promise<void> {
  const isPath = exception.startsWith('/');
  if (isPath && isBelow(exception, path) && (await isPresent(ports.tree.tree, exception))) return;
  const why = isPath
    ? `${ports.pathText(path)} has no such znode`
    : `that session has deleted nothing in ${ports.pathText(path)} since then`;
  throw new ApiError(
    'BAD_REQUEST',
    `cannot leave out ${isPath ? ports.pathText(exception) : exception}: ${why}`,
    'copy a session or a path from the plan without it',
  );
}
