import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { AgentFence } from '../../../../vip/kernel/agent-fence.ts';
import type { CommandShell } from '../../../../vip/kernel/command-shell.ts';
import type { FencedAddress } from '../../../../vip/kernel/fence-commands.ts';
import { SimClock } from '../../../sim/clock.ts';

const [KEPT, LEFT, LEFT6] = ['192.0.2.1', '192.0.2.2', '2001:db8::2'] as const;

function addressesOf(ips: readonly string[]): readonly FencedAddress[] {
  return ips.map((ip) => ({ ip, family: ip.includes(':') ? 6 : 4, device: 'eth0' }));
}

function shell(reply: (line: string) => string | null): CommandShell {
  return { run: (line, onReply) => queueMicrotask(() => onReply(reply(line))) };
}

/** Returns the fence `A`, on a machine where a killed agent has left addresses in `table`. */
function bench(left: readonly string[] = [], table = 'A') {
  const clock = new SimClock();
  const kernel = { fenced: left, leased: new Set(left), failing: /^$/ };
  const nft = shell((line) => {
    if (kernel.failing.test(line)) return null;
    if (line === `list table inet ${table}`) {
      const sets = [4, 6].map((kind) => {
        const ips = addressesOf(kernel.fenced).flatMap((it) => (it.family === kind ? it.ip : []));
        const elements = ips.length === 0 ? '' : `elements = { ${ips.join(', ')} }`;
        return `\tset fenced${kind} {\n${elements}\n\t}\n`;
      });
      return `${sets.join('')}\tchain c {\n@fenced4 drop\n@fenced6 drop\n\t}\n`;
    }
    if (/flush table inet A|^delete table inet A/.test(line)) {
      const sets = line.matchAll(/add element inet A fenced. \{ (.*?) \}/g);
      kernel.fenced = [...sets].flatMap(([, ips]) => ips!.split(', '));
    }
    return '';
  });
  const ip = shell((line) => {
    if (kernel.failing.test(line)) return null;
    if (line !== 'address show') kernel.leased.delete(line.split(' ')[2]!);
    return [...kernel.leased].map((it) => `2: eth0 inet ${it} valid_lft 70sec\n`).join('');
  });
  const fence = new AgentFence(
    { name: 'A', predecessors: table === 'A' ? [] : [{ name: table, families: ['inet'] }] },
    { clock, nft, ip, watchRules: () => () => {}, random: () => 0 },
  );
  const add = async (name: string, ips: readonly string[]) => {
    const unit = fence.add(name, addressesOf(ips), { onRepaired: () => {}, onRefused: () => {} });
    await new Promise((resolve) => unit.prepare(resolve));
    await turn();
    return unit;
  };
  const passSecond = async (): Promise<void> => {
    clock.pass(1000);
    clock.fireTimers();
    await turn();
  };
  return { kernel, fence, add, passSecond };
}

for (const table of ['A', 'EARLIER']) {
  for (const failing of [/^address/, /^address del/, /^list table/]) {
    test(`addresses left in ${table} stay fenced while ${failing.source} fails`, async () => {
      const { kernel, add, passSecond } = bench([KEPT, LEFT, LEFT6], table);
      kernel.failing = failing;
      const unit = await add('VI_1', [KEPT]);
      assert.deepEqual(kernel.fenced, [KEPT, LEFT, LEFT6]);
      kernel.failing = /^$/;
      assert.equal(await new Promise((resolve) => unit.probe(resolve)), null);
      await passSecond();
      assert.deepEqual([...kernel.leased], [KEPT]);
      assert.deepEqual(kernel.fenced, [KEPT]);
    });
  }
}

test('an address that a reload drops stays fenced until it is gone', async () => {
  const { kernel, add, passSecond } = bench();
  await add('VI_1', [KEPT, LEFT]);
  Object.assign(kernel, { leased: new Set([KEPT, LEFT]), failing: /^address del/ });
  await add('VI_1', [KEPT]);
  assert.deepEqual(kernel.fenced, [KEPT, LEFT]);
  kernel.failing = /^$/;
  await passSecond();
  assert.deepEqual([[...kernel.leased], kernel.fenced], [[KEPT], [KEPT]]);
});

test('the tables outlast the last unit if they may cover an address', async () => {
  for (const failing of [/^address/, /^list table/, /^$/]) {
    const { kernel, fence, add } = bench([LEFT]);
    kernel.failing = failing;
    await add('VI_1', [KEPT]);
    await new Promise<void>((resolve) => fence.remove('VI_1', resolve));
    assert.equal(kernel.fenced.includes(LEFT), failing.source !== '^$');
    assert.equal(kernel.leased.has(LEFT), failing.source !== '^$');
  }
});

test('an address stays if another unit has it, or if its unit needs no fence', async () => {
  const { kernel, fence, add } = bench([KEPT]);
  await add('VI_1', [KEPT]);
  const removed = new Promise<void>((resolve) => fence.remove('VI_1', resolve));
  await Promise.all([removed, add('VI_2', [KEPT])]);
  assert.deepEqual([[...kernel.leased], kernel.fenced], [[KEPT], [KEPT]]);
  fence.exempt('VI_2', addressesOf([KEPT]));
  await turn();
  assert.deepEqual([[...kernel.leased], kernel.fenced], [[KEPT], []]);
});
