import type { SourceLocation } from '../diagnostics.ts';
import { parseIp, withZone } from '../ip-address.ts';
import type {
  NotifyCommands,
  ScriptUser,
  Tracker,
  VirtualAddress,
  VrrpInstance,
} from '../model.ts';
import type { Section } from '../section.ts';
import { readCommand } from '../values/read-command.ts';
import type { RoutingReader } from '../values/read-routing.ts';
import { readTrackers, type TrackingContext } from '../values/read-trackers.ts';
import { isAddress, readVirtualAddress } from '../values/read-virtual-address.ts';
import {
  type GlobalDefaults,
  readAnnouncements,
  readGroups,
  reportStrict,
} from './build-global.ts';

const MIN_LEASE_MS = 1000;
const PASSWORD_LENGTH = 8;
/** Priority of the owner of an address, which no check changes. */
const OWNER_PRIORITY = 255;
const DEFAULT_PRIORITY = 100;

/** Returns the instance of a block `vrrp_instance`; null if it cannot run. */
export function buildInstance(
  section: Section,
  options: TrackingContext & { readonly defaults: GlobalDefaults; readonly routing: RoutingReader },
): VrrpInstance | null {
  const { diagnostics, place, places } = section;
  const { defaults } = options;
  const [name] = section.values;
  if (name === undefined) {
    diagnostics.warn(place, {
      what: 'vrrp_instance has no name',
      instead: 'the instance does not start',
      remedy: 'write the name before the {',
    });
    return null;
  }
  reportStrict(section, 'strict_mode');
  const device = readInterface(section);
  const { addresses, devices } = readAddresses(section, device);
  if (addresses.length === 0 && section.has('virtual_ipaddress')) {
    diagnostics.warn(place, {
      what: `${name} has no valid address`,
      instead: 'the instance does not start',
      remedy: 'correct its virtual_ipaddress',
    });
    return null;
  }
  const routing = options.routing.read(section, 'virtual');
  for (const { trackedDevice, place: line } of routing) {
    if (trackedDevice !== null && !devices.has(trackedDevice)) devices.set(trackedDevice, line);
  }
  const startsAsMaster = readState(section);
  const advertIntervalMs =
    section.millis('advert_int', { min: 0.01, max: 255, otherwise: 1 }) ?? 1000;
  const trackers = readTrackers(section, options);
  const priority = readPriority(section) ?? (startsAsMaster ? OWNER_PRIORITY : DEFAULT_PRIORITY);
  return {
    name,
    interface: device,
    virtualRouterId: readRouterId(section),
    priority,
    startsAsMaster,
    advertIntervalMs,
    leaseMs: Math.max(3 * advertIntervalMs, MIN_LEASE_MS),
    password: readPassword(section),
    addresses,
    routing,
    noAccept: readNoAccept(section) && priority !== OWNER_PRIORITY,
    ...readPreemption(section, startsAsMaster || priority === OWNER_PRIORITY),
    trackers: [...trackers, ...implicitTrackers(section, { trackers, devices, device })],
    unicastSourceIp: parseIp(section.text('unicast_src_ip') ?? '')?.text ?? null,
    unicastPeers: section
      .items('unicast_peer', isAddress)
      .flatMap(({ word }) => parseIp(word)?.text ?? []),
    multicastGroups: readGroups(section, ['mcast_dst_ip'], defaults.multicastGroups),
    notify: readNotify(section, defaults.scriptUser),
    smtpAlert: section.flag('smtp_alert') ?? defaults.smtpAlertVrrp,
    notifiesPriority: section.flag('notify_priority_changes'),
    announcements: readAnnouncements(section, 'garp_master', defaults.announcements),
    place,
    places,
  };
}

/** As in keepalived, the later one of `accept` and `no_accept` counts. */
function readNoAccept(section: Section): boolean {
  const [accept, noAccept] = [section.last('accept'), section.last('no_accept')];
  return noAccept !== null && (accept === null || accept.place.line < noAccept.place.line);
}

function readInterface(section: Section): string | null {
  const name = section.text('interface');
  if (name === null || parseIp(name.split('/')[0]!) === null) return name;
  section.diagnostics.warn(section.last('interface')!.place, {
    what: `interface ${name} is an address`,
    instead: 'the instance has no interface',
    keepalived: 'does not start',
    remedy: 'write the name that ip address shows, such as eth0',
  });
  return null;
}

function readState(section: Section): boolean {
  // As in keepalived, a later BACKUP does not take MASTER back.
  const isMaster = section.all('state').some(({ values }) => /^master$/i.test(values[0] ?? ''));
  const state = section.choice('state', ['MASTER', 'BACKUP'], 'it starts as BACKUP');
  return isMaster || state === 'MASTER';
}

