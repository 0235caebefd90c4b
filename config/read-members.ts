import {
  parseGroupMembers,
  parseWeight,
  QuorumConfig,
  QuorumConfigError,
  type QuorumGroups,
} from '../election/membership/quorum-config.ts';
import { type ServerId, toServerId } from '../election/membership/server-id.ts';
import {
  parseServerLine,
  SERVER_LINE_FORM,
  type ServerLine,
} from '../election/membership/server-line.ts';
import { INT64_ZERO, int64FromHex } from '../protocol/int64.ts';
import type { Findings } from './config-error.ts';
import { findKey } from './keys/keys.ts';
import { parseFile } from './properties-file.ts';
import type { Setting } from './setting.ts';
import { Settings } from './settings.ts';
import { findSlip } from './value-slip.ts';

/** Members according to the lines of servers, groups and weights. */
export type Members = {
  /** Ascending by id. */
  readonly servers: readonly ServerLine[];
  /** Null if the lines form no ensemble: the server is standalone, or a line is invalid. */
  readonly quorum: QuorumConfig | null;
};

const NO_MEMBERS: Members = { servers: [], quorum: null };
const FAMILIES = ['server.N', 'group.N', 'weight.N'] as const;

/**
 * Reads these lines from zoo.cfg, or from `dynamicText`, the text of the file that
 * `dynamicConfigFile` names.
 *
 * They form an ensemble if there are two participants, or one and `standaloneEnabled=false`
 * (QuorumPeerConfig, `isDistributed`).
 */
export function readMembers(settings: Settings, dynamicText: string | null): Members {
  const dynamicFile = settings.value('dynamicConfigFile');
  if (dynamicFile === null) return membersOf(settings, settings, INT64_ZERO);
  const misplaced = FAMILIES.flatMap((family) => settings.family(family))[0];
  if (misplaced !== undefined) {
    const text = `${misplaced.name} is ignored because dynamicConfigFile is set; move it to ${dynamicFile}, or remove dynamicConfigFile`;
    settings.findings.error('CONFLICT', misplaced, misplaced.name, text);
    return NO_MEMBERS;
  }
  if (dynamicText === null) {
    const text = `dynamicConfigFile=${dynamicFile} cannot be read; name the file with the server lines`;
    settings.error('UNREADABLE', 'dynamicConfigFile', text);
    return NO_MEMBERS;
  }
  const lines = readDynamicFile(dynamicFile, dynamicText, settings.findings);
  return membersOf(settings, lines, versionOf(dynamicFile));
}

/**
 * Reads the file of the server lines. Apache's server writes only the lines of members to it, and
 * the version to its name.
 */
function readDynamicFile(file: string, text: string, findings: Findings): Settings {
  const properties = parseFile(text, file, findings).filter(({ key, line }) => {
    const family = findKey(key)?.name;
    // `Settings` reports families in another case.
    if (FAMILIES.some((name) => name === family) || /^(server|group|weight)\./i.test(key))
      return true;
    const remedy =
      key === 'version'
        ? 'remove it, because the name of the file contains it'
        : 'move it to zoo.cfg';
    const message = `${key} does not belong in the file of the server lines; ${remedy}`;
    findings.error('CONFLICT', { source: file, line }, key, message);
    return false;
  });
  return new Settings({ file, properties, systemProperties: new Map() }, findings);
}

/**
 * Returns the version in a file name: 0x10000001f for `zoo.cfg.dynamic.10000001f`, and 0 without a
 * number.
 */
function versionOf(file: string): QuorumConfig['version'] {
  return int64FromHex(file.slice(file.lastIndexOf('.') + 1)) ?? INT64_ZERO;
}

function membersOf(settings: Settings, lines: Settings, version: QuorumConfig['version']): Members {
  const servers = readServers(lines);
  const hierarchy = readHierarchy(lines);
  if (servers === undefined || hierarchy === undefined) return NO_MEMBERS;
  if (!isEnsemble(servers, settings, lines)) return { servers, quorum: null };
  try {
    return { servers, quorum: new QuorumConfig({ version, servers, hierarchy }) };
  } catch (error) {
    if (!(error instanceof QuorumConfigError)) throw error;
    const place = lines.family('group.N')[0] ?? lines.family('weight.N')[0]!;
    settings.findings.error('CONFLICT', place, 'group.N', error.message);
    return { servers, quorum: null };
  }
}

