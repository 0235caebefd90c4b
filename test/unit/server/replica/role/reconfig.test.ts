/** Changes of the members of a running ensemble (`reconfig`). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EnsembleScript } from '../../ensemble-script.ts';
import { line, reconfig, SETTINGS, serve, startWith } from './reconfig-script.ts';

test('an ensemble grows from one server to three and five, and shrinks again', async () => {
  const script = await startWith([1], 5);
  const client = await script.session(1);
  for (const [first, second] of [
    [2, 3],
    [4, 5],
  ] as const) {
    for (const sid of [first, second]) script.ensemble.member(sid).start();
    await serve(script, [first, second]);
    const text = await reconfig(client, { joining: `${line(first)},${line(second)}` });
    assert.match(
      text,
      new RegExp(`server.${second}=zk${second}:2888:3888:participant;0.0.0.0:2181`),
    );
  }
  assert.equal(script.modeOf(1), 'leader');
  const text = await reconfig(client, { leaving: '4,5' });
  assert.deepEqual(text.match(/server\.\d/g), ['server.1', 'server.2', 'server.3']);
});

const THREE = [1, 2, 3] as const;

function fileOf(script: EnsembleScript, sid: number, path: string): string | undefined {
  return script.ensemble.member(sid).disk.contentOf(path)?.toString();
}

test('a removed leader hands over to another server, and follows it', async () => {
  const script = await startWith(THREE, 3);
  assert.equal(script.modeOf(3), 'leader');
  const client = await script.session(1);
  const text = await reconfig(client, { leaving: '3' });
  assert.deepEqual(text.match(/server\.\d/g), ['server.1', 'server.2']);
  const before = script.nowMs;
  await script.until(() => script.modeOf(3) === 'follower');
  await serve(script, THREE);
  assert(script.nowMs - before < 100, 'without an election');
  assert.equal(script.modeOf(3), 'follower');
});

test('a removed leader designates a server that has room on its disk', async () => {
  for (const low of [1, 2]) {
    const script = await startWith(THREE, 3);
    const { disk } = script.ensemble.member(low);
    disk.alienBytes = disk.freeBytes - (50 << 20);
    await script.run(3000);
    await reconfig(await script.session(1), { leaving: '3' });
    await script.until(() => script.modeOf(3) === 'follower');
    assert.equal(script.inMode('leader'), 3 - low);
  }
});

test('a follower becomes an observer, and a voter again', async () => {
  const script = await startWith(THREE, 3);
  const client = await script.session(3);
  await reconfig(client, { joining: line(1, 'observer') });
  await script.until(() => script.modeOf(1) === 'observer');
  await reconfig(client, { joining: line(1) });
  await script.until(() => script.modeOf(1) === 'follower');
});

test('servers start again with the members of the last change', async () => {
  const script = await startWith(THREE, 4);
  script.ensemble.member(4).start();
  await serve(script, [4]);
  const client = await script.session(3);
  const text = await reconfig(client, { joining: line(4), leaving: '1' });
  const version = text.slice(text.lastIndexOf('=') + 1);
  await script.run(1000);
  for (const sid of [2, 3, 4]) {
    assert.match(
      fileOf(script, sid, '/zoo.cfg') ?? '',
      new RegExp(
        `^dataDir=/data\n(?!.*server)[^]*\ndynamicConfigFile=/zoo.cfg.dynamic.${version}\n$`,
      ),
    );
    const lines = text.split('\n').slice(0, -1).join('\n');
    assert.equal(fileOf(script, sid, `/zoo.cfg.dynamic.${version}`), lines);
    assert.equal(fileOf(script, sid, '/zoo.cfg.dynamic.next'), undefined);
    assert.match(fileOf(script, sid, '/zoo.cfg.bak') ?? '', /server\.1=/);
  }
  for (const { sid } of script.ensemble.members) script.ensemble.member(sid).stop('crash');
  for (const sid of [2, 4]) script.ensemble.member(sid).start();
  await serve(script, [2, 4]);
  script.ensemble.member(3).start();
  await serve(script, [3]);
});

test('a member that has missed a change takes it over, and completes the quorum', async () => {
  const script = await startWith(THREE, 4);
  script.ensemble.member(4).start();
  await serve(script, [4]);
  script.ensemble.member(1).stop('kill');
  const client = await script.session(3);
  await reconfig(client, { joining: line(4), leaving: '2' });
  // Servers 1, 3 and 4 vote now, and server 1 knows 1, 2 and 3.
  script.ensemble.member(2).stop('kill');
  script.ensemble.member(4).stop('kill');
  script.ensemble.member(1).start();
  await script.until(() => script.modeOf(1) === 'follower' && script.modeOf(3) === 'leader');
});

test('a follower and the leader move to other ports', async () => {
  const script = await startWith(THREE, 3);
  for (const sid of [1, 3]) {
    const client = await script.session(2);
    await reconfig(client, { joining: line(sid, 'participant', 2988) });
    await script.run(1000);
    await serve(script, THREE);
  }
  assert.notEqual(script.modeOf(3), 'leader');
  const leader = script.inMode('leader');
  script.ensemble.member(leader).stop('kill');
  const others = THREE.filter((sid) => sid !== leader);
  await script.until(() => others.every((sid) => script.modeOf(sid) !== null));
  script.ensemble.member(leader).start();
  await serve(script, THREE);
});

type Interrupted = {
  readonly before: readonly string[];
  readonly after: readonly string[];
  /** Servers that have stored the change. */
  readonly knowing: readonly number[];
  readonly started: readonly number[];
  readonly settings?: Record<string, boolean>;
};

