import { type Declaration, JSON_OPTION } from '../../command/command.ts';
import { CLIENT_CONFIGURATION } from '../../connect/tls/client-configuration-option.ts';

export const statusText = {
  name: 'status',
  description:
    'Shows whether Okapi or Apache ZooKeeper servers are serving clients. For one server, it ' +
    'prints the mode, like zkServer.sh status. For several, a zoo.cfg or --all, it prints a ' +
    'table of the members, the settings that differ, and how many more failures the ensemble ' +
    'tolerates. Lag is the number of transactions behind the leader; latency is the average ' +
    'since startup.\n\n' +
    'The exit code is 0 if all servers are serving, and 1 if a single server is not. With ' +
    'several, it is 3 if some are not serving or are unknown, and 4 if none is serving. It is ' +
    'also 3 for the zoo.cfg of a removed or replaced server, and while a serving ensemble with ' +
    'declaredSize still waits for something, as after a restore. A server whose disk is stalled ' +
    'or full, or whose writes are not being committed, counts as not serving. If that blocks ' +
    'writes, the exit code is 4, or 0 with --own.\n\n' +
    'The exit code is 5 if the servers serve reads, but refuse new data or new clients: for lack ' +
    'of disk space or memory, at a connection limit, or because all are drained. It is 3 if a ' +
    'member is at such a limit while the others do its work, and 0 with --own. A single follower ' +
    'reports only its own limits.\n\n' +
    'Repairs of the last 24 hours, and a zoo.cfg that is invalid or not applied, are reported ' +
    'without changing the exit code. With --json, a server has these details in reason, ' +
    'waitsFor, refusalCauses, repairs and unappliedConfig, and the result in refuses.',
  operands: {
    servers: {
      describe:
        'host:port, a comma-separated list, or a zoo.cfg whose servers are queried; default: ' +
        '$OKAPI_SERVER, the server whose zoo.cfg okapi start finds, or localhost:2181. Write ' +
        'IPv6 as [::1]:2181',
      required: false,
    },
  },
  acceptsMoreOperands: true,
  options: {
    server: { short: 's', value: 'host:port', describe: 'alternative to the servers argument' },
    all: { describe: 'show the whole ensemble that a server belongs to' },
    own: { describe: 'query only the local server of this zoo.cfg, like zkServer.sh' },
    watch: {
      value: 'seconds',
      isValueOptional: true,
      describe: 'repeat until Ctrl-C, every 2 seconds by default; in a pipe, append lines',
    },
    ...CLIENT_CONFIGURATION,
    ...JSON_OPTION,
  },
  examples: [
    ['status', 'the server on this machine'],
    ['status zk1 --all', 'all members of zk1’s ensemble'],
    ['status zk1,zk2:2182,zk3', 'several servers'],
    ['status /etc/zookeeper/conf/zoo.cfg', 'all members of an ensemble'],
    ['status zoo.cfg --watch', 'follow a rolling restart'],
  ],
  // A question to a silent address must not keep the process running.
  endsProcess: true,
} as const satisfies Declaration;
