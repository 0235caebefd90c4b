import { nearestName } from '../../../lib/nearest-name.ts';
import { type Diagnostics, locationText, type SourceLocation } from '../diagnostics.ts';
import { withZone } from '../ip-address.ts';
import {
  ipsOf,
  type StaticSettings,
  type SyncGroup,
  type VipConfig,
  type VirtualAddress,
  type VirtualServer,
  type VrrpInstance,
} from '../model.ts';
import { canAskPeers, readOkapiSettings } from '../okapi-settings.ts';
import { Section } from '../section.ts';
import { checkSizeLimits } from '../size-limits.ts';
import type { SourceLine } from '../source-lines.ts';
import type { Statement } from '../statement.ts';
import { RoutingReader } from '../values/read-routing.ts';
import { readServiceGroups } from '../values/read-service-targets.ts';
import {
  type Definition,
  type Definitions,
  definitionKey,
  readTrackers,
  type TrackingContext,
} from '../values/read-trackers.ts';
import { isAddress, readVirtualAddress } from '../values/read-virtual-address.ts';
import { buildFileCheck, buildProcessCheck, buildScriptCheck } from './build-checks.ts';
import { buildGlobal, type GlobalDefaults } from './build-global.ts';
import { buildInstance, readNotify } from './build-instance.ts';
import { buildAllVirtualServers } from './build-virtual-server.ts';

/** Words that are followed by the name of an interface. */
const BEFORE_INTERFACE = /^(?:interface|dev|iif|oif)$/;

/** Returns what the statements of a configuration say, and reports what they cannot mean. */
export function buildConfig(
  written: readonly Statement[],
  options: {
    readonly okapiLines: readonly SourceLine[];
    readonly hostName: string;
    readonly diagnostics: Diagnostics;
  },
): VipConfig {
  const { diagnostics, hostName, okapiLines } = options;
  const statements = replaceVmacInterfaces(written, diagnostics);
  const top = sectionOf('', statements, diagnostics);
  const order = new Map(statements.map(({ place }, index) => [place, index]));
  const indexOf = (place: SourceLocation): number => order.get(place) ?? 0;
  const globals = top.all('global_defs').flatMap(({ block }) => block ?? []);
  const globalDefs = sectionOf('global_defs', globals, diagnostics);
  const defaults = buildGlobal(globalDefs, hostName);
  const definitions = readDefinitions(top, defaults, indexOf);
  const shared = { defaults, definitions };
  const routing = new RoutingReader();
  const built = top.sections('vrrp_instance').flatMap((section) => {
    return buildInstance(section, { ...shared, routing, index: indexOf(section.place) }) ?? [];
  });
  const single = withoutConflicts(built, diagnostics);
  const syncGroups = top.sections('vrrp_sync_group').flatMap((section) => {
    const index = indexOf(section.place);
    return buildSyncGroup(section, { ...shared, index }, single) ?? [];
  });
  const instances = single.map((it) => withoutWeights(it, syncGroups, diagnostics));
  const groups = readServiceGroups(top.all('virtual_server_group'), diagnostics);
  const builtServers = buildAllVirtualServers(top.sections('virtual_server'), { defaults, groups });
  const virtualServers = withoutRepetition(builtServers, diagnostics);
  reportForeignAddresses(virtualServers, instances, diagnostics);
  if (instances.length === 0 && virtualServers.length === 0) {
    diagnostics.warn(null, {
      what: 'the configuration has no vrrp_instance and no virtual_server',
      instead: 'there is nothing to do',
      remedy: 'add a block vrrp_instance',
    });
  }
  const okapi = readOkapiSettings(okapiLines, {
    smtpPort: defaults.settings.mail.port,
    diagnostics,
  });
  checkSizeLimits({ instances, okapi }, diagnostics);
  for (const { place } of instances.filter(({ noAccept }) => noAccept && okapi.fence === 'none')) {
    diagnostics.warn(place, {
      what: 'no_accept needs nftables, which @okapi fence none switches off',
      instead: 'the addresses accept packets on every port',
      remedy: 'remove @okapi fence none, or drop the packets in the firewall',
    });
  }
  for (const instance of instances) {
    if (okapi.onEnsembleLoss !== 'ask_peers' || canAskPeers(instance)) continue;
    diagnostics.warn(instance.place, {
      what: 'ask_peers needs unicast_src_ip, unicast_peer and auth_pass',
      instead: 'this instance releases its addresses when the ensemble is lost',
      remedy: 'add these settings to the instance',
    });
  }
  return {
    okapi,
    global: defaults.settings,
    instances,
    syncGroups,
    checks: usedChecks(definitions, [...built, ...syncGroups], diagnostics),
    virtualServers,
    static: buildStatic(top, { device: globalDefs.text('default_interface'), instances, routing }),
  };
}

