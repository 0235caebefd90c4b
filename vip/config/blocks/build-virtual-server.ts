import type { Diagnostics } from '../diagnostics.ts';
import { parseIp } from '../ip-address.ts';
import type { Forwarding, RealServer, VirtualServer } from '../model.ts';
import type { Section } from '../section.ts';
import { readCommand } from '../values/read-command.ts';
import { readScheduling } from '../values/read-scheduling.ts';
import {
  readPort,
  readTarget,
  type ServiceGroups,
  type ServiceTarget,
} from '../values/read-service-targets.ts';
import type { GlobalDefaults } from './build-global.ts';
import type { CheckDefaults } from './build-health-checks.ts';
import { buildRealServer, readCheckDefaults, readMethod, WEIGHT } from './build-real-server.ts';

const PROTOCOLS = ['TCP', 'UDP', 'SCTP'] as const;
const DEFAULT_PERSISTENCE_SECONDS = 360;
const DEFAULT_CHECKS: CheckDefaults = {
  intervalMs: 60_000,
  connectTimeoutMs: 5000,
  warmupMs: 0,
  startsBad: false,
};

/** Largest configuration. Its status has to fit into one znode, with every real server down. */
const MAX_COUNTS = { virtualServers: 1000, realServers: 5000 } as const;

type BuildOptions = { readonly defaults: GlobalDefaults; readonly groups: ServiceGroups };

/** Returns the services of the blocks `virtual_server`, and reports an error if they are too many. */
export function buildAllVirtualServers(
  sections: readonly Section[],
  options: BuildOptions,
): readonly VirtualServer[] {
  const services: VirtualServer[] = [];
  let realCount = 0;
  for (const section of sections) {
    for (const service of buildVirtualServers(section, options)) {
      services.push(service);
      realCount += service.realServers.length;
    }
    const { virtualServers, realServers } = MAX_COUNTS;
    if (services.length <= virtualServers && realCount <= realServers) continue;
    const excess =
      services.length > virtualServers
        ? `${virtualServers} virtual servers`
        : `${realServers} real servers in all virtual servers`;
    section.diagnostics.error(section.place, {
      what: `this virtual_server exceeds the limit of ${excess}`,
      instead: 'the configuration is not used',
      remedy: 'join addresses or ports by fwmark, or move virtual servers to other machines',
    });
    return [];
  }
  return services;
}

/**
 * Returns the services of a block `virtual_server`: one, one for each line of its group, or none if
 * it cannot run. Only the first service of a group runs programs and sends mails.
 */
function buildVirtualServers(
  section: Section,
  { defaults, groups }: BuildOptions,
): readonly VirtualServer[] {
  const { place, diagnostics, values } = section;
  const title = `virtual_server ${values.join(' ')}`;
  const drop = (what: string, remedy: string): [] => {
    diagnostics.warn(place, { what, instead: 'the virtual server does not start', remedy });
    return [];
  };
  const isGroup = values[0] === 'group';
  const targets = isGroup ? (groups.get(values[1] ?? '') ?? []) : [readTarget(values) ?? []].flat();
  if (targets.length === 0) {
    return isGroup
      ? drop(`${title} names no group with addresses`, 'add the block virtual_server_group')
      : drop(
          `${title} has no valid address`,
          'write an address and a port, or fwmark and a number',
        );
  }
  const services = targets.flatMap((target, at) => {
    // The targets of a group share their lines, and one diagnostic on each is enough.
    const lines = at === 0 ? section : section.withoutDiagnostics();
    const service = buildService(lines, { target, defaults, isGroup });
    if (service === null)
      return drop(`${title} has no real server`, 'add one, or remove the block');
    return [service];
  });
  return services.map((service, at) => (at === 0 ? service : withoutNotifications(service)));
}

