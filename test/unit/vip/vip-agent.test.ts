import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import type { VipConfig } from '../../../vip/config/model.ts';
import { PeerSockets } from '../../../vip/lease/io/peer-sockets.ts';
import type { ListedEnsemble, Peers } from '../../../vip/lease/ports.ts';
import { KernelRouting } from '../../../vip/routing/kernel-routing.ts';
import { VipAgent, type VipAgentPorts } from '../../../vip/vip-agent.ts';
import { SimClock } from '../../sim/clock.ts';
import { loadText } from '../../support/config-files.ts';
import { skipWithoutAddresses } from '../../support/loopback.ts';
import { limitOfWine } from '../../support/platform.ts';
import { ScriptedPrograms } from '../../support/scripted-programs.ts';
import { until as untilTrue } from '../../support/until.ts';

/** Nodes that admit one password at a time. */
class Nodes {
  password = 'one';
  readonly #nodes = new Map<string, { readonly version: number; readonly data: Uint8Array }>();

  ensembleFor(password: string | null): ListedEnsemble {
    const isAdmitted = (): boolean => password === this.password;
    return {
      list: () => {},
      read: (path, onResult) =>
        setImmediate(() => {
          const node = this.#nodes.get(path);
          if (node === undefined) onResult({ kind: 'missing' });
          else onResult(isAdmitted() ? { kind: 'node', ...node } : { kind: 'refused' });
        }),
      write: (changes, onResult) =>
        setImmediate(() => {
          if (!isAdmitted()) {
            onResult({ kind: 'refused' });
            return;
          }
          const versions = changes.map(({ path, data }) => {
            const version = (this.#nodes.get(path)?.version ?? 0) + 1;
            this.#nodes.set(path, { version, data });
            return version;
          });
          onResult({ kind: 'written', versions, wallMs: 0 });
        }),
      create: (path, data, onDone) => {
        if (!this.#nodes.has(path)) this.#nodes.set(path, { version: 0, data });
        setImmediate(onDone);
      },
    };
  }
}

/** An instance without addresses needs nothing of the kernel. */
async function load(password: string, more: string = ''): Promise<VipConfig> {
  const { config } = await loadText(`@okapi fence none
    vrrp_instance VI_1 {
      virtual_router_id 1
      authentication {\n auth_type PASS\n auth_pass ${password}\n }
      notify "/any.sh"
      ${more}
    }
    global_defs {
      vrrp_startup_delay 5
      vrrp_delay_after_boot 67
      notify_fifo /fifo
    }`);
  return config;
}

function agentWith(clock: SimClock, ports: Partial<VipAgentPorts>): VipAgent {
  return new VipAgent(
    { machine: 'boot-1', name: 'ka1' },
    {
      clock,
      wallMs: () => clock.wallMs(),
      random: () => 0.5,
      programs: new ScriptedPrograms(),
      observer: undefined as never,
      prober: undefined as never,
      localAddresses: () => [],
      openTable: undefined as never,
      network: undefined as never,
      nft: undefined as never,
      watchRules: undefined as never,
      ip: undefined as never,
      neighbours: undefined as never,
      routing: new KernelRouting(undefined as never),
      openFifo: undefined as never,
      uptimeMs: () => 0,
      openMailer: () => ({ send: async () => {} }),
      openEnsemble: (_config, password) => new Nodes().ensembleFor(password),
      openPeers: () => ({ ask: () => {}, grant: () => {} }),
      changePassword: undefined as never,
      log: () => {},
      ...ports,
    },
  );
}

test('a lease continues through reloads, also with another password', async () => {
  const nodes = new Nodes();
  const clock = new SimClock();
  const programs = new ScriptedPrograms();
  const log: string[] = [];
  const told: string[] = [];
  const fifo: string[] = [];
  const startedMs = clock.monotonicMs();
  programs.onStart = (program) => {
    told.push(program.text);
    setImmediate(() => program.end(0));
  };
  const agent = agentWith(clock, {
    programs,
    openFifo: async () => ({
      write: (line) => fifo.push(line) > 0,
      isLinked: async () => true,
      close: async () => {},
    }),
    uptimeMs: () => 60_000 + clock.monotonicMs() - startedMs,
    openEnsemble: (_config, password) => nodes.ensembleFor(password),
    changePassword: async (_config, { from, to }, paths) => {
      assert.equal(from, nodes.password);
      assert.deepEqual(paths, [
        '/okapi-vip/default/machines/ka1:VI_1',
        '/okapi-vip/default/VI_1',
        '/okapi-vip/default/requests/VI_1',
      ]);
      nodes.password = to!;
    },
    log: (line) => log.push(line),
  });
  /** Lets time pass until a line is logged. */
  const until = async (line: RegExp): Promise<void> => {
    log.length = 0;
    for (let ms = 0; !log.some((it) => line.test(it)); ms += 20) {
      assert(ms < 15_000, `no ${line} in ${log.join('\n')}`);
      clock.pass(20);
      clock.fireTimers();
      await turn();
    }
  };
  agent.apply(await load('one'), []);
  await until(/MASTER STATE/);
  assert(clock.monotonicMs() - startedMs >= 7000, 'the longer startup delay counts');
  agent.apply(await load('one', 'priority 90'), []);
  await until(/continues the lease of this machine; epoch 1/);
  agent.apply(await load('two'), []);
  await until(/continues the lease of this machine; epoch 1/);
  const stopped = new Promise<void>((resolve) => agent.stop(resolve));
  await until(/Stopped/);
  await stopped;
  assert.deepEqual(
    fifo,
    ['BACKUP', 'MASTER', 'STOP'].map((it) => `INSTANCE "VI_1" ${it} 100\n`),
  );
  assert.deepEqual(told, [
    '/any.sh INSTANCE VI_1 BACKUP 100',
    '/any.sh INSTANCE VI_1 MASTER 100',
    '/any.sh INSTANCE VI_1 STOP 100',
  ]);
});

test('a grant counts for one of the instances with one source address and router id', {
  skip:
    limitOfWine('two addresses cannot have the same UDP port') ||
    (await skipWithoutAddresses('127.0.81.2')),
}, async (t) => {
  const granted = new Set<string>();
  /** Returns the ports of the instances of a machine, which grant whatever they are asked for. */
  const start = async (self: string, peer: string, names: readonly string[]) => {
    const blocks = names.map(
      (name) => `vrrp_instance ${name} {
        virtual_router_id 51
        unicast_src_ip ${self}
        unicast_peer {\n ${peer}\n }
        authentication {\n auth_type PASS\n auth_pass one\n }
      }\n`,
    );
    const options = '@okapi fence none\n@okapi on_ensemble_loss ask_peers\n';
    const { config } = await loadText(options + blocks.join(''));
    const sockets = new PeerSockets(assert.fail);
    t.after(() => sockets.close());
    const ports = new Map<string, Peers>();
    agentWith(new SimClock(), {
      openPeers: (unit, settings) => {
        const port: Peers = sockets.open(unit, settings, {
          onAsked: (from, { round }) => port.grant(from, round + names.indexOf(unit.name)),
          onGranted: (_, round) => granted.add(`${unit.name} ${round}`),
        });
        ports.set(unit.name, port);
        return port;
      },
    }).apply(config, []);
    return ports;
  };
  const ports = await start('127.0.81.1', '127.0.81.2', ['vlan1', 'vlan2']);
  await start('127.0.81.2', '127.0.81.1', ['vlan2', 'vlan1']);
  await untilTrue(() => {
    ports.get('vlan1')!.ask({ round: 10, leaseMs: 3000 });
    ports.get('vlan2')!.ask({ round: 20, leaseMs: 3000 });
    return granted.size === 2;
  });
  // The last digit is the place of the granting instance in the file of its machine.
  assert.deepEqual([...granted].sort(), ['vlan1 11', 'vlan2 20']);
});
