import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Machine } from '../../../vip/forecast/candidates.ts';
import { compareMachines } from '../../../vip/forecast/compare-machines.ts';
import { forecast } from '../../../vip/forecast/forecast.ts';
import { loadText } from '../../support/config-files.ts';

type Instance = {
  readonly priority: number;
  readonly more?: string;
  readonly ip?: string;
  readonly before?: string;
  readonly weight?: number;
};

/** Returns a machine whose instance tracks the check `chk`. */
async function machine(name: string, instance: Instance): Promise<Machine> {
  const { priority, more = '', ip = '10.0.0.1/24', before = '', weight = 0 } = instance;
  const { config } = await loadText(
    `vrrp_script chk {\n script "/bin/true"\n weight ${weight}\n}\n${before}
    vrrp_instance VI_1 {
      interface eth0
      virtual_router_id 1
      priority ${priority}
      virtual_ipaddress {\n ${ip}\n }
      track_script {\n chk\n }
      ${more}
    }`,
    { hostName: name },
  );
  return { name, config };
}

/** Returns `situation: holders` for the first service. */
function outcomes(machines: readonly Machine[]): readonly string[] {
  return forecast(machines)[0]!.outcomes.map(
    ({ situation, holders, afterwards }) =>
      `${situation}: ${holders.join(' or ') || 'nobody'}${afterwards === null ? '' : `, ${afterwards}`}`,
  );
}

test('forecast tells who holds an address in each situation', async () => {
  const machines = [
    await machine('ka1', { priority: 100, more: 'preempt_delay 5' }),
    await machine('ka2', { priority: 80 }),
  ];
  assert.deepEqual(outcomes(machines), [
    'in normal times: ka1',
    'if ka1 fails: ka2, ka1 takes it back after 5 s',
    'if ka2 fails: ka1',
    'if chk fails on ka1: ka2',
    'if chk fails everywhere: nobody',
  ]);
});

test('forecast follows weights, and nopreempt only after a machine has failed', async () => {
  const machines = [
    await machine('ka1', { priority: 100, weight: -30, more: 'nopreempt' }),
    await machine('ka2', { priority: 80, weight: -30, more: 'nopreempt' }),
  ];
  assert.deepEqual(outcomes(machines), [
    'in normal times: ka1',
    'if ka1 fails: ka2, stays there when ka1 is back',
    'if ka2 fails: ka1',
    'if chk fails on ka1: ka2',
    'if chk fails everywhere: ka1',
  ]);
  const [diagnostic] = compareMachines(machines);
  assert.equal(diagnostic!.keepalived, 'never moves the address because of a weight');
});

test('forecast names several holders if their priorities are equal', async () => {
  const machines = [await machine('ka1', { priority: 9 }), await machine('ka2', { priority: 9 })];
  assert.equal(outcomes(machines)[0], 'in normal times: ka1 or ka2');
  const master = await machine('ka3', { priority: 9, more: 'state MASTER' });
  assert.equal(outcomes([...machines, master])[0], 'in normal times: ka3');
});

test('forecast takes a sync group out of service together', async () => {
  const before = `vrrp_instance VI_0 {\n interface eth1\n virtual_router_id 2
    virtual_ipaddress {\n 10.1.0.1\n }\n track_script {\n chk\n }\n}
    vrrp_sync_group G {\n group {\n VI_0\n VI_1\n }\n}`;
  const machines = [
    await machine('ka1', { priority: 100, before }),
    await machine('ka2', { priority: 80, before: before.replace('chk', '') }),
  ];
  const services = forecast(machines);
  assert.deepEqual(
    services.map(({ addresses }) => addresses),
    [['10.1.0.1'], ['10.0.0.1']],
  );
  for (const { outcomes: all } of services) {
    assert.deepEqual(all.find(({ situation }) => situation === 'if chk fails on ka1')?.holders, [
      'ka2',
    ]);
  }
});

const DIFFERENCES: readonly (readonly [second: Instance, diagnostic: RegExp])[] = [
  [{ priority: 80 }, /^$/],
  [{ priority: 100 }, /^ka1 and ka2 have the same priority 100 for VI_1$/],
  [
    { priority: 80, ip: '10.0.0.1/16' },
    /^ka1 and ka2 have different prefix lengths for 10\.0\.0\.1$/,
  ],
  [{ priority: 80, ip: '10.0.0.2' }, /^only ka1 has 10\.0\.0\.1\nonly ka2 has 10\.0\.0\.2$/],
  [{ priority: 80, more: 'virtual_router_id 2' }, /^ka1 and ka2 have different virtual_router_id/],
  [{ priority: 80, more: 'advert_int 2' }, /^ka1 and ka2 have different advert_int for VI_1$/],
  [
    { priority: 80, more: 'authentication {\n auth_pass x\n }' },
    /^ka1 and ka2 have different passwords for VI_1$/,
  ],
  [
    { priority: 80, more: 'unicast_peer {\n 10.9.9.9\n }' },
    /^unicast_peer of ka2 lacks 10\.0\.0\.11, which is ka1$/,
  ],
  [
    { priority: 80, before: 'global_defs {\n router_id ka1\n}' },
    /^ka1 and ka2 have the same router_id/,
  ],
  [
    { priority: 80, before: '@okapi ensemble zk9' },
    /^ka1 and ka2 name different ensembles or sites$/,
  ],
];

for (const [second, diagnostic] of DIFFERENCES) {
  test(`compareMachines compares two machines: ${diagnostic.source}`, async () => {
    const first = await machine('ka1', { priority: 100, more: 'unicast_src_ip 10.0.0.11' });
    const diagnostics = compareMachines([first, await machine('ka2', second)]);
    assert.match(diagnostics.map(({ what }) => what).join('\n'), diagnostic);
  });
}

test('compareMachines says which weight moves an address', async () => {
  for (const [weight, remedy] of [
    [-5, 'write a weight of at least 21 points, or none'],
    [5, 'write a weight of at least 21 points, or none'],
    [-20, 'write a weight of at least 21 points, or none'],
    [-21, undefined],
    [21, undefined],
  ] as const) {
    const machines = [
      await machine('ka1', { priority: 100, weight, more: 'state MASTER' }),
      await machine('ka2', { priority: 80, weight }),
    ];
    assert.equal(compareMachines(machines)[0]?.remedy, remedy, String(weight));
    const moved = outcomes(machines).find((it) => it.startsWith('if chk fails on ka1'));
    assert.equal(moved, `if chk fails on ka1: ${remedy === undefined ? 'ka2' : 'ka1'}`);
  }
});