/** Returns the service of one target; null if it has no real server. */
function buildService(
  section: Section,
  options: {
    readonly target: ServiceTarget;
    readonly defaults: GlobalDefaults;
    readonly isGroup: boolean;
  },
): VirtualServer | null {
  const { place, diagnostics } = section;
  const { target, defaults, isGroup } = options;
  const isMark = target.kind === 'fwmark';
  const method = readMethod(section, { forwarding: 'NAT' });
  const service = {
    port: isMark ? 0 : target.port,
    method,
    smtpAlert: section.flag('smtp_alert') ?? defaults.smtpAlertChecker,
    inhibitOnFailure: section.flag('inhibit_on_failure') ?? false,
    weight: section.integer('weight', WEIGHT) ?? 1,
    user: defaults.scriptUser,
    checks: readCheckDefaults(section, DEFAULT_CHECKS),
  };
  const built = section.sections('real_server').flatMap((it) => {
    return buildRealServer(it, service) ?? [];
  });
  const family = readFamily(section, target, built);
  // With a mark or a group, the port of a real server is commonly written for its checks.
  const fit = { family, port: service.port, diagnostics, mayDiffer: isMark || isGroup };
  const realServers = fitRealServers(built, fit);
  if (realServers.length === 0) return null;
  const command = { user: service.user, takesUser: true, diagnostics };
  const protocol = isMark ? 'TCP' : readProtocol(section, realServers);
  return {
    ...(isMark
      ? { fwmark: target.fwmark, ip: family === 4 ? '0.0.0.0' : '::' }
      : { ip: target.ip }),
    port: service.port,
    protocol,
    ...readScheduling(section, { family, hasUdp: isMark || protocol === 'UDP' }),
    ...method,
    persistenceSeconds: readPersistence(section, !isMark && service.port === 0),
    realServers,
    sorryServer: readSorryServer(section, { ...fit, forwarding: method.forwarding }),
    ...readQuorum(section, realServers),
    quorumUp: readCommand(section.last('quorum_up'), command),
    quorumDown: readCommand(section.last('quorum_down'), command),
    smtpAlert: service.smtpAlert,
    notifiesStop: section.flag('omega') ?? false,
    place,
  };
}

function withoutNotifications(service: VirtualServer): VirtualServer {
  const realServers = service.realServers.map((server) => {
    return { ...server, notifyUp: null, notifyDown: null, smtpAlert: false };
  });
  return { ...service, realServers, quorumUp: null, quorumDown: null, smtpAlert: false };
}

/** As in keepalived, a mark is for IPv6 if `ip_family` or the real servers say so. */
function readFamily(
  section: Section,
  target: ServiceTarget,
  servers: readonly RealServer[],
): 4 | 6 {
  const written = section.choice('ip_family', ['inet', 'inet6'], 'the real servers decide');
  if (target.family !== null) return target.family;
  if (written !== null) return written === 'inet' ? 4 : 6;
  const direct = servers.find(({ forwarding }) => forwarding !== 'TUN');
  const deciding = direct === undefined ? servers : [direct];
  return deciding.every(({ ip }) => ip.includes(':')) ? 6 : 4;
}

function readSorryServer(
  section: Section,
  service: Parameters<typeof fitRealServers>[1] & { readonly forwarding: Forwarding },
): VirtualServer['sorryServer'] {
  const line = section.last('sorry_server');
  if (line === null) return null;
  const [written = '', writtenPort] = line.values;
  const address = parseIp(written);
  if (address?.family !== service.family) {
    section.diagnostics.warn(line.place, {
      what: `sorry_server ${written} is no IPv${service.family} address`,
      instead: 'there is no sorry server',
      remedy: 'write an address and a port',
    });
    return null;
  }
  const port = writtenPort === undefined ? service.port : readPort(writtenPort);
  const { forwarding } = service;
  const title = `sorry_server ${address.text}`;
  return {
    ip: address.text,
    port: fitPort({ port, forwarding, place: line.place }, { ...service, title }),
  };
}

/** A quorum that all servers together cannot reach would never be there. */
function readQuorum(
  section: Section,
  realServers: readonly RealServer[],
): Pick<VirtualServer, 'quorum' | 'hysteresis'> {
  const total = realServers.reduce((sum, { weight }) => sum + weight, 0);
  const max = Math.max(1, total);
  const quorum = section.integer('quorum', { min: 1, max, otherwise: 1, outside: [1, max] }) ?? 1;
  const most = quorum - 1;
  const limits = { min: 0, max: most, otherwise: 0, outside: [0, most] } as const;
  return { quorum, hysteresis: section.integer('hysteresis', limits) ?? 0 };
}

