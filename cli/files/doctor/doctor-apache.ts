import { type Config, parseConfigOfData } from '../../../config/config.ts';
import { Findings } from '../../../config/config-error.ts';
import {
  type ApacheDifference,
  type ApacheStart,
  compareWithApache,
  readApacheStart,
  settingsOfApache,
  unknownFlags,
} from '../../../config/flags/apache-settings.ts';
import { isSecretName } from '../../../config/given-settings.ts';
import { loadConfig } from '../../../config/load-config.ts';
import { asAscii } from '../../../config/properties.ts';
import type { Settings } from '../../../config/settings.ts';
import { isWildcard } from '../../../protocol/election-handshake.ts';
import type { ClientEndpoint, DiskPorts } from '../../command/disk-ports.ts';
import { clientAddressOf } from '../client-address.ts';
import type { DataSource, DataSourceOptions } from '../data-source.ts';
import { dataDirectoriesOf } from '../load-data.ts';
import type { Diagnosis } from './diagnosis.ts';

const TOPIC = 'Apache ZooKeeper';
const IF_REPLACED =
  '; if its line was there at the start, and has replaced the flag, restart Apache ZooKeeper instead';
const ADMIN_PORT = 'add -Dadmin.serverPort=<its HTTP port>';
const WHERE = `run this on its Linux machine, as its user or root, or ${ADMIN_PORT}`;

/**
 * Compares the Apache ZooKeeper that runs on the port or the data of a zoo.cfg with that file.
 * Resolves with what was compared; null if nothing was.
 *
 * No four-letter word shows the JVM's flags. Only its process and the AdminServer do.
 */
export async function examineApache(
  source: DataSource,
  args: DataSourceOptions & { readonly 'from-apache': boolean },
  ports: DiskPorts,
  diagnosis: Diagnosis,
): Promise<string | null> {
  const { config } = source;
  const { machine } = ports;
  const place = await clientAddressOf(source, ports);
  const { logDir } = dataDirectoriesOf(source);
  const writer = config && (await ports.javaWriter(logDir));
  const pid = writer ?? (place && machine.listener(place));
  const jvm = pid === null ? null : await machine.javaProcess(pid);
  const answer = place && (await machine.askServer(place));
  const isApache = jvm !== null || (answer?.kind === 'serving' && answer.facts.isOkapi === false);
  if (!config?.file || !isApache || (await ports.directoryUser(logDir)) !== null) {
    const what = 'nothing is compared: it is not seen to run on the port or the data of a zoo.cfg';
    if (args['from-apache']) diagnosis.error({ topic: TOPIC, what, remedy: `start it; ${WHERE}` });
    return null;
  }
  const own = await loadWithoutShell(config.file, args, ports);
  const agents = new Findings();
  let start: ApacheStart = jvm
    ? await readApacheStart(jvm, agents)
    : { properties: new Map(), isFinal: false, gap: 'its process is not visible', file: null };
  for (const { message } of agents.warnings) diagnosis.warn({ topic: TOPIC, what: message });
  const sources = jvm ? [`process ${jvm.pid}`] : [];
  if (place !== null && (start.gap !== null || start.file?.hasChanged !== false)) {
    const settings = [settingsOfApache(start), own].find(namesAdminServer);
    const properties = settings ? await askProperties(place, settings, ports) : null;
    if (properties !== null) {
      start = { ...start, properties, isFinal: true, gap: null };
      sources.push('its AdminServer');
    }
  }
  if (start.gap !== null) {
    const what = `cannot see all its JVM flags, so one may be lost: ${asAscii(start.gap)}`;
    const remedy = jvm ? `restart it, or ${ADMIN_PORT}` : WHERE;
    diagnosis.error({ topic: TOPIC, what, remedy });
    if (jvm === null) return null;
  }
  const conf = (place && (await machine.askWord(place, 'conf'))) ?? '';
  if (/^tickTime=/m.test(conf)) sources.push('conf');
  const reported = compareConf(conf, config, diagnosis);
  // In a container, the same directories have other paths.
  if (writer !== null) reported.push('dataDir', 'dataLogDir');
  for (const difference of compareWithApache(start, own)) {
    if (!reported.includes(difference.key.name)) report(difference, config.file, diagnosis);
  }
  const unknown = unknownFlags(start);
  if (unknown.length > 0) {
    const what = `Okapi has no equivalent of these properties: ${asAscii(unknown.join(', '))}`;
    diagnosis.warn({ topic: TOPIC, what });
  }
  const limit =
    start.file?.hasChanged === false
      ? ''
      : '; its zoo.cfg is unknown, or has changed since its start';
  return `compared with ${sources.join(', ')}${limit}`;
}

