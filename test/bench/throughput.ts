/**
 * Starts Okapi and Apache ZooKeeper on this machine, and compares them with `okapi bench`. Options
 * after `--` go to that command.
 *
 *   npm run bench -- throughput --dir /var/tmp -- --rounds 5
 *   npm run bench -- throughput --members 3 -- --case get-64x1,set-64x1,set-16x32
 *   npm run bench -- throughput --main ../earlier/dist/cli/main.js --config socketThreads=1
 *   npm run bench -- throughput --tls --auth
 *   npm run bench -- throughput --serial -- --rounds 5
 *
 * --main FILE         compares with another build of Okapi instead
 * --members 3         ensembles; the clients connect to the leader
 * --config K=V        a line of zoo.cfg for this build of Okapi; can be repeated
 * --other-config K=V  a line of zoo.cfg for the other server; can be repeated
 * --tls               clients connect by TLS with certificates; Apache's server then uses Netty
 * --auth              the servers require a digest login, and the znodes have an ACL for its user
 * --serial            prints the CPU time of the busiest thread that cannot be multiplied, of three
 *                     servers in turn: Apache's, and Okapi with socketThreads=0 and with 1, or with
 *                     the number of --config
 * --warm-up SECONDS   time of each case that the servers get first, which is not counted
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { parseArgs } from 'node:util';
import { selectCases } from '../../cli/bench/cases.ts';
import { FIGURE_NAMES, type Figures } from '../../cli/bench/figures.ts';
import { findServerProcess } from '../../cli/bench/io/server-process.ts';
import { freePort } from '../support/free-port.ts';
import { OKAPI_MAIN } from '../support/okapi-server.ts';
import { until } from '../support/until.ts';
import { apache, BenchServer, OKAPI, type ServerKind } from './at-size/servers.ts';
import { BenchEnsemble } from './failover/bench-ensemble.ts';
import { isRecording, record } from './samples.ts';
import { DIGEST_LOGIN, prepareTls } from './throughput/security.ts';
import {
  type CaseRounds,
  recordSerial,
  type ServerRound,
  serialTables,
} from './throughput/serial-threads.ts';

type Config = Readonly<Record<string, string>>;
/** A standalone server, or the leader of an ensemble. */
type Target = { readonly address: string; readonly pid: number; stop(): Promise<void> };

const HEAP_MB = 1000;
/** Type of a tmpfs in statfs(2). */
const TMPFS = 0x01021994;
const WARM_UP_CASES = 'get-64x1,set,create-16x32';
const SERIAL_CASES = 'get-64x1,mixed-64x1,set-64x1,set-16x32';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    members: { type: 'string', default: '1' },
    main: { type: 'string' },
    dir: { type: 'string', default: tmpdir() },
    config: { type: 'string', multiple: true, default: [] },
    'other-config': { type: 'string', multiple: true, default: [] },
    tls: { type: 'boolean', default: false },
    auth: { type: 'boolean', default: false },
    serial: { type: 'boolean', default: false },
    'warm-up': { type: 'string' },
  },
});
if (values.members !== '1' && values.members !== '3') throw new Error('--members must be 1 or 3');
const isEnsemble = values.members === '3';
if (values.tls && isEnsemble) throw new Error('--tls needs a standalone server; omit --members');
if (values.serial && values.main !== undefined) {
  throw new Error('--serial compares with Apache ZooKeeper; omit --main');
}
if (statfsSync(values.dir).type === TMPFS) {
  throw new Error(`${values.dir} is in memory, where a sync costs nothing; choose a disk by --dir`);
}
const [ownConfig, otherConfig] = [configOf(values.config), configOf(values['other-config'])];
const other = otherKind();
const directory = mkdtempSync(path.join(values.dir, 'okapi-bench-'));
process.on('exit', () => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }));
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(1));
const security = [
  ...(values.tls ? [await prepareTls(path.join(directory, 'tls'))] : []),
  ...(values.auth ? [DIGEST_LOGIN] : []),
];

await (values.serial ? compareSerialThreads() : compareTwo());

async function compareTwo(): Promise<void> {
  const targets = [
    await start(OKAPI, 'first', ownConfig),
    await start(other, 'second', otherConfig),
  ];
  await warmUp(targets, WARM_UP_CASES, '2');
  if (isRecording()) recordRows(await bench(targets, [...positionals, '--json'], 'pipe'));
  else await bench(targets, positionals, 'inherit');
  await Promise.all(targets.map((target) => target.stop()));
}

/** Records the rounds in the output of `okapi bench --json`. */
function recordRows(out: string): void {
  // The first line is the plan.
  for (const line of out.trim().split('\n').slice(1)) {
    const row: { case: string; servers: { rounds: Figures[] }[] } = JSON.parse(line);
    for (const [i, { rounds }] of row.servers.entries()) {
      for (const [figure, value] of rounds.flatMap((it) =>
        FIGURE_NAMES.map((name) => [name, it[name]] as const),
      )) {
        if (value !== null) record([[OKAPI, other][i]!.name, row.case, figure], value);
      }
    }
  }
}