/** keepalived's default is UDP. A check that connects over TCP says that this is not meant. */
function readProtocol(
  section: Section,
  realServers: readonly RealServer[],
): VirtualServer['protocol'] {
  const written = section.choice('protocol', PROTOCOLS, 'the default counts');
  if (written !== null) return written;
  const isTcp = realServers.some(({ checks }) => checks.some(({ kind }) => kind !== 'misc'));
  section.diagnostics.warn(section.place, {
    what: 'the virtual server has no protocol',
    instead: isTcp ? 'it is TCP, as its checks are' : 'it is UDP',
    keepalived: isTcp ? 'takes UDP' : null,
    remedy: 'add protocol TCP, or protocol UDP',
  });
  return isTcp ? 'TCP' : 'UDP';
}

/** @param isRequired whether IPVS accepts the service only with persistence */
function readPersistence(section: Section, isRequired: boolean): number | null {
  const line = section.last('persistence_timeout');
  if (line === null && isRequired) {
    section.diagnostics.warn(section.place, {
      what: `${section.title} has neither a port nor persistence_timeout`,
      instead: `a client stays on its server for ${DEFAULT_PERSISTENCE_SECONDS} s`,
      remedy: 'add one of them',
    });
    return DEFAULT_PERSISTENCE_SECONDS;
  }
  // As in keepalived, the granularity implies persistence.
  if (line === null && section.has('persistence_granularity')) return DEFAULT_PERSISTENCE_SECONDS;
  if (line !== null && line.values.length === 0) return DEFAULT_PERSISTENCE_SECONDS;
  if (line?.values[0] === '0') {
    section.diagnostics.note(line.place, {
      what: 'keepalived does not accept persistence_timeout 0',
      instead: 'each connection is on its own, as there',
    });
    return null;
  }
  const range = { min: 1, max: 2_678_400, otherwise: DEFAULT_PERSISTENCE_SECONDS };
  return section.integer('persistence_timeout', range);
}

type Service = {
  readonly family: 4 | 6;
  readonly port: number;
  /** Whether another port of a server is replaced without a warning. */
  readonly mayDiffer: boolean;
  readonly diagnostics: Diagnostics;
};

/** Returns the real servers that a virtual server can have, with the ports that they must have. */
function fitRealServers(servers: readonly RealServer[], service: Service): readonly RealServer[] {
  const known = new Set<string>();
  return servers.flatMap((server) => {
    const { ip, forwarding, place } = server;
    const skip = (what: string, remedy: string): [] => {
      service.diagnostics.warn(place, { what, instead: 'it is skipped', remedy });
      return [];
    };
    if (forwarding !== 'TUN' && parseIp(ip)?.family !== service.family) {
      return skip(
        `real_server ${ip} and its virtual server mix IPv4 and IPv6`,
        'use addresses of one family',
      );
    }
    const port = fitPort(server, { ...service, title: `real_server ${ip}` });
    const key = `${ip} ${port}`;
    if (known.has(key)) return skip(`real_server ${ip} ${port} is there twice`, 'remove one');
    known.add(key);
    return [{ ...server, port }];
  });
}

/** Returns the port that a server must have: only NAT can change the one of a packet. */
function fitPort(
  server: Pick<RealServer, 'port' | 'forwarding' | 'place'>,
  service: Omit<Service, 'family'> & { readonly title: string },
): number {
  const { port, forwarding, place } = server;
  if (forwarding === 'NAT' || port === service.port) return port;
  if (service.mayDiffer) return service.port;
  service.diagnostics.warn(place, {
    what: `${service.title} has port ${port}, but ${forwarding} cannot change ports`,
    instead: `port ${service.port} of the virtual server counts`,
    remedy: `write port ${service.port}, or use NAT`,
  });
  return service.port;
}
