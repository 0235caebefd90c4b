import { nftDifferences } from '../balancer/nft/nft-differences.ts';
import { serverName } from '../balancer/service.ts';
import { type Diagnostic, Diagnostics, type SourceLocation } from '../config/diagnostics.ts';
import { isLinkLocal } from '../config/ip-address.ts';
import { type Command, ipsOf, type VipConfig } from '../config/model.ts';
import { checkKeepalivedUses, findUsesOf } from './check-keepalived-uses.ts';
import type { InterfaceAddress, MachineFacts } from './machine-facts.ts';
import {
  DEFAULT_USER,
  findInterpreterProblem,
  findScriptProblem,
  type ProgramSearch,
  remembering,
} from './script-problem.ts';

/** Programs that listen on a virtual address before their machine holds it. */
const PROXY = /\b(?:haproxy|nginx|envoy|traefik)\b/;

/** Returns what a configuration needs that this machine lacks. */
export async function checkMachine(
  config: VipConfig,
  search: ProgramSearch,
): Promise<readonly Diagnostic[]> {
  const options = remembering(search);
  const diagnostics = new Diagnostics();
  await checkInterfaces(config, options.facts, diagnostics);
  checkAddresses(config, await options.facts.addresses(), diagnostics);
  for (const command of commandsOf(config)) {
    const { enableScriptSecurity } = config.global;
    const problem = await findScriptProblem(command, { ...options, enableScriptSecurity });
    if (problem !== null) {
      diagnostics.warn(command.place, {
        ...problem,
        instead: 'it is not run until that is mended and the configuration is reloaded',
      });
    } else {
      const flaw = await findInterpreterProblem(command, options);
      if (flaw !== null) diagnostics.warn(command.place, flaw);
    }
    await checkKeepalivedUses(command, options, diagnostics);
  }
  for (const check of config.checks) {
    if (check.kind !== 'process' || !/(?:^|\/)keepalived$/.test(check.process)) continue;
    diagnostics.warn(check.place, {
      what: `${check.name} looks for the process keepalived`,
      instead: 'okapi vip is another program, so the check can fail',
      remedy: 'remove the check',
    });
  }
  await checkDefaultUser(config, options.facts, diagnostics);
  for (const { name, place, instead } of neededSysctls(config)) {
    if ((await options.facts.sysctl(name)) !== '0') continue;
    diagnostics.warn(place, {
      what: `${name} is 0`,
      instead,
      remedy: `write ${name}=1 to /etc/sysctl.d/vip.conf, and run sysctl --system`,
    });
  }
  await checkBalancer(config, options, diagnostics);
  return diagnostics.sorted([]);
}

/** Whether a script of a configuration looks for a process with the name keepalived. */
export async function needsProcessName(config: VipConfig, search: ProgramSearch): Promise<boolean> {
  const uses = await Promise.all(commandsOf(config).map((command) => findUsesOf(command, search)));
  return uses.flat().some(({ by }) => by === 'process name');
}

async function checkInterfaces(
  { instances }: VipConfig,
  facts: MachineFacts,
  diagnostics: Diagnostics,
): Promise<void> {
  const existing = await facts.interfaces();
  const missing = new Set<string>();
  for (const { name, trackers } of instances) {
    for (const { kind, name: device, place } of trackers) {
      if (kind !== 'interface' || existing.includes(device) || missing.has(device)) continue;
      missing.add(device);
      diagnostics.warn(place, {
        what: `this machine has no interface ${device}`,
        instead: `${name} waits until it appears`,
        keepalived: 'does not start',
        remedy: `choose one of ${existing.filter((it) => it !== 'lo').join(', ')}`,
      });
    }
  }
}

/** Returns all programs that a configuration names. */
export function commandsOf(config: VipConfig): readonly Command[] {
  const { global, instances, syncGroups, virtualServers } = config;
  const servers = virtualServers.flatMap(({ realServers }) => realServers);
  return [
    ...config.checks.map((check) => (check.kind === 'script' ? check.command : null)),
    ...[...instances, ...syncGroups].flatMap(({ notify }) => Object.values(notify)),
    ...global.fifos.map(({ script }) => script),
    ...virtualServers.flatMap(({ quorumUp, quorumDown }) => [quorumUp, quorumDown]),
    ...servers.flatMap(({ notifyUp, notifyDown }) => [notifyUp, notifyDown]),
    ...servers.flatMap(({ checks }) =>
      checks.map((it) => (it.kind === 'misc' ? it.command : null)),
    ),
  ].filter((command) => command !== null);
}

