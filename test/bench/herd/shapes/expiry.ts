import assert from 'node:assert/strict';
import { EventType } from '../../../../protocol/watch-event.ts';
import { inParallel } from '../crowd.ts';
import { create, EPHEMERAL, multi, NO_DATA, sync, watchRecursively } from '../requests.ts';
import { childCount, type Stage } from '../stage.ts';

const SESSION_COUNT = 1000;
const EPHEMERALS_PER_SESSION = 100;
const SESSION_TIMEOUT_MS = 15_000;
const PARENT = '/workers';

/**
 * Many owners of ephemerals vanish together. The duration begins after their session timeout, and
 * ends when a watcher on each member has seen all deletes. Expiry is rounded up to a tick.
 */
export async function expiry(stage: Stage): Promise<void> {
  const watchers = await stage.crowd.openOnEach();
  await watchers[0]!.call(create(PARENT));
  const count = stage.scaled(SESSION_COUNT);
  const owners = await stage.crowd.open(count, { sessionTimeoutMs: SESSION_TIMEOUT_MS });
  await inParallel({ count, width: 10 }, (owner) => {
    const steps = Array.from({ length: EPHEMERALS_PER_SESSION }, (_, index) =>
      create(`${PARENT}/worker-${owner}-task-${index}`, NO_DATA, EPHEMERAL),
    );
    return owners[owner]!.call(multi(steps));
  });
  const total = count * EPHEMERALS_PER_SESSION;
  const deletes: Set<string>[] = [];
  let eventCount = 0;
  for (const watcher of watchers) {
    await watcher.call(sync());
    assert.equal(await childCount(watcher, PARENT), total);
    const paths = new Set<string>();
    deletes.push(paths);
    watcher.onEvent = (type, path) => {
      assert.equal(type, EventType.NodeDeleted);
      paths.add(path);
      eventCount++;
    };
    await watcher.call(watchRecursively(PARENT));
  }

  await stage.measure(async () => {
    // A last request gives all sessions the same deadline.
    await Promise.all(owners.map((owner) => childCount(owner, PARENT)));
    for (const owner of owners) owner.close();
    await stage.until(() => {
      assert(!watchers.some((it) => it.disconnectCount > 0), 'a watcher was disconnected');
      return deletes.every((paths) => paths.size === total);
    });
  });
  stage.cost.durationMs -= SESSION_TIMEOUT_MS;
  for (const watcher of watchers) assert.equal(await childCount(watcher, PARENT), 0);
  assert.equal(eventCount, total * watchers.length);
}
