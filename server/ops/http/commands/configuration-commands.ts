/** The replies about the process and its configuration. None contains a secret. */
import type { Int64 } from 'jute-ts';
import { PARSED } from '../../../../config/apache-value.ts';
import type { GivenSetting } from '../../../../config/given-settings.ts';
import type { Environment, ServingStatus } from '../../../server-status.ts';
import type { CommandHost } from '../../admin/command-host.ts';
import type { HttpRequest } from '../http-message.ts';
import type { CommandOutcome } from './command-reply.ts';
import { JsonNumber, type JsonObject } from './json-text.ts';

/**
 * Keys of zoo.cfg that Apache's server uses itself, besides `PARSED`. It exports every other one as
 * a system property `zookeeper.<key>`.
 */
const USED_FAMILY =
  /^(metricsProvider\.|quorum\.|jvm\.pause\.|multiAddress\.(enabled|reachabilityCheck(Enabled|TimeoutMs))$)/;

/** Properties in `envi` that are no system properties of Java. */
const NO_PROPERTY = /^(zookeeper|host|os\.memory|node)\./;

export function readOnlyFields({ mode }: ServingStatus): JsonObject {
  return { read_only: mode === 'read-only' };
}

export function dirsFields({ conf }: ServingStatus): JsonObject {
  return { datadir_size: conf.dataDirBytes, logdir_size: conf.dataLogDirBytes };
}

export function environmentFields(host: CommandHost): JsonObject {
  return Object.fromEntries(host.status().environment);
}

export function propertyFields(host: CommandHost): JsonObject {
  return Object.fromEntries(exportedProperties(host.settings, host.status().environment));
}

export function traceMaskFields(host: CommandHost): JsonObject {
  return { tracemask: JsonNumber.long(host.status().traceMask) };
}

export function confFields({ conf }: ServingStatus): JsonObject {
  return {
    client_port: conf.clientPort,
    data_dir: `${conf.dataDir}/version-2`,
    data_log_dir: `${conf.dataLogDir}/version-2`,
    tick_time: conf.tickTimeMs,
    max_client_cnxns: conf.maxClientCnxns,
    min_session_timeout: conf.minSessionTimeoutMs,
    max_session_timeout: conf.maxSessionTimeoutMs,
    server_id: conf.serverId,
    client_port_listen_backlog: conf.listenBacklog ?? -1,
  };
}

/**
 * Returns the settings of the configuration file as they were at the start, one a line; null if
 * there is no file.
 *
 * deviates: Apache's server returns the text of the file, with its passwords, and null if it is a
 * member of an ensemble.
 */
export function settingsReply({ settings }: CommandHost): CommandOutcome {
  const lines = settings
    .filter(({ isInFile }) => isInFile)
    .map(({ name, value }) => `${name}=${value}\n`);
  return { fields: { initial_configuration: lines.length === 0 ? null : lines.join('') } };
}

export function setTraceMask(host: CommandHost, { query }: HttpRequest): JsonObject {
  const text = query.get('traceMask');
  const usage = 'setTraceMask requires long traceMask argument';
  if (text === null) return { error: usage };
  const mask = readLong(text);
  if (mask === null) return { error: `${usage}, got ${text}` };
  host.setTraceMask(mask);
  return { tracemask: JsonNumber.long(mask) };
}

/** Returns a decimal number of 64 bits, as Java's Long.parseLong reads it; null if it is none. */
function readLong(text: string): Int64 | null {
  if (!/^[+-]?\d{1,30}$/.test(text)) return null;
  const value = BigInt(text.replace('+', ''));
  if (BigInt.asIntN(64, value) !== value) return null;
  return { hi: Number(value >> 32n), lo: Number(BigInt.asIntN(32, value)) };
}

/**
 * Returns the system properties that Apache's server would have with these settings, sorted by
 * name: facts about the machine, `-D`, and the keys of zoo.cfg that it exports.
 */
function exportedProperties(
  settings: readonly GivenSetting[],
  environment: Environment,
): readonly (readonly [name: string, value: string])[] {
  const facts = environment.filter(([name, value]) => !NO_PROPERTY.test(name) && value !== '<NA>');
  const given = settings.filter(({ isInFile }) => !isInFile);
  const exported = settings.filter(
    ({ name, isInFile }) => isInFile && !PARSED.has(name) && !USED_FAMILY.test(name),
  );
  const properties = new Map<string, string>([
    ...facts,
    ...given.map(({ name, value }) => [name, value] as const),
    ...exported.map(({ name, value }) => [prefixed(name), value] as const),
  ]);
  return [...properties].sort(([a], [b]) => (a < b ? -1 : 1));
}

function prefixed(name: string): string {
  return name.startsWith('zookeeper.') ? name : `zookeeper.${name}`;
}
