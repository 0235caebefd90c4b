import { parseIp } from '../ip-address.ts';
import type {
  Announcements,
  FifoSettings,
  GlobalSettings,
  ScriptUser,
  VrrpInstance,
} from '../model.ts';
import type { Section } from '../section.ts';
import { readCommand } from '../values/read-command.ts';

/** Settings of the whole file, with the defaults for its other blocks. */
export type GlobalDefaults = {
  readonly settings: GlobalSettings;
  readonly scriptUser: ScriptUser | null;
  readonly announcements: Announcements;
  readonly multicastGroups: VrrpInstance['multicastGroups'];
  /** Whether instances mail their changes. */
  readonly smtpAlertVrrp: boolean;
  /** Whether real servers mail their changes. */
  readonly smtpAlertChecker: boolean;
};

const WORDS = [
  ['notify_fifo', 'all'],
  ['vrrp_notify_fifo', 'vrrp'],
  ['lvs_notify_fifo', 'lvs'],
] as const;

const PAUSE = { min: 0, max: 3600, otherwise: 0, refused: (seconds: number) => seconds === 0 };
const DELAY = { min: 0, max: 4294, otherwise: 0 };
/** RFC 5798, 5.1.1.2 and 5.1.2.2. */
const VRRP_GROUPS = { 4: '224.0.0.18', 6: 'ff02::12' } as const;
const DEFAULT_ANNOUNCEMENTS: Announcements = {
  delayMs: 5000,
  repeat: 5,
  refreshMs: 0,
  refreshRepeat: 1,
};

/** Returns the settings of `global_defs`. */
export function buildGlobal(section: Section, hostName: string): GlobalDefaults {
  reportStrict(section, 'vrrp_strict');
  const smtpAlert = section.flag('smtp_alert') ?? true;
  const [user, group = null] = section.last('script_user')?.values ?? [];
  const [server = '127.0.0.1', port] = section.last('smtp_server')?.values ?? [];
  // `host:port` is how other programs write it.
  const [, host = server, portOfHost] = /^([^:]+):(\d+)$/.exec(server) ?? [];
  const scriptUser = user === undefined ? null : { user, group: group?.replace(/^:/, '') ?? null };
  return {
    scriptUser,
    announcements: readAnnouncements(section, 'vrrp_garp_master', DEFAULT_ANNOUNCEMENTS),
    multicastGroups: readGroups(section, ['vrrp_mcast_group4', 'vrrp_mcast_group6'], VRRP_GROUPS),
    smtpAlertVrrp: section.flag('smtp_alert_vrrp') ?? smtpAlert,
    smtpAlertChecker: section.flag('smtp_alert_checker') ?? smtpAlert,
    settings: {
      routerId: section.text('router_id') ?? hostName,
      mail: {
        to: section
          .listWords('notification_email')
          .flatMap(({ text }) => text.split(/[,;]/))
          .filter((address) => address !== ''),
        from: section.last('notification_email_from')?.values.join(' ') || `keepalived@${hostName}`,
        host,
        port: Number(port ?? portOfHost ?? 25) || 25,
        connectTimeoutMs:
          section.millis('smtp_connect_timeout', { min: 1, max: 3600, otherwise: 30 }) ?? 30_000,
        heloName: section.text('smtp_helo_name') ?? hostName,
      },
      enableScriptSecurity: section.flag('enable_script_security') ?? false,
      garpIntervalMs: section.millis('vrrp_garp_interval', PAUSE) ?? 0,
      gnaIntervalMs: section.millis('vrrp_gna_interval', PAUSE) ?? 0,
      startupDelayMs: section.millis('vrrp_startup_delay', DELAY) ?? 0,
      delayAfterBootMs: section.millis('vrrp_delay_after_boot', DELAY) ?? 0,
      fifos: buildFifos(section, scriptUser),
      notifiesPriority: section.flag('vrrp_notify_priority_changes') ?? false,
      writesStatesOnReload: section.flag('fifo_write_vrrp_states_on_reload') ?? false,
    },
  };
}

/** Returns how a new holder announces an address. `prefix` is the first part of the words. */
export function readAnnouncements(
  section: Section,
  prefix: string,
  defaults: Announcements,
): Announcements {
  const seconds = { min: 0, max: 86_400, otherwise: 0 };
  const count = { min: 1, max: 1000, otherwise: 1, outside: [1, 1000] as const };
  return {
    delayMs: section.millis(`${prefix}_delay`, seconds) ?? defaults.delayMs,
    repeat: section.integer(`${prefix}_repeat`, count) ?? defaults.repeat,
    refreshMs: section.millis(`${prefix}_refresh`, seconds) ?? defaults.refreshMs,
    refreshRepeat: section.integer(`${prefix}_refresh_repeat`, count) ?? defaults.refreshRepeat,
  };
}

/** Returns the multicast groups of VRRP, of which each of `words` can replace one. */
export function readGroups(
  section: Section,
  words: readonly string[],
  defaults: VrrpInstance['multicastGroups'],
): VrrpInstance['multicastGroups'] {
  const groups = { ...defaults };
  for (const word of words) {
    const group = parseIp(section.last(word)?.values[0] ?? '');
    const isMulticast = /^(?:22[4-9]\.|23\d\.|ff\w\w:)/.test(group?.text ?? '');
    if (group !== null && isMulticast) groups[group.family] = group.text;
  }
  return groups;
}

/** Explains the word that makes addresses mute in keepalived. */
export function reportStrict(section: Section, word: 'vrrp_strict' | 'strict_mode'): void {
  const line = section.last(word);
  if (line === null || section.flag(word) === false) return;
  section.diagnostics.warn(line.place, {
    what: `${word} forbids what most configurations need`,
    instead: 'it has no effect; the address answers',
    keepalived:
      'drops every packet to the address, and ignores state MASTER, the password and preempt_delay',
    remedy: 'remove the line',
  });
}

/** Returns the FIFOs of `global_defs`. @param scriptUser the user of `script_user` */
function buildFifos(section: Section, scriptUser: ScriptUser | null): readonly FifoSettings[] {
  const { diagnostics } = section;
  const fifos: FifoSettings[] = [];
  for (const [word, events] of WORDS) {
    const path = section.text(word);
    const script = readCommand(section.last(`${word}_script`), {
      user: scriptUser,
      takesUser: true,
      diagnostics,
    });
    if (path === null) {
      if (script === null) continue;
      diagnostics.warn(script.place, {
        what: `${word}_script has no FIFO to read`,
        instead: 'it is not run',
        remedy: `add a line such as ${word} /run/${word}`,
      });
      continue;
    }
    const { values, place } = section.last(word)!;
    if (fifos.some((it) => it.path === path && it.events === 'all')) {
      diagnostics.warn(place, {
        what: `${word} names the same file as notify_fifo`,
        instead: 'only notify_fifo and its script count',
        remedy: 'remove the line, or name another file',
      });
      continue;
    }
    const [, user, group = null] = values;
    fifos.push({ path, events, owner: user === undefined ? scriptUser : { user, group }, script });
  }
  return fifos;
}