function withoutRepetition(
  servers: readonly VirtualServer[],
  diagnostics: Diagnostics,
): readonly VirtualServer[] {
  const known = new Map<string, VirtualServer>();
  for (const server of servers) {
    const key = `${server.protocol} ${server.ip} ${server.port} ${server.fwmark}`;
    const name =
      server.fwmark === undefined ? `${server.ip} ${server.port}` : `fwmark ${server.fwmark}`;
    const first = known.get(key);
    if (first === undefined) known.set(key, server);
    else {
      diagnostics.warn(server.place, {
        what: `virtual_server ${name} exists already, at ${locationText(first.place)}`,
        instead: 'this one does not start',
        remedy: 'move its real servers there',
      });
    }
  }
  return [...known.values()];
}

/** A typing error in the address is a virtual server without clients. */
function reportForeignAddresses(
  servers: readonly VirtualServer[],
  instances: readonly VrrpInstance[],
  diagnostics: Diagnostics,
): void {
  const ips = new Set(ipsOf(instances));
  for (const { ip, fwmark, place } of servers) {
    if (ips.size === 0 || ips.has(ip) || fwmark !== undefined) continue;
    diagnostics.note(place, {
      what: `no vrrp_instance has the address ${ip} of this virtual server`,
      instead: 'it works on machines that have the address in another way',
    });
  }
}

function sectionOf(word: string, block: readonly Statement[], diagnostics: Diagnostics): Section {
  const place = block[0]?.place ?? { file: '', line: 1 };
  return new Section({ word, values: [], rest: '', block, place }, diagnostics);
}

function readDefinitions(
  top: Section,
  { scriptUser }: GlobalDefaults,
  indexOf: (place: SourceLocation) => number,
): Definitions {
  const files = [...top.sections('track_file'), ...top.sections('vrrp_track_file')];
  const found = [
    ...top.sections('vrrp_script').map((it) => buildScriptCheck(it, scriptUser)),
    ...top.sections('vrrp_track_process').map(buildProcessCheck),
    ...files.map(buildFileCheck),
  ];
  const definitions = new Map<string, Definition>();
  for (const definition of found) {
    if (definition === null) continue;
    const { check } = definition;
    const key = definitionKey(check);
    const first = definitions.get(key);
    if (first === undefined) {
      definitions.set(key, { ...definition, index: indexOf(check.place) });
      continue;
    }
    top.diagnostics.warn(check.place, {
      what: `the check ${check.name} exists already, at ${locationText(first.check.place)}`,
      instead: 'this one is not used',
      remedy: 'give it another name, or remove it',
    });
  }
  return definitions;
}

/** Leaves out the weighted trackers of an instance in a group, whose members change together. */
function withoutWeights(
  instance: VrrpInstance,
  groups: readonly SyncGroup[],
  diagnostics: Diagnostics,
): VrrpInstance {
  const group = groups.find(({ members }) => members.includes(instance.name));
  if (group === undefined) return instance;
  for (const { name, weight, place } of instance.trackers) {
    if (weight === 0) continue;
    diagnostics.warn(place, {
      what: `${name} has a weight, but ${instance.name} is in vrrp_sync_group ${group.name}`,
      instead: 'the check is not used',
      remedy: 'track it in the group, or without a weight',
    });
  }
  return { ...instance, trackers: instance.trackers.filter(({ weight }) => weight === 0) };
}