/**
 * Starts servers that were stopped during a change of the members, before it was committed. Those
 * that are no members before the change have themselves in their zoo.cfg.
 */
function startDuring(change: Interrupted): EnsembleScript {
  const { before, after, knowing, started, settings } = change;
  const script = EnsembleScript.make({
    voterCount: Math.max(...started),
    settings: { ...SETTINGS, ...settings },
    hasFiles: true,
    serversOf: (sid) => (sid <= before.length ? before : [...before, line(sid)]),
  });
  const dynamicFile = '/zoo.cfg.dynamic.500000000';
  for (const sid of started) {
    const { disk } = script.ensemble.member(sid);
    const put = (path: string, text: string): void => disk.putFile(path, Buffer.from(text));
    if (sid <= before.length) {
      const file = fileOf(script, sid, '/zoo.cfg')!.replace(/^server.*\n/gm, '');
      put('/zoo.cfg', `${file}\ndynamicConfigFile=${dynamicFile}\n`);
      put(dynamicFile, before.join('\n'));
    }
    if (knowing.includes(sid)) {
      put('/zoo.cfg.dynamic.next', [...after, 'version=600000000'].join('\n'));
    }
    script.ensemble.member(sid).start();
  }
  return script;
}

function hasChanged(script: EnsembleScript, sids: readonly number[]): boolean {
  return sids.every((sid) => fileOf(script, sid, '/zoo.cfg.dynamic.600000000') !== undefined);
}

test('members whose data was removed complete a change that they find in their files', async () => {
  const before = [line(1), line(2)];
  const after = [...before, line(3)];
  const script = startDuring({ before, after, knowing: [1, 2], started: [1, 2] });
  await serve(script, [1, 2]);
  await script.run(1000);
  assert(hasChanged(script, [1, 2]));
  // No server would take over a change with an earlier version.
  assert.equal(await reconfig(await script.session(1), { leaving: '3' }), 'RECONFIGDISABLED');
});

const WITH_OBSERVERS = [...THREE.map((sid) => line(sid)), line(4, 'observer'), line(5, 'observer')];
const FIVE = [1, 2, 3, 4, 5].map((sid) => line(sid));

for (const [what, change] of [
  [
    'an observer and a joining server, which replace all voters',
    {
      before: [line(1), line(2), line(3, 'observer')],
      after: [line(3), line(4)],
      knowing: [1, 2, 3],
      started: [1, 2, 3, 4],
    },
  ],
  [
    'an observer that does not know of the change',
    {
      before: [line(1), line(2), line(3, 'observer')],
      after: [line(3), line(4)],
      knowing: [1, 2],
      started: [1, 2, 3, 4],
    },
  ],
  [
    'observers while a voter is not running',
    { before: WITH_OBSERVERS, after: FIVE, knowing: [1, 2, 3], started: [1, 2, 4, 5] },
  ],
] as const) {
  test(`an interrupted change is completed if the new quorum needs ${what}`, async () => {
    const script = startDuring(change);
    const { started } = change;
    await script.until(() => hasChanged(script, started));
    await serve(script, started);
    assert(script.nowMs < 3000, 'without waiting for initLimit');
  });
}

test('observers without a log do not complete a change that gives them a vote', async () => {
  const started = [1, 2, 4, 5];
  const settings = { syncEnabled: false };
  const change = { before: WITH_OBSERVERS, after: FIVE, knowing: [1, 2, 3], started, settings };
  const script = startDuring(change);
  await script.run(30_000);
  assert(started.every((sid) => script.modeOf(sid) === null));
});

test('an observer without a log ends when it gets a vote, after it has stored the change', async () => {
  const script = EnsembleScript.make({
    voterCount: 4,
    settings: { ...SETTINGS, syncEnabled: false },
    hasFiles: true,
    serversOf: () => WITH_OBSERVERS.slice(0, 4),
  });
  script.ensemble.start();
  await serve(script, [...THREE, 4]);
  const client = await script.session(1);
  await assert.rejects(async () => {
    await reconfig(client, { joining: line(4) });
    await script.run(1000);
  }, /server 4: cannot vote/);
  const file = /dynamicConfigFile=(.*)/.exec(fileOf(script, 4, '/zoo.cfg') ?? '')?.[1] ?? '';
  assert.match(fileOf(script, 4, file) ?? '', /server\.4=zk4:2888:3888:participant/);
});
