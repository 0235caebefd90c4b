/**
 * Starts Okapi and Apache ZooKeeper on this machine, and compares them with the cases of
 * `okapi bench`. Before its rounds, each server runs a case until it has levelled off.
 *
 *   npm run bench -- throughput --dir /var/tmp -- --case get-64x1,set
 *   npm run bench -- throughput --members 3 --limit -- --case set-1x1
 *   npm run bench -- throughput --main ../earlier/dist/cli/main.js --config socketThreads=1
 *
 * --dir DIR           where the servers have their data, on a disk; the temporary directory
 * --main FILE         compares with another build of Okapi, or with `apache`; can be repeated
 * --members 3         ensembles; the clients are spread over the members, at least one on each
 * --placed LIST       cases whose clients are on certain members, beside or instead of --case:
 *                     `follower` is one writer on a follower. `flood` is four connections with 1,000
 *                     writes each on that follower. In `flood-same`, `flood-other` and
 *                     `flood-leader`, the writer runs beside a flood on its own member, the other
 *                     follower or the leader. With `-10k`, a flood writes 10 kB. --rate paces the
 *                     writer
 * --limit             also measures three minimal processes, which answer only the cases of `set`
 * --round-trip-ms N   adds this to each round trip between members; needs root, nft and gcc
 * --config K=V        a line of zoo.cfg for this build of Okapi; can be repeated
 * --other-config K=V  a line of zoo.cfg for the other servers; can be repeated
 * --tls               clients connect by TLS with certificates; Apache's server then uses Netty
 * --auth              the servers require a digest login, and the znodes have an ACL for its user
 * --warm-up SECONDS   time after which a server that has not levelled off fails the run; 300.
 *                     At least 18; with 0, there is no warm-up, and the figures mean nothing
 *
 * After `--`, as for `okapi bench`: --case, --seconds (5), --rounds (5), --rate, --data-bytes and
 * --znodes.
 *
 * "Generator busy" is the share of the time in which this process was busy. Near 1, it limits the
 * throughput, and not the server.
 */
