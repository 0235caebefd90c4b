/**
 * Many virtual servers with 10 checked real servers each, on one address that two agents share:
 * the time until a client is served by all of them, CPU time at rest beside keepalived's health
 * checks, the removal of half of the real servers, and the failover after a cable is pulled.
 *
 *   npm run bench -- balancer --counts 1,200 --kind DR --check HTTP_GET --delay-loop 5
 *
 *   --counts 1,200       numbers of virtual servers
 *   --kind NAT           lb_kind: NAT or DR
 *   --check TCP_CHECK    or HTTP_GET
 *   --delay-loop 60      seconds between two checks
 *   --lines TEXT         more for each virtual server, such as "persistence_timeout 50"
 *   --rest 60            seconds at rest, a multiple of the delay
 *   --parts rest,failures,failover
 *   --log                print what the programs log
 *
 * Needs root and nftables, and for keepalived on a kernel without IPVS a C compiler. All machines
 * are network namespaces.
 */
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import type { Surroundings } from '../system/fault/vip/address-network.ts';
import { record } from './samples.ts';
import { Farm } from './virtual-servers/farm.ts';

/** Time after the start in which the first checks end and V8 compiles. */
const SETTLE_MS = 5000;

const { values } = parseArgs({
  options: {
    counts: { type: 'string', default: '1,200' },
    kind: { type: 'string', default: 'NAT' },
    check: { type: 'string', default: 'TCP_CHECK' },
    'delay-loop': { type: 'string', default: '60' },
    lines: { type: 'string', default: '' },
    rest: { type: 'string', default: '60' },
    parts: { type: 'string', default: 'rest,failures,failover' },
    log: { type: 'boolean', default: false },
  },
});

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}

async function measure(count: number, surroundings: Surroundings): Promise<void> {
  const { kind: forwarding, check, lines, parts } = values;
  const delayLoop = Number(values['delay-loop']);
  const farm = await Farm.start(surroundings, { count, forwarding, check, delayLoop, lines });
  if (farm === null) return;
  const report = (what: string, value: number, unit: string): void => {
    record([count, what], value);
    say(`${count} virtual servers, ${what}: ${value.toFixed(unit === 'ms' ? 0 : 2)} ${unit}`);
  };
  const time = async (what: string, run: () => Promise<unknown>): Promise<void> => {
    const startMs = performance.now();
    await run();
    report(what, performance.now() - startMs, 'ms');
  };
  const starting = farm.startAgent('a');
  await time('start until all serve', () => starting.then(() => farm.untilServed()));
  await farm.startAgent('b');
  await sleep(SETTLE_MS);
  if (parts.includes('rest')) {
    const keepalived = await farm.startKeepalived();
    const machines = Object.entries({ a: 'holder', b: 'backup', k: 'keepalived' });
    await sleep(SETTLE_MS);
    const before = machines.map(([machine]) => farm.cpuMs(machine));
    const restMs = Number(values.rest) * 1000;
    await sleep(restMs);
    for (const [at, [machine, name]] of machines.entries()) {
      if (machine === 'k' && keepalived === null) continue;
      const percent = ((farm.cpuMs(machine) - before[at]!) / restMs) * 100;
      report(`${name} at rest`, percent, '% of a core');
    }
    if (keepalived?.kill()) await once(keepalived, 'exit');
  }
  if (parts.includes('failures')) await time('half fail until removed', () => farm.failHalf());
  if (!parts.includes('failover')) return;
  await time('failover until all serve', () => {
    farm.disconnect('a');
    return farm.untilServed();
  });
}

for (const count of values.counts.split(',').map(Number)) {
  const ends: (() => unknown)[] = [];
  try {
    await measure(count, {
      after: (end) => void ends.unshift(end),
      diagnostic: (line) => values.log && say(line),
      skip: (reason) => say(`skipped: ${reason}`),
    });
  } finally {
    for (const end of ends) await end();
  }
}