function usedChecks(
  definitions: Definitions,
  users: readonly Pick<VrrpInstance, 'trackers'>[],
  diagnostics: Diagnostics,
): VipConfig['checks'] {
  const used = new Set(users.flatMap(({ trackers }) => trackers.map(definitionKey)));
  const checks: VipConfig['checks'][number][] = [];
  for (const [key, { check }] of definitions) {
    if (used.has(key)) checks.push(check);
    else {
      diagnostics.warn(check.place, {
        what: `nothing tracks the check ${check.name}`,
        instead: 'it is not run',
        remedy: 'name it in the track_script of an instance, or remove it',
      });
    }
  }
  return checks;
}

/** Returns the addresses, routes and rules of the top level, which need no lease. */
function buildStatic(
  top: Section,
  options: {
    /** The value of `default_interface`; null if there is none. */
    readonly device: string | null;
    readonly instances: readonly VrrpInstance[];
    readonly routing: RoutingReader;
  },
): StaticSettings {
  const { diagnostics } = top;
  const leased = ipsOf(options.instances);
  const addresses = top.items('static_ipaddress', isAddress).flatMap((line) => {
    // The block `track_group` has a warning of its own.
    const values = line.values.filter((it, at, all) => ![it, all[at - 1]].includes('track_group'));
    // keepalived's default.
    const address = readVirtualAddress({ ...line, values }, options.device ?? 'eth0', diagnostics);
    if (address === null || !leased.includes(address.ip)) return address ?? [];
    diagnostics.warn(line.place, {
      what: `${address.ip} is both static and virtual`,
      instead: 'only the holder of the lease has it',
      remedy: 'remove this line',
    });
    return [];
  });
  return { addresses, routing: options.routing.read(top, 'static') };
}

/** Returns the group of a block `vrrp_sync_group`; null if none of its instances exists. */
function buildSyncGroup(
  section: Section,
  options: TrackingContext & { readonly defaults: GlobalDefaults },
  instances: readonly VrrpInstance[],
): SyncGroup | null {
  const { diagnostics, place } = section;
  const { defaults } = options;
  const [name = ''] = section.values;
  const names = instances.map((it) => it.name);
  const members: string[] = [];
  for (const { text: word, place: at } of section.listWords('group')) {
    if (names.includes(word)) {
      members.push(word);
      continue;
    }
    const meant = nearestName(word, names);
    diagnostics.warn(at, {
      what: `vrrp_sync_group ${name} contains ${word}, which is no instance that runs`,
      instead: 'the group has only the others',
      remedy: meant === undefined ? 'remove it' : `did you mean ${meant}?`,
    });
  }
  if (members.length === 0) {
    diagnostics.warn(place, {
      what: `vrrp_sync_group ${name} has no instance`,
      instead: 'there is no such group',
      remedy: 'list its instances in group { }',
    });
    return null;
  }
  return {
    name,
    members,
    trackers: readTrackers(section, options),
    notify: readNotify(section, defaults.scriptUser),
    smtpAlert: section.flag('smtp_alert') ?? defaults.smtpAlertVrrp,
    notifiesPriority: section.flag('notify_priority_changes'),
    place,
  };
}