import { mkdtempSync, rmSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { benchPlan } from '../../cli/bench/bench-plan.ts';
import { type BenchCase, rowsOf } from '../../cli/bench/cases.ts';
import { FIGURE_NAMES } from '../../cli/bench/figures.ts';
import { BenchTarget } from '../../cli/bench/io/bench-target.ts';
import { bench } from '../../cli/bench/io/run-bench.ts';
import { parseArguments } from '../../cli/command/io/yargs-parser.ts';
import { findLogin } from '../../cli/connect/login/io/find-login.ts';
import { findServerAccess } from '../../cli/connect/tls/io/find-server-access.ts';
import { findServerProcess } from '../../cli/io/server-process.ts';
import { freePort } from '../support/free-port.ts';
import { until } from '../support/until.ts';
import { markdownTable, spread } from './all/markdown.ts';
import { apache, BenchServer, OKAPI, type ServerKind } from './at-size/servers.ts';
import { BenchEnsemble } from './failover/bench-ensemble.ts';
import { levelOff } from './levelling.ts';
import { enterOwnNetwork } from './own-network.ts';
import { record } from './samples.ts';
import { settle } from './settle.ts';
import { delayLinks } from './throughput/delayed-links.ts';
import { startMinimalEnsemble } from './throughput/minimal-ensemble.ts';
import { selectPlaced } from './throughput/placed-cases.ts';
import { type Contestant, measureRound, type RoundFigures, shareOf } from './throughput/rounds.ts';
import { DIGEST_LOGIN, prepareTls } from './throughput/security.ts';

type Config = Readonly<Record<string, string>>;
type Entrant = { readonly name: string; readonly kind: ServerKind; readonly config: Config };

const HEAP_MB = 1000;
/** Type of a tmpfs in statfs(2). */
const TMPFS = 0x01021994;
const MEMBER_IDS = [1, 2, 3];
/** The options of `okapi bench` that have an effect here. */
const LOAD_OPTION = /^--(case|seconds|rounds|rate|data-bytes|znodes)(=|$)/;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    members: { type: 'string', default: '1' },
    main: { type: 'string', multiple: true, default: ['apache'] },
    dir: { type: 'string', default: tmpdir() },
    config: { type: 'string', multiple: true, default: [] },
    'other-config': { type: 'string', multiple: true, default: [] },
    placed: { type: 'string' },
    limit: { type: 'boolean', default: false },
    'round-trip-ms': { type: 'string', default: '0' },
    tls: { type: 'boolean', default: false },
    auth: { type: 'boolean', default: false },
    'warm-up': { type: 'string', default: '300' },
  },
});
const [roundTripMs, maxSeconds] = [Number(values['round-trip-ms']), Number(values['warm-up'])];
if (!(roundTripMs >= 0 && maxSeconds >= 0)) {
  throw new Error('--round-trip-ms and --warm-up need a number');
}
if (values.members !== '1' && values.members !== '3') throw new Error('--members must be 1 or 3');
const isEnsemble = values.members === '3';
if (values.tls && isEnsemble) throw new Error('--tls needs a standalone server; omit --members');
if (!isEnsemble && (values.limit || roundTripMs > 0)) {
  throw new Error('--limit and --round-trip-ms need ensembles; add --members 3');
}
if (statfsSync(values.dir).type === TMPFS) {
  throw new Error(`${values.dir} is in memory, where a sync costs nothing; choose a disk by --dir`);
}
if (roundTripMs > 0) enterOwnNetwork('throughput');
const entrants = [{ name: OKAPI.name, kind: OKAPI, config: configOf(values.config) }, ...others()];
const directory = mkdtempSync(path.join(values.dir, 'okapi-bench-'));
process.on('exit', () => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }));
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(1));
const security = [
  ...(values.tls ? [await prepareTls(path.join(directory, 'tls'))] : []),
  ...(values.auth ? [DIGEST_LOGIN] : []),
];
const refused = positionals.find((it) => it.startsWith('-') && !LOAD_OPTION.test(it));
if (refused !== undefined) {
  throw new Error(`${refused} cannot follow --; see npm run bench -- throughput --help`);
}
const given = parseArguments([...security.flatMap((it) => it.options), ...positionals], bench);
const args = {
  ...given,
  seconds: given.seconds ?? '5',
  rounds: given.rounds ?? 5,
  case: given.case ?? (isEnsemble ? 'set' : null),
};
// Each contestant has its own address.
const plan = benchPlan(args, 'localhost');
const placed = selectPlaced(values.placed?.split(',') ?? []);
const cases = [...placed, ...(placed.length > 0 && given.case === null ? [] : plan.cases)];
for (const benchCase of cases) {
  shareOf(benchCase, 0, Number(values.members));
  if (values.limit && !/^(set-|follower)/.test(benchCase.name)) {
    throw new Error(`the limit cannot run ${benchCase.name}; omit one of them`);
  }
}
const serverAccess = await findServerAccess(args['client-configuration']);
const access = { ...serverAccess, login: await findLogin(args, serverAccess) };

const quorumPorts: number[] = [];
while (quorumPorts.length <= MEMBER_IDS.length * entrants.length) {
  quorumPorts.push(await freePort());
}
if (roundTripMs > 0) {
  const measuredMs = await delayLinks(quorumPorts, { roundTripMs, directory });
  record(['round trip'], measuredMs);
  say(`A round trip between members takes ${measuredMs.toFixed(2)} ms.`);
}
const contestants: Contestant[] = [];
for (const entrant of entrants) contestants.push(await start(entrant));
if (values.limit) {
  contestants.push(await startMinimalEnsemble(path.join(directory, 'limit'), quorumPorts.pop()!));
}
if (maxSeconds === 0) say('Without a warm-up, these figures mean nothing.');
for (const benchCase of cases) await compare(benchCase);
await Promise.all(contestants.map((it) => it.stop()));

async function compare(benchCase: BenchCase): Promise<void> {
  const loaded = contestants.map((contestant) => ({
    name: `${benchCase.name}: ${contestant.name}`,
    pids: contestant.members.map(({ pid }) => pid),
    async load(seconds: number) {
      const period = { ...plan, caseMs: 1000 * seconds, rate: null };
      return (await measureRound(contestant, benchCase, period))[0]!.opsPerSecond!;
    },
  }));
  await levelOff(loaded, maxSeconds);
  /** By contestant, round and row. */
  const results = contestants.map((): (readonly RoundFigures[])[] => []);
  let last = loaded.flatMap(({ pids }) => pids);
  for (let round = 0; round < plan.roundCount; round++) {
    for (const [i, contestant] of contestants.entries()) {
      await settle(last, directory);
      results[i]!.push(await measureRound(contestant, benchCase, plan));
      last = loaded[i]!.pids;
    }
  }
  for (const [row, name] of rowsOf(benchCase).entries()) {
    report(name, (i, figure) => results[i]!.flatMap((round) => round[row]![figure] ?? []));
  }
}

