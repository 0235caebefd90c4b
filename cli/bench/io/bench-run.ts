import { access, constants, writeFile } from 'node:fs/promises';
import { loadavg } from 'node:os';
import path from 'node:path';
import { performance } from 'node:perf_hooks';
import type { MemberAnswer } from '../../../health/member-answer.ts';
import { CommandError, Exit } from '../../command/exit.ts';
import { systemEnsemblePorts } from '../../connect/members/io/system-ensemble-ports.ts';
import { firstServer } from '../../connect/one-server.ts';
import type { Output } from '../../output/output.ts';
import { type BenchPlan, planText, windowOf } from '../bench-plan.ts';
import { type BenchCase, CLICKHOUSE_CASE, rowsOf } from '../cases.ts';
import type { Sample } from '../figures.ts';
import { Measurement } from '../measurement.ts';
import { BenchTable, type ResultRow, remarksOf, rowJson, threadRemarksOf } from '../report.ts';
import type { SourceOptions } from '../request-source.ts';
import { SkippedCaseError } from '../skipped-case-error.ts';
import { resultsSvg } from '../svg.ts';
import { askMember, type BenchAccess, BenchTarget } from './bench-target.ts';
import { callAt } from './call-at.ts';
import { LoadConnection, SessionRefusedError } from './load-connection.ts';
import { DRAIN_MS, type LoadContext } from './load-context.ts';
import { runRequestLoad } from './request-load.ts';
import { measureUsage, readCpuTimeMs } from './usage-meter.ts';
import { runWatchLoad } from './watch-load.ts';

const BUFFER_BYTES = 1024;
/**
 * Most sessions of a round. The operating system keeps the port of a closed connection for a
 * minute, and has about 28,000.
 */
const MAX_SESSIONS = 8000;

/** A higher load average means that other programs compete for the processors. */
const HIGH_LOAD = 1;

/** Runs the cases of a plan, and prints each result as soon as it is known. */
export class BenchRun {
  readonly #plan: BenchPlan;
  readonly #access: BenchAccess;
  readonly #out: Output;
  readonly #signal: AbortSignal;
  readonly #targets: BenchTarget[] = [];
  /** Reasons for missing figures of threads that have been printed. */
  readonly #printedReasons = new Set<string>();
  #skippedCount = 0;

  constructor(plan: BenchPlan, access: BenchAccess, out: Output, signal: AbortSignal) {
    this.#plan = plan;
    this.#access = access;
    this.#out = out;
    this.#signal = signal;
  }