/** Leaves out instances whose name or address an earlier one has. */
function withoutConflicts(
  instances: readonly VrrpInstance[],
  diagnostics: Diagnostics,
): readonly VrrpInstance[] {
  const byName = new Map<string, VrrpInstance>();
  const byIp = new Map<string, { readonly owner: string; readonly address: VirtualAddress }>();
  const byRouterId = new Map<string, VrrpInstance>();
  // More than 255 instances of a link must share numbers, and one warning says it.
  const warnedLinks = new Set<string>();
  for (const instance of instances) {
    const { name, place, addresses, virtualRouterId } = instance;
    const twin = byName.get(name);
    if (twin !== undefined) {
      diagnostics.warn(place, {
        what: `the instance ${name} exists already, at ${locationText(twin.place)}`,
        instead: 'this one does not start',
        remedy: 'give it another name, or remove it',
      });
      continue;
    }
    const shared = addresses.map((it) => byIp.get(withZone(it))).find((it) => it !== undefined);
    if (shared !== undefined) {
      const { owner, address } = shared;
      diagnostics.warn(place, {
        what: `${address.ip} belongs to the instance ${owner}, too, at ${locationText(address.place)}`,
        instead: `${name} does not start`,
        keepalived: 'runs both, which take the address from each other',
        remedy: 'remove the address from one of them',
      });
      continue;
    }
    const link = `${instance.interface} ${addresses[0]?.family}`;
    const id = `${link} ${virtualRouterId}`;
    const neighbour = byRouterId.get(id);
    if (neighbour !== undefined && virtualRouterId !== null && !warnedLinks.has(link)) {
      warnedLinks.add(link);
      diagnostics.warn(instance.places.get('virtual_router_id') ?? place, {
        what: `${neighbour.name} has virtual_router_id ${virtualRouterId}, too`,
        instead: 'both run; okapi vip does not need the number',
        keepalived: 'does not start',
        remedy: 'give each instance of an interface its own number',
      });
    }
    byName.set(name, instance);
    byRouterId.set(id, instance);
    for (const address of addresses) byIp.set(withZone(address), { owner: name, address });
  }
  return [...byName.values()];
}

/**
 * Returns the statements with each interface that keepalived creates for `use_vmac` or
 * `use_ipvlan`, such as `vrrp.51`, replaced by the interface below it. `okapi vip` creates none,
 * and an instance that waited for one would never hold its addresses.
 */
function replaceVmacInterfaces(
  statements: readonly Statement[],
  diagnostics: Diagnostics,
): readonly Statement[] {
  const parents = parentInterfaces(statements);
  const replace = (statement: Statement, owner: string): Statement => {
    const written = [statement.word, ...statement.values];
    const words = written.map((name, at) => {
      const parent = parents.get(name);
      const isInterface =
        owner === 'track_interface' || BEFORE_INTERFACE.test(written[at - 1] ?? '');
      if (parent === undefined || !isInterface) return name;
      diagnostics.warn(statement.place, {
        what: `okapi vip does not create the interface ${name}`,
        instead: `${parent} counts`,
        keepalived: 'creates it',
        remedy: `write ${parent}`,
      });
      return parent;
    });
    const block = statement.block?.map((it) => replace(it, statement.word)) ?? null;
    if (words.every((word, at) => word === written[at])) return { ...statement, block };
    const [word = '', ...values] = words;
    return { word, values, rest: values.join(' '), block, place: statement.place };
  };
  return parents.size === 0 ? statements : statements.map((it) => replace(it, ''));
}

/** Returns the interface of each instance by the name of the one that keepalived creates on it. */
function parentInterfaces(statements: readonly Statement[]): ReadonlyMap<string, string> {
  const blocksOf = (word: string): readonly (readonly Statement[])[] =>
    statements.filter((it) => it.word === word).map(({ block }) => block ?? []);
  const valuesOf = (block: readonly Statement[], word: string): readonly string[] | undefined =>
    block.findLast((it) => it.word === word)?.values;
  const [prefix = 'vrrp'] = valuesOf(blocksOf('global_defs').flat(), 'vmac_prefix') ?? [];
  const parents = new Map<string, string>();
  for (const block of blocksOf('vrrp_instance')) {
    const vmac = valuesOf(block, 'use_vmac') ?? valuesOf(block, 'use_ipvlan');
    const [parent] = valuesOf(block, 'interface') ?? [];
    if (vmac === undefined || parent === undefined) continue;
    const name = vmac[0] ?? `${prefix}.${valuesOf(block, 'virtual_router_id')?.[0]}`;
    if (name !== parent) parents.set(name, parent);
  }
  return parents;
}