function report(
  row: string,
  of: (contestant: number, figure: keyof RoundFigures) => number[],
): void {
  const cell = (rounds: readonly number[]): string => (rounds.length === 0 ? '–' : spread(rounds));
  const lines = contestants.map(({ name }, i) => {
    for (const figure of FIGURE_NAMES) {
      for (const value of of(i, figure)) record([name, row, figure], value);
    }
    const ratios = (figure: keyof RoundFigures): number[] =>
      i === 0 ? [] : of(0, figure).map((own, round) => own / of(i, figure)[round]!);
    const [rate, cpu] = ['opsPerSecond', 'cpuMicrosPerOp'] as const;
    const cells = [of(i, rate), ratios(rate), of(i, 'p50Ms'), of(i, 'p99Ms'), of(i, cpu)];
    return [name, ...[...cells, ratios(cpu), of(i, 'generatorShare')].map(cell)];
  });
  const head = [
    row,
    'op/s',
    'Okapi ÷ this, op/s',
    'p50, ms',
    'p99, ms',
    'CPU, µs/op',
    'Okapi ÷ this, CPU',
    'Generator busy',
  ];
  say(`\n${markdownTable([head, ...lines])}\n`);
}

function configOf(lines: readonly string[]): Config {
  return Object.fromEntries(
    lines.map((line) => {
      const [, key, value] = /^([^=]+)=(.*)$/.exec(line) ?? [];
      if (key !== undefined && value !== undefined) return [key, value];
      throw new Error(`${line} is no line of zoo.cfg; write it as in socketThreads=2`);
    }),
  );
}

function others(): readonly Entrant[] {
  const config = configOf(values['other-config']);
  return values.main.map((name) => {
    if (name !== 'apache') {
      const main = path.resolve(name);
      const args = (home: string): string[] => [main, 'server', path.join(home, 'zoo.cfg')];
      return { name, kind: { ...OKAPI, args }, config };
    }
    const kind = isEnsemble ? apache(HEAP_MB, 'quorum.QuorumPeerMain') : apache(HEAP_MB);
    if ('missing' in kind) throw new Error(`Apache ZooKeeper cannot be started: ${kind.missing}`);
    return { name: kind.name, kind, config };
  });
}

async function start({ name, kind, config: settings }: Entrant): Promise<Contestant> {
  const home = path.join(directory, `${contestants.length}`);
  const config: Config = Object.assign({}, ...security.map((it) => it.config), settings);
  const securePort = values.tls ? await freePort() : null;
  const servers = isEnsemble
    ? await startEnsemble(kind, home, config)
    : [await startStandalone(kind, home, config, securePort)];
  const [server] = benchPlan(args, `127.0.0.1:${securePort ?? servers[0]!.port}`).servers;
  const znodes = await BenchTarget.connect(server!, access);
  await znodes.prepare(plan, () => {});
  return {
    name,
    znodes,
    members: servers.map(({ port, pid }) => ({
      address: { ...znodes.address, port: securePort ?? port },
      pid,
    })),
    async stop() {
      await znodes.close();
      await Promise.all(servers.map((it) => it.kill('SIGKILL')));
    },
  };
}

async function startEnsemble(
  kind: ServerKind,
  home: string,
  config: Config,
): Promise<readonly BenchServer[]> {
  const ports = MEMBER_IDS.map(() => quorumPorts.pop()!);
  const ensemble = await BenchEnsemble.start(kind, home, config, [], ports);
  const { leader, others } = await ensemble.whenWhole();
  return [leader, ...others].map(({ server }) => server);
}

async function startStandalone(
  kind: ServerKind,
  home: string,
  config: Config,
  securePort: number | null,
): Promise<BenchServer> {
  const secure = securePort === null ? {} : { secureClientPort: `${securePort}` };
  const server = await BenchServer.start(kind, home, { ...config, ...secure });
  const port = securePort ?? server.port;
  // Apache's server opens the port for TLS after the plain one.
  await until(
    async () => findServerProcess({ host: '127.0.0.1', port }, server.pid).whyNoThreads === null,
    () => `${kind.name} does not listen on port ${port}:\n${server.log}`,
  );
  return server;
}

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}
