import { type Declaration, JSON_OPTION } from '../../command/command.ts';
import { CLIENT_CONFIGURATION } from '../../connect/tls/client-configuration-option.ts';

export const statusText = {
  name: 'status',
  description:
    'Shows whether Okapi or Apache ZooKeeper servers are serving clients. For one server, it ' +
    'prints the mode, like zkServer.sh status. For several servers, a zoo.cfg or --all, it ' +
    'prints a table of all ensemble members, any settings that differ between them, and how many ' +
    'more failures the ensemble tolerates. A member is shown as unknown unless a response ' +
    'confirms its ID and ensemble.\n\n' +
    'The lag column shows how many transactions a server is behind its leader; latency is the ' +
    'average since startup.\n\n' +
    'The exit code is 0 if all servers are serving clients. With a single server, it is 1 if ' +
    'that server is not serving. With several, it is 3 if some are not serving or are unknown, ' +
    'and 4 if none is serving, as after quorum loss. It is also 3 for the zoo.cfg of a server ' +
    'that was removed or replaced. A server whose disk is stalled or full, or whose writes are ' +
    'not being committed, counts as not serving. If that blocks writes, the exit code is 4, or 0 ' +
    'with --own.\n\n' +
    'The exit code is 5 if the servers serve reads, but refuse writes that add data, or new ' +
    'clients: for lack of disk space or memory, at a connection limit, or because they are ' +
    'drained. It is 3 if a member is at such a limit while the others do its work, and 0 with ' +
    '--own. A drain is only noted while another member accepts clients. The output names the ' +
    'cause and the remedy; with --json, a server has refusalCauses, and the result has refuses. ' +
    'A single follower reports only its own limits.\n\n' +
    'A warning, or unappliedConfig with --json, names each server whose zoo.cfg is invalid or ' +
    'differs from what it runs. That does not change the exit code.\n\n' +
    'With declaredSize, the table is followed by that size and by what the ensemble is waiting ' +
    'for. While it is serving but still waiting, as also after a restore, the exit code is 3.\n\n' +
    'The table is also followed by the reason of each member that is not serving, and by the ' +
    'repairs of the last 24 hours, which do not change the exit code. With --json, a server has ' +
    'these in reason, waitsFor and repairs.',
  operands: {
    servers: {
      describe:
        'host:port, a comma-separated list, or a zoo.cfg whose servers are queried; default: ' +
        '$OKAPI_SERVER, the server whose zoo.cfg okapi start finds, or localhost:2181. Put IPv6 ' +
        'addresses in brackets, as in [::1]:2181',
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
  endsProcess: true,
} as const satisfies Declaration;
