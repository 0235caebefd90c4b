import type { Diagnostics } from '../diagnostics.ts';
import type { SyncGroup, VipConfig, VirtualServer, VrrpInstance } from '../model.ts';
import { canAskPeers, readOkapiSettings } from '../okapi-settings.ts';
import { Section } from '../section.ts';
import type { SourceLine } from '../source-lines.ts';
import { locationText, type SourceLocation } from '../source-location.ts';
import type { Statement } from '../statement.ts';
import { RoutingReader } from '../values/read-routing.ts';
import { readServiceGroups } from '../values/read-service-targets.ts';
import { type Definition, type Definitions, definitionKey } from '../values/read-trackers.ts';
import { buildFileCheck, buildProcessCheck, buildScriptCheck } from './build-checks.ts';
import { buildGlobal, type GlobalDefaults } from './build-global.ts';
import { buildInstance } from './build-instance.ts';
import { buildStatic } from './build-static.ts';
import { buildSyncGroup } from './build-sync-group.ts';
import { buildVirtualServers } from './build-virtual-server.ts';
import { withoutConflicts } from './instance-conflicts.ts';
import { replaceVmacInterfaces } from './vmac-interfaces.ts';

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
  const definitions = readDefinitions(top, { defaults, indexOf });
  const shared = { defaults, definitions };
  const routing = new RoutingReader();
  const built = top.sections('vrrp_instance').flatMap((section) => {
    return buildInstance(section, { ...shared, routing, index: indexOf(section.place) }) ?? [];
  });
  const single = withoutConflicts(built, diagnostics);
  const syncGroups = top.sections('vrrp_sync_group').flatMap((section) => {
    const index = indexOf(section.place);
    return buildSyncGroup(section, { ...shared, index, instances: single }) ?? [];
  });
  const instances = single.map((it) => withoutWeights(it, syncGroups, diagnostics));
  const groups = readServiceGroups(top.all('virtual_server_group'), diagnostics);
  const builtServers = top.sections('virtual_server').flatMap((section) => {
    return buildVirtualServers(section, { defaults, groups });
  });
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
  const ips = new Set(instances.flatMap(({ addresses }) => addresses.map(({ ip }) => ip)));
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
  options: {
    readonly defaults: GlobalDefaults;
    readonly indexOf: (place: SourceLocation) => number;
  },
): Definitions {
  const files = [...top.sections('track_file'), ...top.sections('vrrp_track_file')];
  const found = [
    ...top.sections('vrrp_script').map((it) => buildScriptCheck(it, options.defaults.scriptUser)),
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
      definitions.set(key, { ...definition, index: options.indexOf(check.place) });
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