function readPriority(section: Section): number | null {
  // Above the range, the highest priority that checks can change.
  const outside = [1, OWNER_PRIORITY - 1] as const;
  const range = { min: 1, max: OWNER_PRIORITY, otherwise: DEFAULT_PRIORITY, outside };
  return section.integer('priority', range);
}

function readRouterId(section: Section): number | null {
  const otherwiseText = 'the instance runs without one';
  const range = { min: 1, max: 255, otherwise: 0, otherwiseText };
  const id = section.integer('virtual_router_id', range);
  if (id === null) {
    section.diagnostics.note(section.place, {
      what: `${section.values[0]} has no virtual_router_id`,
      instead: 'it runs without one',
      keepalived: 'does not start',
    });
  }
  return id === 0 ? null : id;
}

function readPassword(section: Section): string | null {
  const [authentication] = section.sections('authentication').slice(-1);
  const password = authentication?.text('auth_pass') ?? null;
  if (authentication !== undefined && !authentication.has('auth_pass')) {
    section.diagnostics.warn(authentication.place, {
      what: 'authentication has no auth_pass',
      instead: 'there is no password',
      remedy: 'add auth_pass on every machine, or remove the block',
    });
  }
  if (password !== null && password.length > PASSWORD_LENGTH) {
    section.diagnostics.note(authentication!.last('auth_pass')!.place, {
      what: `the password is longer than ${PASSWORD_LENGTH} characters`,
      instead: `the first ${PASSWORD_LENGTH} count, as in keepalived`,
    });
  }
  return password?.slice(0, PASSWORD_LENGTH) ?? null;
}

function readPreemption(
  section: Section,
  isMaster: boolean,
): Pick<VrrpInstance, 'nopreempt' | 'preemptDelayMs'> {
  const nopreempt = section.has('nopreempt') && !section.has('preempt');
  const delay = section.millis('preempt_delay', { min: 0, max: 1000, otherwise: 0 }) ?? 0;
  const word = nopreempt ? 'nopreempt' : 'preempt_delay';
  if (isMaster && (nopreempt || delay > 0)) {
    section.diagnostics.warn(section.last(word)!.place, {
      what: `${word} stands beside state MASTER or priority 255`,
      instead: 'it counts',
      keepalived: 'ignores it, and takes the address back at once',
      remedy: 'write state BACKUP on every machine',
    });
  }
  return { nopreempt, preemptDelayMs: delay };
}

/**
 * Returns the addresses, and the interfaces that must be up for them, with the lines that name
 * them.
 */
function readAddresses(section: Section, device: string | null) {
  const { diagnostics } = section;
  const addresses: VirtualAddress[] = [];
  const devices = new Map<string, SourceLocation>();
  const lines = ['virtual_ipaddress', 'virtual_ipaddress_excluded'].flatMap((word) =>
    section.items(word, isAddress),
  );
  for (const line of lines) {
    const address = readVirtualAddress(line, device, diagnostics);
    if (address === null) continue;
    if (addresses.some((it) => withZone(it) === withZone(address))) {
      diagnostics.warn(line.place, {
        what: `${address.ip} is given twice`,
        instead: 'the first line counts',
        remedy: 'remove this one',
      });
      continue;
    }
    addresses.push(address);
    if (!line.values.includes('no_track')) devices.set(address.device, line.place);
  }
  return { addresses, devices };
}

/** Returns trackers of the interfaces that keepalived tracks implicitly. */
function implicitTrackers(
  section: Section,
  known: {
    readonly trackers: readonly Tracker[];
    /** Interfaces of the addresses, routes and rules. */
    readonly devices: ReadonlyMap<string, SourceLocation>;
    /** Interface of the instance. */
    readonly device: string | null;
  },
): readonly Tracker[] {
  const watched = new Map(known.devices);
  if (known.device !== null) {
    if (section.has('dont_track_primary')) watched.delete(known.device);
    else watched.set(known.device, section.last('interface')!.place);
  }
  for (const { kind, name } of known.trackers) if (kind === 'interface') watched.delete(name);
  return [...watched].map(([name, place]) => {
    return { kind: 'interface', name, weight: 0, isReversed: false, place };
  });
}

/** Returns the scripts that run when an instance or a group changes its state. */
export function readNotify(section: Section, user: ScriptUser | null): NotifyCommands {
  const read = (word: string): NotifyCommands['any'] => {
    // As in keepalived, the first line of a script counts.
    const [first = null, second] = section.all(word);
    if (second !== undefined) {
      section.diagnostics.warn(second.place, {
        what: `${word} is given twice`,
        instead: 'the first line counts',
        remedy: 'call both programs in one script',
      });
    }
    return readCommand(first, { user, takesUser: true, diagnostics: section.diagnostics });
  };
  return {
    master: read('notify_master'),
    backup: read('notify_backup'),
    fault: read('notify_fault'),
    stop: read('notify_stop'),
    any: read('notify'),
  };
}
