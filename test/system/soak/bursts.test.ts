/** Bursts on the busy ensemble. The kernel kills a member that needs more than 1 GiB. */
import { test } from 'node:test';
import { MemoryCgroup } from '../fault/memory-cgroup.ts';
import { BusyEnsemble } from './busy-ensemble.ts';
import { BURST_WRITES, checkBurst, clientsOf } from './incidents/burst.ts';

const ROUNDS = Number(process.env['OKAPI_BURST_ROUNDS'] ?? 1);
const MEMORY_MIB = 1024;
/** With 20 s for the silence of a leader, a busy machine causes no election. */
const CONFIG = { syncLimit: '120' };

const print = (line: string): void => void process.stdout.write(`${line}\n`);

test('bursts cost no write, session or leader with 1 GiB of memory', {
  skip: MemoryCgroup.skip,
}, async (t) => {
  const groups = [1, 2, 3].map((sid) => MemoryCgroup.make(t, `burst-${sid}`, MEMORY_MIB));
  const busy = await BusyEnsemble.start({
    load: 0.02,
    socketThreads: 1,
    incidents: [],
    config: CONFIG,
    wrap: (sid, program, args) => groups[sid - 1]!.wrap(program, args),
  });
  await busy.run(async () => {
    const { members } = busy;
    const leader = await busy.leader();
    const followers = members.filter((member) => member !== leader);
    const senders = [clientsOf(members, 50), clientsOf([leader], 1), clientsOf(followers, 5)];
    for (let round = 0; round < ROUNDS; round++) {
      for (const [index, writes] of BURST_WRITES.entries()) {
        const ports = senders[(index + round) % senders.length]!;
        print(await checkBurst(members, { ...writes, ports }));
        await busy.untilProgress();
      }
    }
    print(`peak memory in MiB: ${members.map(({ peakBytes }) => peakBytes >> 20)}`);
  });
  await busy.finish();
});
