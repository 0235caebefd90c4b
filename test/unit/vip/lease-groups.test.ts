import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeHeartbeat } from '../../../vip/lease/heartbeat-node.ts';
import type { ListedEnsemble } from '../../../vip/lease/ports.ts';
import { TermWatch } from '../../../vip/lease/term-watch.ts';
import { LeaseGroups } from '../../../vip/lease-groups.ts';
import { leaseUnitsOf } from '../../../vip/lease-unit.ts';
import { SimClock } from '../../sim/clock.ts';
import { loadText } from '../../support/config-files.ts';

type Znode = { version: number; data: Uint8Array; readonly password: string | null };

/** An ensemble whose znodes keep the password of their creator, and the agents of one machine. */
function bench({ checksAcls = true } = {}) {
  const clock = new SimClock();
  const nodes = new Map<string, Znode>();
  const ensembleFor = (password: string | null): ListedEnsemble => ({
    list: () => {},
    read: (path, onResult) =>
      clock.setTimer(1, () => {
        const node = nodes.get(path);
        const isAdmitted = !checksAcls || [null, password].includes(node?.password ?? null);
        if (node === undefined) onResult({ kind: 'missing' });
        else onResult(isAdmitted ? { kind: 'node', ...node } : { kind: 'refused' });
      }),
    write: ([change], onResult) =>
      clock.setTimer(1, () => {
        const node = nodes.get(change!.path)!;
        if (node.version !== change!.version) return onResult({ kind: 'conflict' });
        node.data = change!.data;
        onResult({ kind: 'written', versions: [++node.version], wallMs: 0 });
      }),
    create: (path, data, onDone) => {
      if (!nodes.has(path)) nodes.set(path, { version: 0, data, password });
      clock.setTimer(1, onDone);
    },
  });
  const pass = (ms: number): void => {
    for (let passedMs = 0; passedMs < ms; passedMs += 10) {
      clock.pass(10);
      clock.fireTimers();
    }
  };
  const startAgent = (owner: string) => {
    const groups = new LeaseGroups(
      { name: 'm', owner },
      {
        clock,
        openEnsemble: (_, password) => ensembleFor(password),
        addGate: () => ({ open: () => {} }),
        onEarlierAgents: () => {},
      },
    );
    /** Runs three instances for each text. Returns the function that reads the term of each. */
    const apply = async (...texts: readonly string[]) => {
      const blocks = texts
        .flatMap((it) => [it, it, it])
        .map((it, at) => `vrrp_instance VI_${at} {\nvirtual_router_id ${at + 1}\n${it}\n}\n`);
      const { config } = await loadText(blocks.join(''));
      const units = leaseUnitsOf(config);
      groups.apply(config, units);
      pass(20_000);
      return () =>
        texts.map((_, at) => groups.sharedBy(units[3 * at]!, config).heartbeat.beat!.term);
    };
    return { apply, stop: () => groups.stop() };
  };
  return { clock, nodes, ensembleFor, pass, startAgent };
}

function auth(password: string): string {
  return `authentication {\nauth_type PASS\nauth_pass ${password}\n}`;
}

for (const [what, before, after] of [
  ['another advert_int', 'advert_int 1', 'advert_int 5'],
  ['a first password', '', auth('one')],
  ['another password', auth('one'), auth('two')],
  ['no password', auth('one'), ''],
] as const) {
  test(`instances that get ${what} leave the heartbeat of the others alone`, async () => {
    const { pass, startAgent } = bench();
    const agent = startAgent('run');
    const [first] = (await agent.apply(before, before))();
    const terms = await agent.apply(after, before);
    const [changed, unchanged] = terms();
    assert.deepEqual(unchanged, first);
    assert.notEqual(changed!.path, unchanged!.path);
    pass(60_000);
    assert.deepEqual(terms(), [changed, unchanged]);
  });
}

test('two heartbeats of one agent that meet at a znode part again', async () => {
  const { pass, startAgent } = bench({ checksAcls: false });
  const agent = startAgent('run');
  await agent.apply(auth('one'), auth('one'));
  const terms = await agent.apply(auth('two'), auth('one'));
  const parted = terms();
  assert.notEqual(parted[0]!.path, parted[1]!.path);
  pass(60_000);
  assert.deepEqual(terms(), parted);
});

test('a heartbeat has the password of its instances, after reloads and restarts', async () => {
  for (const restarts of [false, true]) {
    const { nodes, startAgent } = bench();
    let agent = startAgent('run');
    for (const password of [null, 'one', 'two', null, 'three']) {
      if (restarts) {
        agent.stop();
        agent = startAgent(`run ${password}`);
      }
      const [term] = (await agent.apply(password === null ? '' : auth(password)))();
      assert.equal(nodes.get(term!.path)?.password, password);
    }
  }
});

test('a term is over only after the lease time that its record names', () => {
  const { clock, nodes, ensembleFor, pass } = bench();
  const data = encodeHeartbeat({ owner: 'run', term: 2, isRevoked: false });
  nodes.set('/beat', { version: 0, data, password: null });
  const watch = new TermWatch({ clock, ensemble: ensembleFor(null) });
  const over: number[] = [];
  for (const leaseMs of [3000, 15_000]) {
    watch.watch({ path: '/beat', term: 1, leaseMs }, () => over.push(leaseMs));
  }
  pass(15_000);
  assert.deepEqual(over, [3000]);
  pass(1000);
  assert.deepEqual(over, [3000, 15_000]);
});