async function checkDefaultUser(
  config: VipConfig,
  facts: MachineFacts,
  diagnostics: Diagnostics,
): Promise<void> {
  const command = commandsOf(config).find(({ user }) => user === null);
  const { enableScriptSecurity } = config.global;
  if (command === undefined || !enableScriptSecurity || (await facts.hasUser(DEFAULT_USER))) return;
  diagnostics.warn(command.place, {
    what: `no script_user is named, and there is no user ${DEFAULT_USER}`,
    instead: 'scripts run as root',
    keepalived: 'drops all scripts and checks, because enable_script_security is on',
    remedy: `run useradd --system ${DEFAULT_USER}, or write script_user root in global_defs`,
  });
}

type NeededSysctl = {
  readonly name: string;
  readonly place: SourceLocation;
  readonly instead: string;
};

/** Yields the kernel settings that must not be 0, each with what happens otherwise. */
function* neededSysctls({ checks, instances, virtualServers }: VipConfig): Iterable<NeededSysctl> {
  const proxy = checks.find((check) =>
    PROXY.test(check.kind === 'script' ? check.command.text : check.name),
  );
  if (proxy !== undefined) {
    const instead =
      'a proxy cannot listen on an address that another machine holds, and does not start';
    const families = instances.flatMap(({ addresses }) => addresses.map((it) => it.family));
    for (const family of new Set(families)) {
      yield { name: `net.ipv${family}.ip_nonlocal_bind`, place: proxy.place, instead };
    }
  }
  // Answers of real servers pass through this machine with NAT, which has to be a router then.
  const translated = virtualServers.filter(({ forwarding }) => forwarding === 'NAT');
  for (const name of ['net.ipv4.ip_forward', 'net.ipv6.conf.all.forwarding']) {
    const server = translated.find(({ ip }) => ip.includes(':') === name.includes('ipv6'));
    const instead = 'clients get no answers from virtual servers with lb_kind NAT';
    if (server !== undefined) yield { name, place: server.place, instead };
  }
}

/** Warns of virtual addresses that the machine needs for itself. */
export function checkAddresses(
  { instances }: VipConfig,
  present: readonly InterfaceAddress[],
  diagnostics: Diagnostics,
): void {
  const virtual = ipsOf(instances);
  const own = present.filter(({ ip }) => !virtual.includes(ip) && !isLinkLocal(ip));
  for (const instance of instances) {
    for (const { ip, family, device, place } of instance.addresses) {
      if (!present.some((it) => it.ip === ip) || isLinkLocal(ip)) continue;
      // VRRP for IPv4 needs a source on its interface. Other interfaces may well have no address.
      const needsSource =
        family === 4 && device === instance.interface && instance.unicastSourceIp === null;
      const hasSource = own.some((it) => it.device === device && !it.ip.includes(':'));
      if (own.length > 0 && (hasSource || !needsSource)) continue;
      diagnostics.warn(place, {
        what: `${ip} is the only address of ${own.length === 0 ? 'this machine' : device}`,
        instead:
          'it is silenced at the start, and connections that need it fail, also to the ensemble',
        keepalived: 'removes it at the start, and is in FAULT',
        remedy: `give ${device} an address of its own, or choose another virtual address`,
      });
    }
    const { unicastSourceIp, places, place } = instance;
    if (unicastSourceIp === null || !virtual.includes(unicastSourceIp)) continue;
    diagnostics.warn(places.get('unicast_src_ip') ?? place, {
      what: `unicast_src_ip ${unicastSourceIp} is a virtual address`,
      instead: 'with ask_peers, the machines cannot ask each other',
      remedy: 'write an address that only this machine has',
    });
  }
}

/** Reports what the virtual servers lose if this machine has to run them with nftables. */
async function checkBalancer(
  { virtualServers }: VipConfig,
  { facts, searchPath }: ProgramSearch,
  diagnostics: Diagnostics,
): Promise<void> {
  if (virtualServers.length === 0) return;
  const folders = [...searchPath.split(':'), '/usr/sbin', '/sbin'];
  const programs = await Promise.all(folders.map((it) => facts.realPath(`${it}/ipvsadm`)));
  const hasProgram = programs.some((it) => it !== null);
  if (hasProgram && (await facts.sysctl('net.ipv4.vs.am_droprate')) !== null) return;
  // `ipvsadm` loads the module if the kernel has it, which cannot be known without loading it.
  const why = hasProgram ? 'if modprobe ip_vs fails' : 'because ipvsadm is not installed';
  for (const server of virtualServers) {
    for (const { text, isLoss } of nftDifferences(server)) {
      diagnostics[isLoss && !hasProgram ? 'warn' : 'note'](server.place, {
        what: `${serverName(server, server)}: ${text}`,
        instead: `nftables divides the connections, ${why}`,
        keepalived: 'uses IPVS',
        remedy: hasProgram ? null : 'install ipvsadm',
      });
    }
  }
}