/** Returns the server lines; undefined if one is invalid. */
function readServers(lines: Settings): readonly ServerLine[] | undefined {
  const settings = lines.family('server.N');
  const servers: ServerLine[] = [];
  for (const setting of settings) {
    const { name, text, raw } = setting;
    const id = numberOf(setting, lines.findings);
    if (id === undefined) continue;
    const line = parseServerLine(id, text);
    const slip = typeof line === 'string' ? findSlip(raw) : null;
    if (slip !== null && typeof parseServerLine(id, slip.meant ?? '') !== 'string') {
      const message = `${name}=${text} is not accepted: ${slip.why}; write ${name}=${slip.meant}`;
      lines.findings.error('BAD_VALUE', setting, name, message);
    } else if (typeof line === 'string') {
      const remedy = `write ${SERVER_LINE_FORM}`;
      lines.findings.error('BAD_VALUE', setting, name, `${name}=${text} ${line}; ${remedy}`);
    } else {
      servers.push(line);
    }
  }
  return servers.length < settings.length ? undefined : servers.sort((a, b) => a.id - b.id);
}

/** Returns the groups; null if there are none, and undefined if a line is invalid. */
function readHierarchy(lines: Settings): QuorumGroups | null | undefined {
  const groupLines = lines.family('group.N');
  const weightLines = lines.family('weight.N');
  if (groupLines.length + weightLines.length === 0) return null;
  const groups = new Map<number, readonly ServerId[]>();
  const weights = new Map<ServerId, number>();
  for (const setting of groupLines) {
    const group = numberOf(setting, lines.findings);
    const members = parseGroupMembers(setting.text);
    if (members === undefined)
      refuse(setting, 'the ids of its servers, as in 1:2:3', lines.findings);
    else if (group !== undefined) groups.set(group, members);
  }
  for (const setting of weightLines) {
    const id = numberOf(setting, lines.findings);
    const weight = parseWeight(setting.text);
    if (weight === undefined) refuse(setting, 'a whole number from 0', lines.findings);
    else if (id !== undefined) weights.set(toServerId(id), weight);
  }
  const isWhole = groups.size === groupLines.length && weights.size === weightLines.length;
  return isWhole ? { groups, weights } : undefined;
}

/** Returns the N of `server.N`; undefined if it is not a number. */
function numberOf(setting: Setting, findings: Findings): number | undefined {
  const { name } = setting;
  const [family = '', digits = ''] = name.split(/\.(.*)/s);
  if (/^\d{1,15}$/.test(digits)) return Number(digits);
  const remedy = `write ${family}.1, ${family}.2 and so on`;
  findings.error('BAD_VALUE', setting, name, `${name} has no number after the dot; ${remedy}`);
  return undefined;
}

function refuse(setting: Setting, expected: string, findings: Findings): void {
  const { name, text } = setting;
  findings.error('BAD_VALUE', setting, name, `${name}=${text} is not accepted; write ${expected}`);
}

function isEnsemble(servers: readonly ServerLine[], settings: Settings, lines: Settings): boolean {
  const observers = servers.filter(({ role }) => role === 'observer');
  const participantCount = servers.length - observers.length;
  if (participantCount > 1) return true;
  if (!settings.value('standaloneEnabled')) {
    if (participantCount === 1) return true;
    const text =
      'standaloneEnabled=false needs a participant; add server.1=host:2888:3888, or remove it';
    settings.error('CONFLICT', 'standaloneEnabled', text);
    return false;
  }
  if (observers.length === 0) return false;
  const place = lines
    .family('server.N')
    .find((line) => Number(line.name.slice('server.'.length)) === observers[0]!.id)!;
  const { name } = place;
  const there = participantCount === 0 ? 'no participant' : 'one participant';
  const alone = participantCount === 0 ? '' : ', or standaloneEnabled=false for an ensemble of one';
  const text = `${name} is an observer, but there is ${there}, which is not an ensemble; add server lines of participants${alone}`;
  settings.findings.error('CONFLICT', place, name, text);
  return false;
}
