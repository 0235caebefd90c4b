/**
 * Two machines and a witness, each with a server; two of them share an address through `okapi vip`.
 * A client asks every 10 ms who has it, and never do two machines answer.
 */
import { once } from 'node:events';
import { readdirSync, writeFileSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { AddressNetwork } from './address-network.ts';
import { Answers } from './answers.ts';
import { VipEnsemble } from './vip-ensemble.ts';
import { OKAPI, VIP, VipPrograms } from './vip-programs.ts';

/** Number of times that each fault happens. */
const ROUNDS = Number(process.env['OKAPI_VIP_ROUNDS'] ?? 1);
/** Questions in more time than a lease lasts. */
const LONGER_THAN_LEASE = 400;

const PRIORITIES: Readonly<Record<string, number>> = { a: 150, b: 100 };

/** Returns the rules that drop everything between a machine and others. */
function cut(hosts: readonly string[]): string {
  const set = `{ ${hosts.join(', ')} }`;
  return `add table inet cut;
    add chain inet cut in { type filter hook input priority 0; };
    add chain inet cut out { type filter hook output priority 0; };
    add rule inet cut in ip saddr ${set} drop;
    add rule inet cut out ip daddr ${set} drop`;
}

/** Returns the commands with which a program has the time of a file; null without libfaketime. */
function withClock(file: string): string | null {
  const folder = readdirSync('/usr/lib').find((it) => it.endsWith('-linux-gnu'));
  const library = `/usr/lib/${folder}/faketime/libfaketime.so.1`;
  try {
    readdirSync(library.slice(0, library.lastIndexOf('/')));
  } catch {
    if (process.env['CI'] === 'true') throw new Error('libfaketime is not installed');
    return null;
  }
  return `export LD_PRELOAD=${library} FAKETIME_TIMESTAMP_FILE=${file}
    export FAKETIME_NO_CACHE=1 FAKETIME_DONT_FAKE_MONOTONIC=1`;
}

test('never do two machines answer for an address', async (t) => {
  const network = AddressNetwork.make(t, ['a', 'b', 'w']);
  if (network === null) return;
  const programs = new VipPrograms(t, network);
  const ensemble = new VipEnsemble(network, programs, ['a', 'b', 'w']);
  await ensemble.start();
  const clock = programs.pathOf('clock');
  writeFileSync(clock, '+0\n');
  const prepare = withClock(clock);
  const startAgent = (machine: string, sign: RegExp) => {
    return programs.startAgent(machine, {
      priority: PRIORITIES[machine]!,
      servers: ensemble.servers,
      ...(prepare === null ? {} : { prepare }),
      sign,
    });
  };
  let agent = await startAgent('a', /Entering MASTER STATE/);
  await startAgent('b', /Entering BACKUP STATE/);
  const answers = new Answers(t, network, VIP);
  await answers.untilFrom('a', null);

  /** Reads until the other machine answers, and then until `a` has the address back. */
  const awayAndBack = async (t: TestContext, mend: () => unknown): Promise<void> => {
    const awayMs = await answers.untilFrom('b', 'a');
    await mend();
    const backMs = await answers.untilFrom('a', 'b');
    t.diagnostic(`nobody answered for ${awayMs.toFixed()} ms, and ${backMs.toFixed()} ms`);
  };
  const stays = async (t: TestContext, owner: string): Promise<void> => {
    const silentCount = await answers.stayWith(owner, LONGER_THAN_LEASE);
    t.diagnostic(`${silentCount} of ${LONGER_THAN_LEASE} questions without an answer`);
  };

  const faults: Readonly<Record<string, (t: TestContext) => Promise<void>>> = {
    'the agent is told to stop': async (t) => {
      agent.kill('SIGTERM');
      await awayAndBack(t, async () => {
        if (agent.exitCode === null) await once(agent, 'exit');
        agent = await startAgent('a', /Entering MASTER STATE/);
      });
    },
    'the agent is killed': async (t) => {
      agent.kill('SIGKILL');
      await awayAndBack(t, async () => {
        agent = await startAgent('a', /Entering MASTER STATE/);
      });
    },
    'the agent is stopped, and continues': async (t) => {
      agent.kill('SIGSTOP');
      await awayAndBack(t, () => agent.kill('SIGCONT'));
    },
    'the cable is disconnected': async (t) => {
      network.setCable('a', 'down');
      await awayAndBack(t, () => network.setCable('a', 'up'));
    },
    'the two machines are cut from each other': async (t) => {
      network.run('a', 'nft', cut([network.addressOf('b')]));
      await stays(t, 'a');
      network.run('a', 'nft', 'delete table inet cut');
    },
    'the holder is cut from all but the clients': async (t) => {
      network.run('a', 'nft', cut(['b', 'w'].map((machine) => network.addressOf(machine))));
      await awayAndBack(t, () => network.run('a', 'nft', 'delete table inet cut'));
    },
    'the time of day jumps by an hour, there and back': async (t) => {
      if (prepare === null) {
        t.skip('install faketime');
        return;
      }
      for (const time of ['+1h', '-1h', '+0']) {
        writeFileSync(clock, `${time}\n`);
        await stays(t, 'a');
      }
    },
    'the leader of the ensemble is killed': async (t) => {
      const leader = ensemble.leader();
      await ensemble.killServer(leader);
      await stays(t, 'a');
      await ensemble.startServer(leader);
    },
    'the machine that holds the address and leads the ensemble is lost': async (t) => {
      // Without the witness, one of the two machines leads.
      if (ensemble.leader() === 'w') {
        await ensemble.killServer('w');
        await ensemble.startServer('w');
      }
      const leader = ensemble.leader();
      const [other, before] = leader === 'a' ? ['b', null] : ['a', 'a'];
      if (leader === 'b') {
        const move = [...OKAPI, 'vip', 'move', 'VI_1', '--to', 'b'];
        network.run('a', ...move, '-f', programs.pathOf('a.conf'));
        await answers.untilFrom('b', before);
      }
      network.setCable(leader, 'down');
      const silentMs = await answers.untilFrom(other!, leader);
      t.diagnostic(`nobody answered for ${silentMs.toFixed()} ms`);
      network.setCable(leader, 'up');
      if (other === 'b') await answers.untilFrom('a', 'b');
      else await stays(t, 'a');
    },
  };
  for (let round = 1; round <= ROUNDS; round++) {
    for (const [name, happens] of Object.entries(faults)) {
      let isPassed = false;
      await t.test(ROUNDS === 1 ? name : `${name} (round ${round})`, async (t) => {
        await happens(t);
        isPassed = true;
      });
      // The next one expects what this one leaves.
      if (!isPassed) return;
    }
  }
});
