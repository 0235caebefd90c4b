import { randomUUID } from 'node:crypto';
import { rmSync } from 'node:fs';
import { rename, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { hostname } from 'node:os';
import path from 'node:path';
import type { ClientOptions } from '../../../client/index.ts';
import type { VipFacts } from '../../../vip/agent-services.ts';
import { removeLeftServers } from '../../../vip/balancer/nft/nft-table.ts';
import type { VipConfig } from '../../../vip/config/model.ts';
import { EnsembleWatch } from '../../../vip/ensemble-watch.ts';
import { InstanceLocks } from '../../../vip/io/instance-locks.ts';
import { refusalText } from '../../../vip/kernel/fence-refusal.ts';
import { CommandChild, NFT_PATIENT } from '../../../vip/kernel/io/command-child.ts';
import { tryFence } from '../../../vip/kernel/io/try-fence.ts';
import { type FoundFence, removeLeftFences } from '../../../vip/kernel/left-fences.ts';
import { probeEnsemble } from '../../../vip/lease/io/probe-ensemble.ts';
import { leaseUnitsOf } from '../../../vip/lease-unit.ts';
import { readSite } from '../../../vip/report/io/read-site.ts';
import { missingAddresses } from '../../../vip/report/missing-addresses.ts';
import type { VipStatus } from '../../../vip/report/vip-status.ts';
import { openRouting } from '../../../vip/routing/io/open-routing.ts';
import { removeLeftRouting } from '../../../vip/routing/left-routing.ts';
import { reportStart, type StartReport } from '../../../vip/start-report.ts';
import { fenceTableOf, VipAgent } from '../../../vip/vip-agent.ts';
import { defineCommand } from '../../command/command.ts';
import { NO_TARGET } from '../../command/context.ts';
import { findLogin } from '../../connect/login/io/find-login.ts';
import { AUTH_VARIABLE, TOKEN_VARIABLE } from '../../connect/login/login.ts';
import { closeUnaskedDebugger } from '../../io/close-debugger.ts';
import { START_SOCKET_VARIABLE } from '../../run/service/vip-unit.ts';
import { dataText, stateLines, statisticsLines, statsText } from '../dump-text.ts';
import { missingOptionLines } from '../keepalived-options.ts';
import { vipLint } from '../lint.ts';
import { vipFamilies } from '../vip-families.ts';
import { type AgentArguments, vipText } from '../vip-text.ts';
import { AgentAccess } from './agent-access.ts';
import { AgentLog } from './agent-log.ts';
import { type AgentPorts, identifyMachine, openAgentPorts } from './agent-ports.ts';
import {
  DEFAULT_PID_FILE,
  releasePidFile,
  takeKeepalivedName,
  takePidFile,
} from './keepalived-pid-file.ts';
import { type AgentConfig, loadForAgent } from './load-for-agent.ts';
import { MetricsPort } from './metrics-port.ts';

const EXIT = { stopped: 0, couldStart: 0, cannotStart: 2 } as const;

export const vip = defineCommand(vipText, async (args, context) => {
  if (args.t) return vipLint.run({ ...args, file: [], json: false }, context);
  const { out } = context;
  closeUnaskedDebugger();
  const log = new AgentLog(args, out);
  const write = (line: string): void => log.line(line);
  for (const line of missingOptionLines(args)) write(line);
  const access = await AgentAccess.open(args['client-configuration'], write);
  // The nodes belong to auth_pass, so the agent adds no other identity of addAuth.
  const { sasl } = await findLogin({ ...NO_TARGET, ...args }, access);
  const login = sasl === null ? {} : { sasl };
  // Scripts inherit the environment, and can run as other users.
  for (const name of [AUTH_VARIABLE, TOKEN_VARIABLE]) delete process.env[name];
  const ports = openAgentPorts(write, access, login);
  const exitCode = await runAgent(args, { ports, log, access, login });
  access.close();
  await ports.close();
  await log.close();
  return exitCode;
});

type AgentParts = {
  readonly ports: AgentPorts;
  readonly log: AgentLog;
  readonly access: AgentAccess;
  readonly login: Pick<ClientOptions, 'sasl'>;
};

async function runAgent(args: AgentArguments, parts: AgentParts): Promise<number> {
  const { ports, log, access, login } = parts;
  if (args['dry-run']) return dryRun(args, log, { tls: access.tls, ...login });
  const locks = new InstanceLocks();
  const load = async (): ReturnType<typeof loadForAgent> => {
    const loaded = await loadForAgent(args, log);
    const conflict = loaded === null ? null : await locks.takeAll(loaded.config);
    if (conflict === null) return loaded;
    log.error(conflict);
    return null;
  };
  const first = await load();
  if (first === null) return EXIT.cannotStart;
  const refusal = await tryFence(first.config);
  if (refusal !== null) {
    log.error(refusalText(refusal));
    // The instances that need the refused rules are in FAULT until nft accepts them.
    if (refusal.kind !== 'rules') return EXIT.cannotStart;
  }
  const predecessors = await cleanUp(first.config, locks, ports);
  // The configuration id, as in lines such as `@ka1 priority 100`.
  const name = args.i ?? hostname().split('.')[0]!;
  const agent = new VipAgent({ machine: await identifyMachine(), name }, ports, predecessors);
  const ensemble = new EnsembleWatch(ports, (problem) => agent.setEnsembleProblem(problem));
  const metrics = new MetricsPort(() => {
    const { serverCounts, spareCount } = ensemble;
    return vipFamilies(agent.facts, { ...serverCounts, spareCount });
  }, ports.log);
  const pidFile = args.p ?? DEFAULT_PID_FILE;
  const standIn = ({ needsName }: AgentConfig): void => {
    // Beside a running keepalived, its pid file and its name mean that process alone.
    const problem = takePidFile(pidFile) ?? (needsName ? takeKeepalivedName() : null);
    if (problem !== null) log.line(problem);
  };
  let present = first.config;
  const readStatus = (): Promise<readonly VipStatus[]> =>
    readSite(present, { tls: access.tls, ...login });
  const apply = ({ config, diagnostics }: AgentConfig): void => {
    present = config;
    agent.apply(config, diagnostics);
    if (config.instances.length > 0) ensemble.apply(config);
    else ensemble.stop();
    metrics.apply(config.okapi.metrics);
    // The ensemble may be silent; then a later start compares them.
    void readStatus().then(
      (status) => missingAddresses({ config, self: name }, status).forEach(ports.log),
      () => undefined,
    );
  };
  apply(first);
  if (first.config.okapi.fence !== 'none' && agent.units.length > 0) {
    removeRestoredFences(agent, locks, ports);
  }
  serveStartReports(async () => {
    const hasBackup = agent.starts.some(({ state }) => state === 'backup');
    // Without the ensemble no holder is known, which the report says.
    const site = hasBackup ? await readStatus().catch(() => []) : [];
    const holders = site.flatMap(({ addresses, holder }) =>
      holder === null || holder === name ? [] : addresses.map((it) => [it, holder] as const),
    );
    return reportStart(agent.starts, new Map(holders));
  }, ports.log);
  const reload = (): void => {
    void access
      .reload()
      .then(load)
      .then(async (loaded) => {
        // All instances share the rules, so the running ones would fail with the new one.
        const refusal = loaded && (await tryFence(loaded.config, 'without announcements'));
        if (refusal?.kind !== 'rules') return loaded;
        log.error(refusalText(refusal));
        return null;
      })
      .then((loaded) => {
        if (loaded === null) log.line('the configuration stays as it was');
        else {
          standIn(loaded);
          apply(loaded);
        }
      });
  };
  process.on('SIGHUP', reload);
  dumpOnSignals(() => ({ config: present, facts: agent.facts }), ports.log);
  await new Promise<void>((resolve) => {
    let isStopping = false;
    const stop = (): void => {
      if (isStopping) return;
      isStopping = true;
      log.line('Stopping');
      process.off('SIGHUP', reload);
      ensemble.stop();
      agent.stop(resolve);
    };
    // A check that stops keepalived sends it with each run, also during the hand-over.
    process.on('SIGTERM', stop);
    process.once('SIGINT', stop);
    // Only now does each signal have its handler.
    standIn(first);
  });
  metrics.close();
  releasePidFile(pidFile);
  log.line('Stopped');
  return EXIT.stopped;
}

/**
 * Runs `okapi vip --dry-run`, which changes nothing and can run beside an agent or keepalived.
 * Resolves with the exit code; findings are logged.
 */
async function dryRun(
  args: AgentArguments,
  log: AgentLog,
  access: Pick<ClientOptions, 'sasl' | 'tls'>,
): Promise<number> {
  const loaded = await loadForAgent(args, log);
  if (loaded === null) return EXIT.cannotStart;
  const refusal = await tryFence(loaded.config);
  if (refusal !== null) log.error(refusalText(refusal));
  const problem = await probeEnsemble(loaded.config, access);
  if (problem !== null) log.error(problem);
  return refusal === null && problem === null ? EXIT.couldStart : EXIT.cannotStart;
}

/**
 * Removes what an earlier process has left of instances that nobody runs any more. Resolves with
 * the fences that the own one replaces.
 */
async function cleanUp(
  config: VipConfig,
  locks: InstanceLocks,
  { nft, ip, log }: AgentPorts,
): Promise<readonly FoundFence[]> {
  const { instances, virtualServers } = config;
  if (instances.length > 0 && (await locks.isAlone())) {
    const { routing, close } = openRouting();
    const count = await removeLeftRouting(config, { routing, ip });
    close();
    if (count > 0) log(`cleaned up ${count} routes and rules, which an earlier process has left`);
  }
  // Without instances, this is not the process that looks after them.
  const units = leaseUnitsOf(config);
  const own = { table: config.okapi.fence === 'none' ? null : fenceTableOf(units), units };
  const fences =
    instances.length === 0
      ? null
      : await removeLeftFences(() => own, 'at the start', { nft, ip, locks });
  const servers = virtualServers.length === 0 ? await removeLeftServers({ nft, locks }) : [];
  for (const table of [...(fences?.removed ?? []).map(({ name }) => name), ...servers]) {
    log(`removed the tables ${table}, which an earlier process has left`);
  }
  return fences?.predecessors ?? [];
}

/** From now on, removes the fences of former instances that come back with a saved ruleset. */
function removeRestoredFences(agent: VipAgent, locks: InstanceLocks, ports: AgentPorts): void {
  let last: Promise<void> = Promise.resolve();
  let isQueued = false;
  ports.watchRules((lines) => {
    if (isQueued || lines.every((line) => line.includes(` ${agent.fenceTable} `))) return;
    isQueued = true;
    last = last.then(async () => {
      isQueued = false;
      const lister = new CommandChild(NFT_PATIENT);
      const all = { ...ports, lister, locks };
      const own = () => ({ table: agent.fenceTable, units: agent.units });
      const { removed } = await removeLeftFences(own, 'running', all);
      lister.close();
      for (const { name } of removed) ports.log(`removed the tables ${name} of a former instance`);
    });
  });
}

/** Answers keepalived's signals: SIGUSR1 with the state, and SIGUSR2 with the statistics. */
function dumpOnSignals(
  read: () => { readonly config: VipConfig; readonly facts: VipFacts },
  log: (line: string) => void,
): void {
  const dump = (name: string, text: string): void => {
    const file = path.join(process.env['TMPDIR'] || '/tmp', name);
    void replaceFile(file, text).then(
      () => log(`wrote ${file}; okapi vip status shows all machines`),
      ({ message }: Error) => log(`cannot write ${file}: ${message}; use okapi vip status`),
    );
  };
  process.on('SIGQUIT', () => stateLines(read().facts).forEach(log));
  process.on('SIGUSR1', () => {
    const { config, facts } = read();
    stateLines(facts).forEach(log);
    dump('keepalived.data', dataText(config, facts, dateText));
  });
  process.on('SIGUSR2', () => {
    const { facts } = read();
    statisticsLines(facts).forEach(log);
    dump('keepalived.stats', statsText(facts));
  });
}

/**
 * Writes a file that only this user can read, in a folder that every user can write. A link with
 * its name is replaced and not followed, and a reader never sees a part of the text.
 */
export async function replaceFile(file: string, text: string): Promise<void> {
  const draft = path.join(path.dirname(file), `.okapi-${randomUUID()}`);
  try {
    await writeFile(draft, text, { flag: 'wx', mode: 0o600 });
    await rename(draft, file);
  } finally {
    await rm(draft, { force: true });
  }
}

/** Returns the local time as in `Sat Dec  5 12:23:37.042000 2026`. */
function dateText(wallMs: number): string {
  const date = new Date(wallMs);
  const [weekday, month, , year, time] = date.toString().split(' ');
  const fraction = `${date.getMilliseconds()}`.padStart(3, '0');
  return `${weekday} ${month} ${`${date.getDate()}`.padStart(2)} ${time}.${fraction}000 ${year}`;
}

/**
 * Replies to `okapi vip install` with a {@link StartReport} on the socket that the unit names. Does
 * nothing without such a unit. The socket does not keep the process alive.
 */
function serveStartReports(report: () => Promise<StartReport>, log: (line: string) => void): void {
  const path = process.env[START_SOCKET_VARIABLE];
  if (path === undefined) return;
  // Scripts inherit the environment.
  delete process.env[START_SOCKET_VARIABLE];
  rmSync(path, { force: true });
  const server = createServer((socket) => {
    socket.on('error', () => socket.destroy());
    void report().then((it) => socket.end(JSON.stringify(it)));
  });
  server.on('error', ({ message }) => log(`cannot listen on ${path}: ${message}`));
  server.listen(path).unref();
}
