import {
  type Config,
  ConfigError,
  parseConfigOfData,
  type SystemProperties,
  withMyid,
} from '../../../config/config.ts';
import { type ConfigPorts, loadConfig } from '../../../config/load-config.ts';
import { QuorumConfig, QuorumConfigError } from '../../../election/membership/quorum-config.ts';
import { type ServerId, toServerId } from '../../../election/membership/server-id.ts';
import { listenHost } from '../../../election/membership/server-line.ts';
import type { Address } from '../../../health/address.ts';
import type { EnsembleHints } from '../../../health/learned-ensemble.ts';
import type { ListeningPort } from '../../../health/member-report.ts';
import { CommandError } from '../../command/exit.ts';

const LOCAL_HOST = 'localhost';

export type HintOptions = {
  readonly systemProperties: SystemProperties;
  /** Whether the servers are asked with TLS. Default false. */
  readonly usesTls?: boolean;
};

/**
 * Reads what a configuration file says about the servers: zoo.cfg, or a file with server lines only
 * (`dynamicConfigFile`).
 *
 * @throws CommandError, ConfigError
 */
export async function readHints(
  file: string,
  { systemProperties, usesTls = false }: HintOptions,
  ports: ConfigPorts,
): Promise<EnsembleHints> {
  const text = await contentOf(file, ports);
  if (hasMembersOnly(text)) return hintsOfDynamicFile(file, text);
  const config = await configOf({ file, text, systemProperties }, ports);
  const hints = hintsOfConfig(config, { file, usesTls });
  const unlistedId = await unlistedIdOf(config, ports);
  return unlistedId === null ? hints : { ...hints, unlistedId };
}

/** Returns `myid` of a server that was removed, or has not been added yet; otherwise null. */
async function unlistedIdOf(
  { ensemble, dataDir }: Config,
  { readText }: ConfigPorts,
): Promise<ServerId | null> {
  if (ensemble === null || ensemble.stored === null || ensemble.declared !== null) return null;
  const myid = await readText(`${dataDir}/myid`).catch(() => null);
  const digits = /^\s*(\d{1,15})\s*$/.exec(myid ?? '')?.[1];
  if (digits === undefined) return null;
  const id = toServerId(Number(digits));
  return ensemble.quorum.servers.has(id) ? null : id;
}

/**
 * Returns where the server with this zoo.cfg accepts clients from its own machine.
 *
 * @throws CommandError, ConfigError
 */
export async function readOwnAddress(
  file: string,
  { systemProperties, usesTls = false }: HintOptions,
  ports: ConfigPorts,
): Promise<Address> {
  const config = await readOwnConfig(file, { systemProperties }, ports);
  const { host, port } = ownPortOf(config, usesTls);
  if (port <= 0) throw noPortError(config, file);
  return { host: host ?? LOCAL_HOST, port };
}

/** Reads a zoo.cfg without the secrets that it names. @throws CommandError, ConfigError */
export async function readOwnConfig(
  file: string,
  { systemProperties }: HintOptions,
  ports: ConfigPorts,
): Promise<Config> {
  return configOf({ file, text: await contentOf(file, ports), systemProperties }, ports);
}

async function contentOf(file: string, ports: ConfigPorts): Promise<string> {
  const content = await ports.readText(file);
  if (content !== null) return content;
  throw new CommandError(`${file} does not exist; name zoo.cfg, or servers as in zk1,zk2:2182`);
}

async function configOf(
  source: Parameters<typeof loadConfig>[0],
  ports: ConfigPorts,
): Promise<Config> {
  const { config } = await loadConfig(source, ports, parseConfigOfData);
  return withOwnId(config, ports);
}

function ownPortOf(
  { clientPort, clientPortAddress, secureClient }: Config,
  usesTls: boolean,
): ListeningPort {
  if (usesTls && secureClient !== null)
    return { host: secureClient.address, port: secureClient.port };
  return { host: clientPortAddress, port: clientPort };
}

function noPortError({ secureClient, servers }: Config, file: string): CommandError {
  return new CommandError(
    secureClient === null && !servers.some((it) => it.secureClient)
      ? `${file} names no clientPort; add clientPort=2181`
      : `${file} has only a secureClientPort, which expects TLS; add --client-configuration <file>`,
  );
}

function hasMembersOnly(text: string): boolean {
  const lines = text.split(/\r\n|\r|\n/).filter((line) => /^\s*[^\s#!]/.test(line));
  const isMember = (line: string): boolean =>
    /^\s*(server|group|weight)\.\d|^\s*version\s*=/.test(line);
  return lines.some((line) => line.includes('server.')) && lines.every(isMember);
}

function hintsOfDynamicFile(file: string, text: string): EnsembleHints {
  try {
    const config = QuorumConfig.parse(text);
    const lines = [...config.servers.values()];
    if (lines.some((it) => it.client ?? it.secureClient)) return { named: [], config };
    throw new CommandError(
      `${file} does not specify the client port of server.${lines[0]?.id}; name the zoo.cfg with clientPort, or add ;2181 to the line`,
    );
  } catch (error) {
    if (!(error instanceof QuorumConfigError)) throw error;
    throw new CommandError(`${file}: ${error.message}`);
  }
}

/** Adds `myid`, if there is a valid one: the file can be that of another machine. */
async function withOwnId(config: Config, { readText }: ConfigPorts): Promise<Config> {
  try {
    return withMyid(config, await readText(`${config.dataDir}/myid`));
  } catch (error) {
    if (error instanceof ConfigError || 'code' in (error as object)) return config;
    throw error;
  }
}

/** Returns what a server's configuration says about the servers. @throws CommandError */
export function hintsOfConfig(
  config: Config,
  { file, usesTls }: { readonly file: string; readonly usesTls: boolean },
): EnsembleHints {
  const { ensemble, serverId } = config;
  const { host: ownHost, port } = ownPortOf(config, usesTls);
  const isInLines = config.servers.some((it) => it.client ?? (usesTls && it.secureClient));
  if (port <= 0 && (ensemble === null || !isInLines)) throw noPortError(config, file);
  if (ensemble === null) {
    const address = { host: ownHost ?? LOCAL_HOST, port };
    return { named: [address], own: { id: toServerId(0), address } };
  }
  const { quorum, declared, witnesses } = ensemble;
  const hints = {
    named: [],
    ...(declared?.knowsMembers !== false && { config: quorum }),
    ...(declared && { possible: declared.lines }),
    witnesses,
  };
  if (port <= 0) return hints;
  const { servers } = declared?.lines ?? quorum;
  const line = serverId === null ? undefined : servers.get(toServerId(serverId));
  if (line === undefined) return { ...hints, usualPort: port };
  const host = ownHost ?? listenHost(line.addresses[0]?.host ?? '') ?? LOCAL_HOST;
  return { ...hints, usualPort: port, own: { id: toServerId(line.id), address: { host, port } } };
}
