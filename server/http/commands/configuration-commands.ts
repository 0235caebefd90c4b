import type { Int64 } from 'jute-ts';
import type { GivenSetting } from '../../../config/given-settings.ts';
import type { CommandHost } from '../../admin/command-host.ts';
import type { ConfStatus } from '../../admin/server-status.ts';
import type { AdminCommand } from './admin-command.ts';
import { type CommandFields, commandReply } from './command-reply.ts';
import { exportedProperties } from './exported-properties.ts';
import { JsonNumber } from './json-text.ts';
import { readingCommand } from './reading-command.ts';

/** Commands about the process and its configuration. No reply contains a secret. */
export const CONFIGURATION_COMMANDS: readonly AdminCommand[] = [
  readingCommand(['ruok'], () => ({})),
  readingCommand(['is_read_only', 'isro'], ({ mode }) => ({
    read_only: mode === 'read-only',
  })),
  readingCommand(['configuration', 'conf', 'config'], ({ conf }) => confFields(conf)),
  readingCommand(['dirs'], ({ conf }) => ({
    datadir_size: conf.dataDirBytes,
    logdir_size: conf.dataLogDirBytes,
  })),
  {
    ...alwaysAnswered(['initial_configuration', 'icfg'], ({ settings }) => ({
      initial_configuration: fileText(settings),
    })),
    needsServer: true,
  },
  alwaysAnswered(['environment', 'env', 'envi'], (host) =>
    Object.fromEntries(host.status().environment),
  ),
  alwaysAnswered(['system_properties', 'sysp'], (host) =>
    Object.fromEntries(exportedProperties(host.settings, host.status().environment)),
  ),
  alwaysAnswered(['get_trace_mask', 'gtmk'], (host) => ({
    tracemask: JsonNumber.long(host.status().traceMask),
  })),
  {
    names: ['set_trace_mask', 'stmk'],
    needsServer: false,
    run: ({ query }, host) =>
      commandReply('set_trace_mask', { fields: setTraceMask(query.get('traceMask'), host) }),
  },
];

/** Returns a command that is answered whether or not the server serves clients. */
function alwaysAnswered(
  names: AdminCommand['names'],
  fieldsOf: (host: CommandHost) => CommandFields,
): AdminCommand {
  return {
    names,
    needsServer: false,
    run: (_request, host) => commandReply(names[0], { fields: fieldsOf(host) }),
  };
}

function confFields(conf: ConfStatus): CommandFields {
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
function fileText(settings: readonly GivenSetting[]): string | null {
  const lines = settings
    .filter(({ isInFile }) => isInFile)
    .map(({ name, value }) => `${name}=${value}\n`);
  return lines.length === 0 ? null : lines.join('');
}

function setTraceMask(text: string | null, host: CommandHost): CommandFields {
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
