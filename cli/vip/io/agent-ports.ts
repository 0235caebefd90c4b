import { readFile, readlink } from 'node:fs/promises';
import { networkInterfaces, uptime } from 'node:os';
import type { ClientOptions } from '../../../client/index.ts';
import { nodePorts } from '../../../client/io/node-ports.ts';
import { CheckConnections } from '../../../vip/balancer/io/check-connections.ts';
import { openTable } from '../../../vip/balancer/open-table.ts';
import { ipsOf, type VipConfig } from '../../../vip/config/model.ts';
import type { EnsembleWatchPorts } from '../../../vip/ensemble-watch.ts';
import { SmtpMailer } from '../../../vip/io/smtp-mailer.ts';
import { openSystemFifo } from '../../../vip/io/system-fifo.ts';
import { SystemObserver } from '../../../vip/io/system-observer.ts';
import { SystemPrograms } from '../../../vip/io/system-programs.ts';
import { CommandChild, IP, NFT, NFT_TERSE } from '../../../vip/kernel/io/command-child.ts';
import { FENCE_RULES, KernelMonitor } from '../../../vip/kernel/io/kernel-monitor.ts';
import { SystemNetwork } from '../../../vip/kernel/io/system-network.ts';
import { systemTool } from '../../../vip/kernel/io/system-tool.ts';
import type { EnsembleSessions } from '../../../vip/lease/ensemble-sessions.ts';
import { readEnsembleFacts } from '../../../vip/lease/io/ensemble-facts.ts';
import { openEnsemble } from '../../../vip/lease/io/open-ensemble.ts';
import { ownSourceSockets } from '../../../vip/lease/io/own-source-sockets.ts';
import { PeerSockets } from '../../../vip/lease/io/peer-sockets.ts';
import { openRouting } from '../../../vip/routing/io/open-routing.ts';
import type { VipAgentPorts } from '../../../vip/vip-agent.ts';
import type { ServerAccess } from '../../connect/tls/io/server-access.ts';

/** The kernel, the ensemble and the other machines, as an agent uses them. */
export type AgentPorts = VipAgentPorts &
  EnsembleWatchPorts & {
    /** Closes what is open. */
    readonly close: () => Promise<void>;
  };

/** @param access how to connect to the ensemble; its fields are read for each connection */
export function openAgentPorts(
  log: (line: string) => void,
  access: ServerAccess,
  login: Pick<ClientOptions, 'sasl'>,
): AgentPorts {
  const { clock, random } = nodePorts();
  const nft = new CommandChild(NFT);
  const nftTerse = new CommandChild(NFT_TERSE);
  const rules = new KernelMonitor(FENCE_RULES);
  const ip = new CommandChild(IP);
  const neighbours = new CommandChild(IP);
  const { routing, close: closeRouting } = openRouting();
  const ensembles = new Map<string, EnsembleSessions>();
  /** The ensemble of the present configuration. */
  let present: EnsembleSessions | undefined;
  /** The virtual addresses of the present configuration. */
  let virtualIps: readonly string[] = [];
  /** What the last configuration says about the ensemble. Each instance asks for it. */
  let last: { config: VipConfig; ensemble: ReturnType<typeof ensembleOf> } | undefined;
  const sockets = ownSourceSockets(access.sockets, () => virtualIps);
  const peers = new PeerSockets(log);
  return {
    clock,
    wallMs: () => Date.now(),
    uptimeMs: () => uptime() * 1000,
    random,
    programs: new SystemPrograms(),
    observer: new SystemObserver(),
    prober: new CheckConnections(),
    localAddresses,
    openTable: () =>
      openTable({
        nft: nftTerse,
        ipvsadm: systemTool('ipvsadm'),
        conntrack: systemTool('conntrack'),
        localAddresses,
      }),
    openFifo: openSystemFifo,
    openMailer: ({ global, okapi }) => new SmtpMailer({ mail: global.mail, okapi }),
    nft,
    watchRules: (onChange) => rules.watch(onChange),
    ip,
    neighbours,
    routing,
    network: new SystemNetwork(),
    openEnsemble: (config, password) => {
      if (last?.config !== config) {
        virtualIps = ipsOf(config.instances);
        last = { config, ensemble: ensembleOf(config) };
      }
      const options = { ...last.ensemble, password };
      const key = JSON.stringify(options);
      const ensemble = ensembles.get(key) ?? openEnsemble({ ...options, ...login }, sockets);
      ensembles.set(key, ensemble);
      present = ensemble;
      return ensemble;
    },
    openPeers: (unit, settings, events) => peers.open(unit, settings, events),
    changePassword: async (config, { from, to }, nodes) => {
      const options = { ...ensembleOf(config), password: to, oldPassword: from };
      const ensemble = openEnsemble({ ...options, ...login }, sockets);
      await ensemble.adopt(nodes);
      await ensemble.close();
    },
    readFacts: ({ okapi }) =>
      readEnsembleFacts(okapi.ensemble ?? '', { tls: access.tls, ...login }),
    countServers: () => {
      return { total: present?.serverCount ?? 0, connected: present?.connectedCount ?? 0 };
    },
    writeLatencyMs: () => present?.writeLatencyMs ?? 0,
    log,
    close: async () => {
      nft.close();
      nftTerse.close();
      rules.close();
      ip.close();
      neighbours.close();
      closeRouting();
      peers.close();
      await Promise.all([...ensembles.values()].map((ensemble) => ensemble.close()));
    },
  };
}

function ensembleOf({ okapi, instances }: VipConfig): { servers: string; leaseMs: number } {
  const leaseMs = Math.max(0, ...instances.map((instance) => instance.leaseMs));
  return { servers: okapi.ensemble ?? '', leaseMs };
}

function localAddresses(): readonly string[] {
  const all = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
  return all.map(({ address }) => address);
}

/** Returns the identity of this machine until its next start. */
export async function identifyMachine(): Promise<string> {
  const boot = await readFile('/proc/sys/kernel/random/boot_id', 'utf8');
  return `${boot.trim()} ${await readlink('/proc/self/ns/net')}`;
}