  /** Resolves with the exit code. All znodes are deleted then, also after an error. */
  async run(): Promise<number> {
    const { servers, svgFile } = this.#plan;
    if (svgFile !== null) await access(path.dirname(path.resolve(svgFile)), constants.W_OK);
    for (const { pid } of servers) if (pid !== null) readCpuTimeMs(pid);
    const rows: ResultRow[] = [];
    try {
      await this.#connect();
      this.#printStart();
      await this.#prepare();
      const table = new BenchTable({
        addresses: servers.map(({ address }) => address),
        hasCpu: this.#targets.some((target) => target.process.pid !== null),
      });
      if (!this.#plan.isJson) this.#out.line(table.header());
      for (const benchCase of this.#plan.cases) {
        for (const row of await this.#runCase(benchCase)) {
          rows.push(row);
          await this.#print(row, table);
        }
      }
    } finally {
      await this.#close();
    }
    if (svgFile !== null) await writeFile(svgFile, resultsSvg(rows));
    return this.#skippedCount === 0 ? Exit.FINE : Exit.FOUND_PROBLEM;
  }

  /** @throws CommandError if others use a server, and the user has not confirmed that */
  async #connect(): Promise<void> {
    const { isConfirmed } = this.#plan;
    const ports = systemEnsemblePorts(this.#access);
    const servers = await Promise.all(
      this.#plan.servers.map(async (it) => ({
        ...it,
        endpoint: await firstServer(it.endpoint, ports, (text) => this.#out.error(text)),
      })),
    );
    // All before the first session, and one by one: the server counts every connection.
    const members: MemberAnswer[] = [];
    for (const server of servers) members.push(await askMember(server, this.#access));
    for (const [i, server] of servers.entries()) {
      try {
        this.#targets.push(await BenchTarget.connect(server, this.#access));
      } catch (error) {
        const member = members[i]!;
        if (member.kind === 'serves') throw error;
        throw new CommandError(`${server.address}: ${member.why}`);
      }
    }
    const found: string[] = [];
    for (const [i, target] of this.#targets.entries()) {
      const reasons = await target.findOtherUse(members[i]!);
      found.push(...reasons.map((reason) => `${target.server.address}: ${reason}`));
    }
    if (found.length > 0 && !isConfirmed) {
      throw new CommandError(
        `this load could disturb others; add --yes if that is acceptable\n${found.join('\n')}`,
      );
    }
  }

  async #prepare(): Promise<void> {
    for (const target of this.#targets) {
      await target.prepare(this.#plan, (name) => {
        this.#out.error(`deleting ${name} of an interrupted run on ${target.server.address}`);
      });
    }
  }

  #printStart(): void {
    const [load = 0] = loadavg();
    const text = planText(this.#plan);
    if (this.#plan.isJson) this.#out.json({ plan: text, loadAverage: load });
    else this.#out.line(`${text}\nload average ${load.toFixed(2)}\n`);
    if (load > HIGH_LOAD) {
      this.#out.error('The load average is above 1: other programs distort the figures.');
    }
    this.#out.flush();
  }

  /** Resolves with the rows of a case; none if a server cannot run it. */
  async #runCase(benchCase: BenchCase): Promise<readonly ResultRow[]> {
    /** By server and round, a sample for each row. */
    const samples = this.#targets.map((): (readonly Sample[])[] => []);
    const hasKeeperRequests =
      benchCase === CLICKHOUSE_CASE
        ? await Promise.all(this.#targets.map((it) => it.hasKeeperRequests()))
        : [];
    for (let round = 0; round < this.#plan.roundCount; round++) {
      for (const [i, target] of this.#targets.entries()) {
        this.#signal.throwIfAborted();
        await target.prepareCase(benchCase, this.#plan.znodeCount);
        const measured = await this.#measure(benchCase, target, hasKeeperRequests[i] === true);
        await target.cleanUpCase();
        if (measured instanceof SkippedCaseError) {
          this.#out.error(`${benchCase.name}: ${target.server.address} ${measured.message}`);
          this.#skippedCount += 1;
          return [];
        }
        samples[i]!.push(measured);
      }
    }
    return rowsOf(benchCase).map((name, row) => ({
      name,
      servers: this.#targets.map(({ server }, i) => ({
        address: server.address,
        samples: samples[i]!.map((round) => round[row]!),
        hasKeeperRequests: hasKeeperRequests[i],
      })),
    }));
  }

  #measure(
    benchCase: BenchCase,
    target: BenchTarget,
    hasKeeperRequests: boolean,
  ): Promise<readonly Sample[] | SkippedCaseError> {
    const { rate, znodeCount, dataBytes } = this.#plan;
    const { address, root, dataAcl: acl } = target;
    const context: LoadContext = {
      address,
      rate,
      process: target.process,
      windowAt: (nowMs) => windowOf(benchCase, this.#plan, nowMs),
      signal: this.#signal,
    };
    const sources = { root, znodeCount, dataBytes, acl, hasKeeperRequests };
    return measureCase(benchCase, sources, context).catch((error: unknown) => {
      if (error instanceof SkippedCaseError) return error;
      throw error;
    });
  }

  async #print(row: ResultRow, table: BenchTable): Promise<void> {
    if (this.#plan.isJson) this.#out.json(rowJson(row));
    else for (const line of table.row(row)) this.#out.line(line);
    this.#out.flush();
    for (const remark of remarksOf(row, this.#plan.rate !== null)) this.#out.error(remark);
    for (const reason of threadRemarksOf(row)) {
      if (!this.#printedReasons.has(reason)) this.#out.error(`${row.name}: ${reason}`);
      this.#printedReasons.add(reason);
    }
    await this.#out.drained();
  }

  async #close(): Promise<void> {
    for (const target of this.#targets) {
      try {
        await target.close();
      } catch (error) {
        this.#out.error(
          `${target.root} remains on ${target.server.address} until the next run deletes it: ${(error as Error).message}`,
        );
      }
    }
  }
}

/**
 * Runs the load of a case once, and resolves with a sample for each of its rows.
 *
 * @throws SkippedCaseError
 */
export async function measureCase(
  benchCase: BenchCase,
  sources: SourceOptions,
  context: LoadContext,
): Promise<readonly Sample[]> {
  switch (benchCase.kind) {
    case 'requests':
      return runRequestLoad(benchCase.groups, sources, context);
    case 'watches':
      return [await runWatchLoad(benchCase.watcherCount, sources.root, context)];
    case 'sessions': {
      const { groups, connectionCount } = benchCase;
      if (groups.length === 0) return [await runSessionLoad(connectionCount, context)];
      return runRequestLoad(groups, sources, { ...context, process: null }, () =>
        runSessionLoad(connectionCount, { ...context, process: null, rate: null }),
      );
    }
  }
}

/** Opens and closes sessions, `laneCount` at a time. An operation is both. */
async function runSessionLoad(laneCount: number, context: LoadContext): Promise<Sample> {
  const { address, rate, signal } = context;
  const startMs = performance.now();
  const measurement = new Measurement(context.windowAt(startMs));
  const { window } = measurement;
  let startedCount = 0;
  const nextStartMs = (nowMs: number): number =>
    rate === null ? nowMs : startMs + (startedCount * 1000) / rate;
  const hasNext = (nowMs: number): boolean =>
    startedCount < MAX_SESSIONS && nextStartMs(nowMs) < window.endMs;
  const runLane = async (): Promise<void> => {
    for (;;) {
      signal.throwIfAborted();
      const nowMs = performance.now();
      if (!hasNext(nowMs) || nowMs > window.endMs + DRAIN_MS) return;
      const sessionMs = nextStartMs(nowMs);
      startedCount += 1;
      if (sessionMs > nowMs) await new Promise<void>((resolve) => callAt(sessionMs, resolve));
      const connection = await LoadConnection.open(address, BUFFER_BYTES);
      await connection.close();
      measurement.record(sessionMs, performance.now(), 1);
    }
  };
  const usage = await measureUsage(window, context.process, async () => {
    const results = await Promise.allSettled(Array.from({ length: laneCount }, runLane));
    const failed = results.find((result) => result.status === 'rejected');
    if (failed === undefined) return;
    if (!(failed.reason instanceof SessionRefusedError)) throw failed.reason;
    throw new SkippedCaseError('closed a connection instead of opening a session');
  });
  const endMs = performance.now();
  for (; rate !== null && hasNext(endMs); startedCount++) {
    measurement.abandon(nextStartMs(endMs), endMs);
  }
  return { ...measurement.result(startedCount < MAX_SESSIONS), ...usage };
}
