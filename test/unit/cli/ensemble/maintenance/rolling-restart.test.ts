import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  problemIn,
  rollingRestart,
} from '../../../../../cli/ensemble/maintenance/rolling-restart.ts';
import { KeptOutput } from '../../../../support/tool-run.ts';
import {
  addressesOf,
  linesOf,
  MODEL_KINDS,
  type ModelEnsemble,
  type ModelKind,
  ModelNetwork,
} from '../../connect/members/model-network.ts';

/** An ensemble whose servers are restarted by their ids. A restart takes three seconds. */
class Site {
  readonly network: ModelNetwork = new ModelNetwork();
  readonly out: KeptOutput = new KeptOutput();
  readonly ensemble: ModelEnsemble;
  readonly restarted: number[] = [];
  /** What the command does from this call on, counted from 0. */
  fault: { readonly at: number; readonly kind: 'fails' | 'stays down' | 'does nothing' } | null =
    null;

  constructor(kind: ModelKind, ids: readonly number[]) {
    this.ensemble = this.network.add(kind, linesOf(...ids));
  }

  run(servers: string, restartsAll = false): Promise<void> {
    const { network, out } = this;
    return rollingRestart(
      {
        hints: { named: addressesOf(servers) },
        restartsAll,
        command: '{id} {host}:{port} {x}',
        limitMs: 10_000,
      },
      {
        servers: network,
        out,
        pause: network.pause,
        nowMs: () => network.nowMs,
        runShell: async (it) => this.#restart(it),
      },
    );
  }

  #restart(command: string): number {
    const { network, fault } = this;
    const server = this.ensemble.server(Number.parseInt(command, 10));
    assert.equal(command, `${server.id} zk${server.id}:2181 {x}`);
    const kind = fault?.at === this.restarted.length ? fault.kind : null;
    if (kind === 'fails') return 255;
    if (kind === 'does nothing') return 0;
    this.restarted.push(server.id);
    const startedMs = network.nowMs;
    // The command returns before the process has ended.
    network.onTime = () => {
      if (network.nowMs >= startedMs + 1000) server.state = 'down';
      if (network.nowMs < startedMs + 3000 || kind === 'stays down') return;
      Object.assign(server, { state: 'up', startedMs: network.nowMs, receivedCount: 0 });
      delete server.remarks;
      network.onTime = () => {};
    };
    return 0;
  }
}

for (const kind of MODEL_KINDS) {
  test(`${kind}: each server is restarted by its own id, the leader last`, async () => {
    const site = new Site(kind, [1, 2, 4]);
    await site.run('zk4,zk1,zk2');
    assert.deepEqual(site.out.lines, [
      ...[4, 2, 1].flatMap((id) => [
        `zk${id}:2181: restarting`,
        `zk${id}:2181: serves after 3.0 s`,
      ]),
      'All members are restarted.',
    ]);
  });

  test(`${kind}: after a fault at any step, the printed command restarts the others`, async () => {
    for (const at of [0, 1]) {
      for (const fault of ['fails', 'stays down', 'does nothing'] as const) {
        const site = new Site(kind, [1, 2, 4]);
        site.fault = { at, kind: fault };
        const { message } = await site.run('zk1,zk2,zk4').then(
          () => assert.fail(fault),
          (error: Error) => error,
        );
        const [, rest = ''] =
          /continue with: okapi restart --rolling (\S+) .*--with '/.exec(message) ?? [];
        const failed = [2, 4][at]!;
        site.fault = null;
        site.network.onTime = () => {};
        if (fault === 'stays down')
          await assert.rejects(site.run(rest), /not known to be a quorum/);
        site.ensemble.server(failed).state = 'up';
        await site.run(rest);
        assert.deepEqual(
          site.restarted,
          [2, 4, 1].filter((id) => id !== failed || fault !== 'fails'),
        );
      }
    }
  });

  test(`${kind}: a time-out does not count as a restart`, async () => {
    for (const silent of ['srvr', 'memb']) {
      const site = new Site(kind, [1, 2, 3]);
      site.fault = { at: 0, kind: 'does nothing' };
      const { network } = site;
      const ask = network.askWord.bind(network);
      network.askWord = async (address, word) =>
        address.host === 'zk2' && word === silent && network.nowMs > 0 && network.nowMs < 1000
          ? { kind: 'timeout', afterMs: 1 }
          : ask(address, word);
      await assert.rejects(site.run('zk1,zk2,zk3'));
      assert.deepEqual(site.out.lines, ['zk2:2181: restarting']);
    }
  });

  test(`${kind}: nothing is restarted beside a dead or foreign server that is needed`, async () => {
    const site = new Site(kind, [1, 2, 3]);
    site.ensemble.server(3).state = 'down';
    await assert.rejects(
      site.run('zk1,zk2,zk3'),
      /zk3:2181: nothing listens .* bring it back first/,
    );
    await assert.rejects(site.run('zk1,zk2'), /cannot restart zk2:2181: the others are not known/);
    site.network.add(kind, ['server.3=zk3:1:2;2181']);
    await assert.rejects(site.run('zk1,zk2,zk3'), /is server 3 of another ensemble/);
    assert.deepEqual(site.restarted, []);
  });
}

