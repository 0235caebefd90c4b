import { type CommandText, JSON_OPTION } from '../../command/command.ts';
import { CLIENT_CONFIGURATION } from '../../connect/tls/client-configuration-option.ts';

export const statusText: CommandText = {
  name: 'status',
  description:
    'Shows whether servers of Okapi or Apache ZooKeeper serve clients. For one server it ' +
    'prints the mode, like zkServer.sh status. For several, for a zoo.cfg, and with --all, it ' +
    'prints a table of all members of their ensemble. It adds the settings in which they ' +
    'differ, and how many more failures the ensemble tolerates. An answer counts for a member ' +
    'only if it proves that member’s id and ensemble. Without such an answer, the member is ' +
    'shown as unknown.\n\n' +
    'The column lag is the number of transactions that a server is behind its leader; latency ' +
    'is the average since its start.\n\n' +
    'The exit code is 0 if all servers serve clients, and 1 if the only one does not. With ' +
    'several servers, it is 3 if some do not serve or are unknown, and 4 if none serves, as ' +
    'without a quorum. It is also 3 for the zoo.cfg of a server that was removed or replaced. ' +
    'A server whose disk is stalled or full, or whose writes are not committed, counts as not ' +
    'serving. If that stops the writes, the exit code is 4. With --own, it is 0.\n\n' +
    'With declaredSize, the table is followed by that size, and by what the ensemble waits for. ' +
    'While it serves and waits, the exit code is 3.',
  operands: [
    {
      name: 'servers',
      describe:
        'host:port, several separated by commas, or a zoo.cfg, whose server lines are asked; ' +
        'default: $OKAPI_SERVER, the server whose zoo.cfg okapi start finds, or localhost:2181. ' +
        'An IPv6 address ' +
        'is in brackets, as in [::1]:2181',
      required: false,
    },
  ],
  acceptsMoreOperands: true,
  options: [
    {
      name: 'server',
      short: 's',
      value: 'host:port',
      describe: 'the servers, as for all commands',
    },
    { name: 'all', value: null, describe: 'show the whole ensemble of a single server' },
    {
      name: 'own',
      value: null,
      describe: 'ask only the server that okapi start starts with this zoo.cfg, like zkServer.sh',
    },
    {
      name: 'watch',
      value: 'seconds',
      isValueOptional: true,
      describe: 'repeat until Ctrl-C, every 2 seconds by default; in a pipe, append lines',
    },
    CLIENT_CONFIGURATION,
    JSON_OPTION,
  ],
  examples: [
    ['status', 'the server on this machine'],
    ['status zk1 --all', 'all members of the ensemble of zk1'],
    ['status zk1,zk2:2182,zk3', 'several servers'],
    ['status /etc/zookeeper/conf/zoo.cfg', 'all members of an ensemble'],
    ['status zoo.cfg --watch', 'follow a rolling restart'],
  ],
};