async function compareSerialThreads(): Promise<void> {
  const [names, withoutCases] = takeOption(positionals, 'case', SERIAL_CASES);
  const [roundText, options] = takeOption(withoutCases, 'rounds', '3');
  const roundCount = Number(roundText);
  if (!Number.isInteger(roundCount) || roundCount < 1) throw new Error('--rounds needs a count');
  const cases = names.split(',').flatMap((name) => selectCases([name]));
  const { socketThreads = '1' } = ownConfig;
  const targets = [
    await start(other, 'apache', otherConfig),
    await start(OKAPI, 'alone', { ...ownConfig, socketThreads: '0' }),
    await start(OKAPI, 'threaded', { ...ownConfig, socketThreads }),
  ];
  // The JVM's compiler needs several times as long as V8's.
  for (const [i, target] of targets.entries()) await warmUp([target], names, i === 0 ? '6' : '1');
  const results: CaseRounds[] = [];
  for (const { name } of cases) {
    const servers = targets.map((): ServerRound[] => []);
    for (let round = 0; round < roundCount; round++) {
      for (const [i, target] of targets.entries()) {
        const out = await bench([target], [...options, '--case', name, '--json'], 'pipe');
        // The first line is the plan.
        servers[i]!.push(JSON.parse(out.split('\n')[1]!).servers[0]);
      }
    }
    results.push({ name, servers });
  }
  const titles = [other.name, ...['0', socketThreads].map((it) => `Okapi, socketThreads=${it}`)];
  recordSerial(titles, results);
  process.stdout.write(serialTables(titles, results));
  await Promise.all(targets.map((target) => target.stop()));
}

/** Returns the value of an option, with commas between repeated ones, and the other arguments. */
function takeOption(
  args: readonly string[],
  name: string,
  preset: string,
): readonly [string, readonly string[]] {
  const rest = args.flatMap((it) => (it.startsWith(`--${name}=`) ? it.split('=') : it));
  const found: string[] = [];
  while (rest.includes(`--${name}`)) found.push(rest.splice(rest.indexOf(`--${name}`), 2)[1] ?? '');
  return [found.length === 0 ? preset : found.join(','), rest];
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

function otherKind(): ServerKind {
  if (values.main !== undefined) {
    const main = path.resolve(values.main);
    return { ...OKAPI, args: (home) => [main, 'server', path.join(home, 'zoo.cfg')] };
  }
  const kind = isEnsemble ? apache(HEAP_MB, 'quorum.QuorumPeerMain') : apache(HEAP_MB);
  if ('missing' in kind) throw new Error(`Apache ZooKeeper cannot be started: ${kind.missing}`);
  return kind;
}

async function start(kind: ServerKind, name: string, settings: Config): Promise<Target> {
  const home = path.join(directory, name);
  const config: Config = Object.assign({}, ...security.map((it) => it.config), settings);
  if (isEnsemble) {
    const ensemble = await BenchEnsemble.start(kind, home, config);
    const { port, pid } = (await ensemble.whenWhole()).leader.server;
    return { address: `127.0.0.1:${port}`, pid, stop: () => ensemble.stop() };
  }
  const securePort = values.tls ? await freePort() : null;
  const secure = securePort === null ? {} : { secureClientPort: `${securePort}` };
  const server = await BenchServer.start(kind, home, { ...config, ...secure });
  const port = securePort ?? server.port;
  // Apache's server opens the port for TLS after the plain one.
  await until(
    async () => findServerProcess({ host: '127.0.0.1', port }, server.pid).whyNoThreads === null,
    () => `${kind.name} does not listen on port ${port}:\n${server.log}`,
  );
  return { address: `127.0.0.1:${port}`, pid: server.pid, stop: () => server.stop() };
}

async function warmUp(targets: readonly Target[], cases: string, preset: string): Promise<void> {
  const seconds = values['warm-up'] ?? preset;
  await bench(targets, ['--case', cases, '--rounds', '1', '--seconds', seconds], 'pipe');
}

/** Runs `okapi bench` on one server or two. Resolves with its output if that is piped. */
async function bench(
  [first, second]: readonly Target[],
  options: readonly string[],
  output: 'pipe' | 'inherit',
): Promise<string> {
  const args = [
    ...[OKAPI_MAIN, 'bench', first!.address, '--pid', `${first!.pid}`, '--yes'],
    ...(second === undefined
      ? []
      : ['--against', second.address, '--against-pid', `${second.pid}`]),
    ...security.flatMap((it) => it.options),
    ...options,
  ];
  const child = spawn(process.execPath, args, { stdio: ['ignore', output, 'inherit'] });
  const [out, [code]] = await Promise.all([
    child.stdout === null ? '' : text(child.stdout),
    once(child, 'exit'),
  ]);
  if (code !== 0) throw new Error(`okapi bench ended with ${code}`);
  return out;
}
