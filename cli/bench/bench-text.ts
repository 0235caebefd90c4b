import { type CommandText, JSON_OPTION } from '../command/command.ts';
import { LOGIN_OPTIONS } from '../connect/login/login-options.ts';
import { CLIENT_CONFIGURATION } from '../connect/tls/client-configuration-option.ts';
import { CASES } from './cases.ts';

export const benchText: CommandText = {
  name: 'bench',
  description:
    'Measures throughput and latency of a server of Okapi or Apache ZooKeeper under load. In the ' +
    'name of a case, 16x32 means 16 connections with 32 requests outstanding on each. The ' +
    `cases are ${CASES.map(({ name }) => name).join(', ')}.\n\n` +
    'Three more cases run only with --case. In greedy, one client has 1,000 writes outstanding, ' +
    'while two others read and write. In crowd, sessions are opened and closed, while 3,000 ' +
    'clients read and one writes. In clickhouse, 16 clients repeat the four multis, two lists and ' +
    'one read of an insert into a replicated table; each request is one operation. They use the ' +
    'requests of ClickHouse Keeper if the server announces them, and the report says so.\n\n' +
    'With --rate, requests are due at fixed times, and latencies count from then, so that they ' +
    'include the time for which a slow server delays further requests. Without it, each reply ' +
    'causes the next request, which measures the highest throughput.\n\n' +
    'With --against, the cases run on two servers in turn. The table has the medians of the ' +
    'rounds, and the ratio of the first server to the second with half of its range.\n\n' +
    'Of a server on this machine (Linux), the report has the CPU time, and below each row the ' +
    'busiest thread: its name in the kernel, its CPU time for each operation, and its share of ' +
    'one processor. The main thread, which executes all writes in Okapi, is called main, and ' +
    'follows if another thread is busier. A thread that cannot be multiplied limits the ' +
    'throughput on any number of processors: 10 µs/op allow 100,000 op/s. With --json, ' +
    'busiestThread has these figures, threads has those of all threads from 1 % of a processor, ' +
    'and threadsUnavailable the reason if there are none. The command must run as the user of ' +
    'the server or as root, and in the container of the server if it has one.\n\n' +
    'To measure a secured server, connect by TLS with --client-configuration, log in with ' +
    '--auth, and let the server check an ACL with --acl. These options apply to both servers of ' +
    'a comparison. The parents of the znodes, which the case children reads, remain open.\n\n' +
    'All znodes are below /okapi-bench-…, which the command deletes at the end, also after ' +
    'Ctrl-C; if it is killed, the next run does so. It does not load a server that has other ' +
    'clients or data, or is a member of an ensemble, unless --yes is given. 64 connections and ' +
    'more need a higher maxClientCnxns than the default.',
  operands: [
    {
      name: 'server',
      describe: 'the server, as in localhost:2181 or zk1:2181/chroot; default $OKAPI_SERVER',
      required: false,
    },
  ],
  options: [
    { name: 'server', short: 's', value: 'host:port', describe: 'the server, as for all commands' },
    {
      name: 'case',
      value: 'names',
      isRepeatable: true,
      describe:
        'only these cases, as in get-1x1,create; default: all but greedy, crowd and clickhouse',
    },
    {
      name: 'seconds',
      value: 'number',
      describe: 'measured time of each case in a round, after a warm-up; default 2',
    },
    {
      name: 'rounds',
      value: 'count',
      isCount: true,
      describe: 'how often each case runs; default 1, with --against 3',
    },
    { name: 'rate', value: 'number', describe: 'operations per second, at fixed times' },
    {
      name: 'znodes',
      value: 'count',
      isCount: true,
      describe: 'znodes that bulk creates; default 50000',
    },
    {
      name: 'data-bytes',
      value: 'count',
      isCount: true,
      describe: 'size of the data that get, set and mixed use; default 100, as in all other cases',
    },
    {
      name: 'acl',
      value: 'acl',
      describe: 'ACL of the znodes with data, as for setAcl; auth admits only the own identities',
    },
    { name: 'against', value: 'host:port', describe: 'a second server, to compare' },
    {
      name: 'pid',
      value: 'pid',
      isCount: true,
      describe:
        'process whose CPU time is reported, even if it is not the server; default: the server, found by its port',
    },
    {
      name: 'against-pid',
      value: 'pid',
      implies: 'against',
      isCount: true,
      describe: 'process of the second server',
    },
    { name: 'svg', value: 'file', describe: 'also draw the distributions of the latencies' },
    { name: 'yes', value: null, describe: 'load the server even if others use it' },
    ...LOGIN_OPTIONS,
    CLIENT_CONFIGURATION,
    JSON_OPTION,
  ],
  examples: [
    ['bench localhost:2181', 'the usual cases, in about a minute'],
    ['bench localhost:2181 --case get,set --rate 5000', 'latencies at a given load'],
    ['bench localhost:2181 --against localhost:2182', 'compare two servers'],
    ['bench localhost:2181 --auth digest:bob --acl auth', 'with a login and an ACL'],
    ['bench localhost:2181 --case bulk --znodes 1000000', 'load a million znodes'],
  ],
};
