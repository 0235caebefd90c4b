import { type Declaration, JSON_OPTION } from '../command/command.ts';
import { LOGIN_OPTIONS } from '../connect/login/login-options.ts';
import { CLIENT_CONFIGURATION } from '../connect/tls/client-configuration-option.ts';
import { CASES } from './cases.ts';

export const benchText = {
  name: 'bench',
  description:
    'Measures the throughput and latency of an Okapi or Apache ZooKeeper server under load. In a ' +
    'case name, 16x32 means 16 connections with 32 outstanding requests each. The cases are ' +
    `${CASES.map(({ name }) => name).join(', ')}.\n\n` +
    'Three more cases run only with --case. In greedy, one client keeps 1,000 writes outstanding ' +
    'while two others read and write. In crowd, sessions are opened and closed while 3,000 ' +
    'clients read and one writes. In clickhouse, 16 clients repeat the four multis, two lists ' +
    'and one read of an insert into a replicated table; each request counts as one operation. ' +
    'They use ClickHouse Keeper requests if the server advertises them.\n\n' +
    'Each reply triggers the next request, which measures peak throughput. With --rate, latency ' +
    'is measured from each request’s scheduled time, which avoids coordinated omission.\n\n' +
    'With --against, the table shows the median of all rounds, and the ratio of the first server ' +
    'to the second, plus or minus half its range. TLS, login and ACL options apply to both.\n\n' +
    'For a local server on Linux, the report includes the CPU time of the process, its busiest ' +
    'thread, and its main thread, which executes all writes in Okapi. One thread limits ' +
    'throughput on any number of CPUs: 10 µs/op allows 100,000 op/s. Run the command as the ' +
    'server’s user or as root, and inside its container. With --json, see busiestThread, threads ' +
    '(all that use at least 1% of a CPU) and threadsUnavailable.\n\n' +
    'All znodes are created under /okapi-bench-…, which is deleted at the end, even after ' +
    'Ctrl-C; if the command is killed, the next run deletes it. Without --yes, the command ' +
    'refuses a server that has other clients or data, or is an ensemble member. Cases with 64 or ' +
    'more connections need a higher maxClientCnxns than the default.',
  operands: {
    address: {
      describe: 'the server, as in localhost:2181 or zk1:2181/chroot; default $OKAPI_SERVER',
      required: false,
    },
  },
  options: {
    server: { short: 's', value: 'host:port', describe: 'alternative to the address argument' },
    case: {
      value: 'names',
      isRepeatable: true,
      describe:
        'only these cases, as in get-1x1,create; default: all but greedy, crowd and clickhouse',
    },
    seconds: {
      value: 'number',
      describe: 'measurement time per case and round, after a warm-up; default 2',
    },
    rounds: {
      value: 'count',
      isCount: true,
      describe: 'number of runs per case; default 1, or 3 with --against',
    },
    rate: { value: 'number', describe: 'fixed rate, in operations per second' },
    znodes: {
      value: 'count',
      isCount: true,
      describe: 'number of znodes that bulk creates; default 50000',
    },
    'data-bytes': {
      value: 'count',
      isCount: true,
      describe: 'data size for get, set and mixed; default 100, which all other cases use',
    },
    acl: {
      value: 'acl',
      describe:
        'ACL of the data znodes, not of the parents that the children case reads; default: the ' +
        'root’s; auth admits only your identities',
    },
    against: {
      value: 'host:port',
      describe: 'a second server to compare with; the cases alternate between the two',
    },
    pid: {
      value: 'pid',
      isCount: true,
      describe:
        'process whose CPU time is reported, even if it is not the server; default: the server, found by its port',
    },
    'against-pid': {
      value: 'pid',
      implies: 'against',
      isCount: true,
      describe: 'process ID of the second server',
    },
    svg: { value: 'file', describe: 'also plot the latency distributions' },
    yes: { describe: 'run even if the server is in use' },
    ...LOGIN_OPTIONS,
    ...CLIENT_CONFIGURATION,
    ...JSON_OPTION,
  },
  examples: [
    ['bench localhost:2181', 'the default cases, in about a minute'],
    ['bench localhost:2181 --case get,set --rate 5000', 'latencies at a given load'],
    ['bench localhost:2181 --against localhost:2182', 'compare two servers'],
    ['bench localhost:2181 --auth digest:bob --acl auth', 'with a login and an ACL'],
    ['bench localhost:2181 --case bulk --znodes 1000000', 'load a million znodes'],
  ],
} as const satisfies Declaration;