test('an election does not count as a restart, even if only srvr answers afterwards', async () => {
  const site = new Site('okapi', [1, 2, 3]);
  site.fault = { at: 0, kind: 'does nothing' };
  const { network } = site;
  network.onTime = () => {
    site.ensemble.server(2).state = network.nowMs < 1000 ? 'looking' : 'up';
  };
  const ask = network.askWord.bind(network);
  network.askWord = async (address, word) =>
    word !== 'srvr' && network.nowMs >= 1000 ? { kind: 'timeout', afterMs: 1 } : ask(address, word);
  await assert.rejects(site.run('zk1,zk2,zk3'), /the old process still runs/);
  assert.deepEqual(site.out.lines, ['zk2:2181: restarting']);
});

test('a part of the members is restarted if the others are a quorum, or all with --all', async () => {
  const site = new Site('okapi', [1, 2, 3, 4, 5]);
  await site.run('zk3', true);
  assert.deepEqual(site.restarted, [2, 3, 4, 5, 1]);
  site.ensemble.server(5).state = 'down';
  await site.run('zk1,zk2,zk3,zk4');
  assert.match(site.out.lines.at(-1) ?? '', /Not named, and not restarted: zk5:2181\.$/);
});

test('the last server with data is not restarted beside witnesses', async () => {
  const site = new Site('okapi', [1, 2, 3, 4, 5]);
  for (const id of [3, 4, 5]) site.ensemble.server(id).isWitness = true;
  site.ensemble.server(2).state = 'down';
  await assert.rejects(site.run('zk1'), /not known to be a quorum with the data/);
});

test('the last member that is not drained is restarted only after a drained one', async () => {
  const drained = (...ids: number[]): Site => {
    const site = new Site('okapi', [1, 2, 3]);
    for (const id of ids) site.ensemble.server(id).remarks = 'Draining: yes\n';
    return site;
  };
  for (const [site, servers, name] of [
    [drained(2, 3), 'zk1', 'zk1'],
    [drained(1, 3), 'zk1,zk2', 'zk2'],
  ] as const) {
    const message = `cannot restart ${name}:2181: no other member accepts clients; run okapi drain --undo --server`;
    await assert.rejects(site.run(servers), new RegExp(message));
    assert.deepEqual(site.restarted, []);
  }
  for (const site of [drained(1, 3), drained(3)]) {
    await site.run('zk1,zk2,zk3');
    assert.deepEqual(site.restarted, [3, 2, 1]);
  }
  const all = drained(1, 2, 3);
  await all.run('zk1,zk2,zk3');
  assert.deepEqual(all.restarted, [2, 3, 1]);
});

test('problemIn accepts members that never have clients', () => {
  for (const [text, problem] of [
    ['[-] clients: the leader accepts no clients (leaderServes=no)\nnot ready\n', null],
    [
      '[-] quorum: no leader yet\n[-] clients: no sessions yet\nnot ready\n',
      'no leader yet; no sessions yet',
    ],
    ['loading\n', 'loading'],
  ] as const) {
    assert.equal(problemIn(text), problem);
  }
});