/** A service receives the flags of the files beside zoo.cfg, but not those of this shell. */
async function loadWithoutShell(
  file: string,
  { systemProperties }: DataSourceOptions,
  ports: DiskPorts,
): Promise<Settings> {
  const source = { file, text: (await ports.readText(file)) ?? '', systemProperties };
  const ofService = { ...ports, environmentVariable: () => undefined };
  return (await loadConfig(source, ofService, parseConfigOfData)).settings;
}

/** Up to 3.9, port 8080 is open by default, but it can also be that of another program. */
function namesAdminServer(settings: Settings): boolean {
  const isSet = settings.has('admin.enableServer') || settings.has('admin.serverPort');
  return isSet && settings.value('admin.enableServer');
}

/** Resolves with the system properties of the server at `place`; null if they are not shown. */
async function askProperties(
  place: ClientEndpoint,
  settings: Settings,
  { machine }: DiskPorts,
): Promise<ReadonlyMap<string, string> | null> {
  const host = settings.value('admin.serverAddress');
  const address = {
    host: host === null || isWildcard(host) ? '127.0.0.1' : host,
    port: settings.value('admin.serverPort'),
  };
  const ask = (command: string) =>
    machine.askAdminServer(address, `${settings.value('admin.commandURL')}/${command}`);
  // Another server of this machine can have that port.
  if ((await ask('configuration'))?.['client_port'] !== place.port) return null;
  const fields = await ask('system_properties');
  return fields && new Map(Object.entries(fields).map(([name, value]) => [name, `${value}`]));
}

function report(
  { key, ofApache, here, lines, isUncertain, isError }: ApacheDifference,
  file: string,
  diagnosis: Diagnosis,
): void {
  const isSecret = isSecretName(key.name);
  const shown = (text: string): string => (text === '' ? 'not set' : asAscii(text));
  const what = isSecret
    ? `${key.name} ${ofApache && here ? 'has another value' : `is ${here ? 'set only' : 'not set'}`} here`
    : `${key.name} is ${shown(lines.length > 0 ? ofApache : '')} there, but ${shown(here)} here`;
  const written = lines.map((it) => `${it.name}=${isSecret ? '<its value>' : asAscii(it.text)}`);
  const remedy =
    lines.length > 0
      ? `write ${written.join(' and ')} to ${file}${isUncertain ? IF_REPLACED : ''}`
      : `remove it from ${file} until all servers run Okapi`;
  diagnosis[isError ? 'error' : 'warn']({ topic: TOPIC, what, remedy });
}

/** Reports and returns the keys that differ in `conf`, which also shows changes through JMX. */
function compareConf(conf: string, config: Config, diagnosis: Diagnosis): string[] {
  const reported: string[] = [];
  for (const [name, here] of Object.entries({
    tickTime: config.tickTimeMs,
    minSessionTimeout: config.minSessionTimeoutMs,
    maxSessionTimeout: config.maxSessionTimeoutMs,
    maxClientCnxns: config.maxClientCnxns,
    initLimit: config.ensemble?.initLimitTicks,
    syncLimit: config.ensemble?.syncLimitTicks,
  })) {
    const told = new RegExp(`^${name}=(\\d+)$`, 'm').exec(conf)?.[1];
    if (told === undefined || here === undefined || Number(told) === here) continue;
    // The defaults of the session timeouts follow from tickTime.
    if (name.endsWith('SessionTimeout') && reported.includes('tickTime')) continue;
    reported.push(name);
    const what = `${name} is ${told} there, but ${here} here`;
    diagnosis.error({ topic: TOPIC, what, remedy: `write ${name}=${told} to ${config.file}` });
  }
  return reported;
}
