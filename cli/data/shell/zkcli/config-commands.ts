/** The commands of zkCli for the configuration of an ensemble. */

import { parseProperties } from '../../../../config/properties.ts';
import { parseServerLine } from '../../../../election/membership/server-line.ts';
import { isUndecodable, NOT_UTF8 } from '../../../../lib/decode-text.ts';
import { INT64_MINUS_ONE, int64FromHex } from '../../../../protocol/int64.ts';
import {
  dataOrNull,
  printStat,
  usageText,
  type ZkCliCommand,
  type ZkCliPorts,
} from './zkcli-command.ts';
import { ZkCliError } from './zkcli-error.ts';

const config: ZkCliCommand = {
  name: 'config',
  usage: '[-c] [-w] [-s]',
  flags: ['c', 'w', 's'],
  hasPath: false,
  async run({ options }, ports) {
    const client = await ports.client('/zookeeper/config');
    const { data, stat } = await client.getConfig(options.has('w') ? { watch: ports.watcher } : {});
    const text = dataOrNull(data).toString();
    ports.out(options.has('c') ? versionAndClientPorts(text) : text);
    if (options.has('s')) printStat(stat, ports);
  },
};

const reconfig: ZkCliCommand = {
  name: 'reconfig',
  usage:
    '[-s] [-v version] [[-file path] | [-members serverID=host:port1:port2;port3[,...]*]] | [-add serverId=host:port1:port2;port3[,...]]* [-remove serverId[,...]*]',
  flags: ['s'],
  values: ['v', 'file', 'members', 'add', 'remove'],
  hasPath: false,
  async run({ options }, ports) {
    const file = options.get('file');
    const [members, joining, leaving] = ['members', 'add', 'remove'].map((name) =>
      options.get(name)?.toLowerCase(),
    );
    const isWhole = file !== undefined || members !== undefined;
    const isIncremental = joining !== undefined || leaving !== undefined;
    if (!isWhole && !isIncremental) throw new ZkCliError(usageText(reconfig));
    const version = options.get('v') ?? '-1';
    const fromConfig = version === '-1' ? INT64_MINUS_ONE : int64FromHex(version);
    if (fromConfig === undefined) {
      throw new ZkCliError('-v must be followed by a long (configuration version)');
    }
    if (isWhole && isIncremental) {
      throw new ZkCliError(
        "Can't use -file or -members together with -add or -remove (mixing incremental and non-incremental modes is not allowed)",
      );
    }
    if (file !== undefined && members !== undefined) {
      throw new ZkCliError(
        "Can't use -file and -members together (conflicting non-incremental modes)",
      );
    }
    const newMembers = file === undefined ? members : await readMembers(file, ports);
    const { data, stat } = await (await ports.client(null)).reconfig({
      ...(joining === undefined ? {} : { joining }),
      ...(leaving === undefined ? {} : { leaving }),
      ...(newMembers === undefined ? {} : { newMembers }),
      fromConfig,
    });
    ports.out(`Committed new configuration:\n${dataOrNull(data)}`);
    if (options.has('s')) printStat(stat, ports);
  },
};

export const CONFIG_COMMANDS: readonly ZkCliCommand[] = [config, reconfig];

/** Returns the line of `config -c`, as in `100000000 zk1:2181,zk2:2181`. */
function versionAndClientPorts(text: string): string {
  const { properties } = parseProperties(text);
  const addresses = properties.flatMap(({ key, value }) => {
    const line = key.startsWith('server.') ? parseServerLine(0, value) : '';
    if (typeof line === 'string') return [];
    return line.client === null ? '' : `${line.client.host ?? '0.0.0.0'}:${line.client.port}`;
  });
  return `${properties.find(({ key }) => key === 'version')?.value ?? ''} ${addresses.join(',')}`;
}

/** Reads a dynamic configuration file; the leader validates the members. @throws ZkCliError */
async function readMembers(file: string, ports: ZkCliPorts): Promise<string> {
  const fail = (reason: string): never => {
    throw new ZkCliError(`Error processing ${file}${reason}`);
  };
  const text = await ports.readText(file).catch((error: Error) => fail(error.message));
  const { properties } = parseProperties(text ?? fail(`${file} (No such file or directory)`));
  const broken = properties.find(({ key, raw }) => isUndecodable(key + raw));
  if (broken !== undefined) fail(`:${broken.line}: the line ${NOT_UTF8}`);
  const members = properties.filter(({ key }) => key !== 'version');
  const other = members.find(({ key }) => !/^(server\.|group|weight)/.test(key));
  if (other !== undefined) fail(`Unrecognised parameter: ${other.key}`);
  if (members.length === 0) fail(': the file has no line server.N=…');
  return members.map(({ key, value }) => `${key}=${value}`).join(',');
}
