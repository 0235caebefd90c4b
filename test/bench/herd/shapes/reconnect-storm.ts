import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { EventType } from '../../../../protocol/watch-event.ts';
import { metric } from '../../../support/metric.ts';
import { inParallel } from '../crowd.ts';
import type { LoadClient } from '../load-client.ts';
import { create, dataWatchLists, NO_DATA, setData, sync } from '../requests.ts';
import type { Stage } from '../stage.ts';

/** The sessions of a group watch the same znodes. */
const GROUP_COUNT = 300;
const SESSIONS_PER_GROUP = 10;
const WATCHES_PER_SESSION = 334;
const PARENT = '/services';

/** The leader is killed. The duration ends when each session has restored its watches. */
export async function reconnectStorm(stage: Stage): Promise<void> {
  const groupCount = stage.scaled(GROUP_COUNT);
  const groups = Array.from({ length: groupCount }, (_, group) => pathsOf(group));
  const paths = groups.flat();
  await stage.fill(PARENT, paths.length, (index) => create(paths[index]!));
  const lists = groups.map(dataWatchLists);
  const clients = await stage.crowd.open(groupCount * SESSIONS_PER_GROUP);
  const groupOf = (index: number): number => Math.floor(index / SESSIONS_PER_GROUP);
  const events = clients.map((client) => {
    const own: string[] = [];
    client.onEvent = (type, path) => own.push(`${type} ${path}`);
    return own;
  });
  await inParallel({ count: clients.length, width: 30 }, async (index) => {
    await clients[index]!.call(sync());
    await clients[index]!.holdWatches(lists[groupOf(index)]!);
  });

  const { leader, others } = await stage.ensemble.whenWhole();
  const members = [stage.ensemble.all.indexOf(leader)];
  const writer = (await stage.crowd.open(1, { members }))[0]!;
  const lostPort = writer.port;
  const isBack = (client: LoadClient): boolean => client.isRestored && client.port !== lostPort;
  const overflowsBefore = acceptOverflowCount();
  await stage.measure(async () => {
    const killedMs = performance.now();
    await stage.kill(leader);
    // Until the new leader commits, a client of a survivor can still be disconnected.
    await writer.call(setData(PARENT, NO_DATA));
    const value = (performance.now() - killedMs) / 1000;
    stage.figures.push({ what: 'first write of one client', unit: 's', value });
    await stage.until(() => clients.every((client) => isBack(client) || client.isExpired));
  });
  const timeoutCount = clients.reduce((sum, client) => sum + client.connectTimeoutCount, 0);
  stage.figures.push(
    { what: 'connect timeouts', unit: 'count', value: timeoutCount },
    {
      what: 'accept queue overflows',
      unit: 'count',
      value: acceptOverflowCount() - overflowsBefore,
    },
  );
  assert.equal(clients.filter((client) => client.isExpired).length, 0, 'sessions have expired');

  const counts = others.map(({ server }) => metric(server.port, 'zk_watch_count'));
  const watchCount = (await Promise.all(counts)).reduce((sum, count) => sum + count);
  assert.equal(watchCount, clients.length * WATCHES_PER_SESSION);
  const changed = groups.map((own) => [own[0]!, own.at(-1)!]);
  await Promise.all(changed.flat().map((path) => writer.call(setData(path, NO_DATA))));
  await Promise.all(clients.map((client) => client.call(sync())));
  for (const [index, own] of events.entries()) {
    const expected = changed[groupOf(index)]!.map((path) => `${EventType.NodeDataChanged} ${path}`);
    assert.deepEqual(own, expected);
  }
}

function pathsOf(group: number): string[] {
  const prefix = `${PARENT}/service-${String(group).padStart(4, '0')}-instance-`;
  return Array.from({ length: WATCHES_PER_SESSION }, (_, at) => prefix + `${at}`.padStart(10, '0'));
}

/** Packets that this network namespace has dropped because an accept queue was full. */
function acceptOverflowCount(): number {
  const lines = readFileSync('/proc/net/netstat', 'latin1').split('\n');
  const [names, counts] = lines.filter((it) => it.startsWith('TcpExt:')).map((it) => it.split(' '));
  return Number(counts![names!.indexOf('ListenOverflows')]);
}
