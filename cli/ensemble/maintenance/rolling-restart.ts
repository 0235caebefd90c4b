import type { ServerId } from '../../../election/membership/server-id.ts';
import { type Address, addressText } from '../../../health/address.ts';
import type { EnsemblePorts } from '../../../health/ensemble-ports.ts';
import { keepsQuorumWithout } from '../../../health/fault-tolerance.ts';
import { learnEnsemble } from '../../../health/learn-ensemble.ts';
import {
  type EnsembleHints,
  type KnownServer,
  type LearnedEnsemble,
  nameOf,
  serverOf,
} from '../../../health/learned-ensemble.ts';
import { factsOf, type ProbeResult } from '../../../health/probe-result.ts';
import { acceptsClients } from '../../../health/status-rows.ts';
import { shellWord } from '../../../lib/text/shell-word.ts';
import { parseSrvr } from '../../../protocol/word-replies.ts';
import { CommandError, InvocationError } from '../../command/exit.ts';
import { oneServer } from '../../connect/one-server.ts';
import type { Output } from '../../output/output.ts';

/** What a rolling restart needs from the outside. */
export type RollingRestartPorts = {
  readonly servers: EnsemblePorts;
  /** Runs a command in a shell, whose output is visible. Resolves with its exit code. */
  runShell(command: string): Promise<number>;
  pause(ms: number): Promise<void>;
  nowMs(): number;
  readonly out: Output;
};

export type RollingRestartOptions = {
  /** The servers to restart: those at the named addresses, or those of the file. */
  readonly hints: EnsembleHints;
  /** Whether to restart all members of their ensemble instead. */
  readonly restartsAll: boolean;
  /** Command that restarts one member, with `{host}`, `{port}` and `{id}`. */
  readonly command: string;
  /** Time that a member has to serve again, in ms. */
  readonly limitMs: number;
  /** Value of `--client-configuration`, for advice; absent if it is not given. */
  readonly clientConfiguration?: string;
};

/** A server to restart, and the answer with which it has proven its id. */
type Target = { readonly id: ServerId; readonly seen: ProbeResult };

const LOOK_INTERVAL_MS = 200;
/** Time for the other members to serve again after a change of the leader. */
const SETTLING_MS = 10_000;
/** Characters without a meaning for a shell. */
const PLAIN_TEXT = /^[\w.:-]+$/;

/**
 * Restarts members of an ensemble one at a time, the leader last. Each must follow the leader again
 * before the next one is restarted.
 *
 * @throws CommandError if a server is not proven to be a serving member, if the ensemble needs it
 * for its quorum or its clients, or if it does not return; the others are not restarted then
 */
export async function rollingRestart(
  options: RollingRestartOptions,
  ports: RollingRestartPorts,
): Promise<void> {
  const { command, limitMs } = options;
  const { out } = ports;
  const servers = await Promise.all(options.hints.named.map((it) => oneServer(it, ports.servers)));
  const given = { ...options.hints, named: servers };
  let ensemble = await learnEnsemble(given, ports.servers);
  const targets = targetsOf(ensemble, { ...options, hints: given });
  // The members are found again at the addresses that they have proven, whichever is restarted.
  const named = [...targets.map(({ seen }) => seen), ...ensemble.answers].map((it) => it.address);
  const hints = { ...options.hints, named, ...(ensemble.config && { config: ensemble.config }) };
  const learn = (): Promise<LearnedEnsemble> => learnEnsemble(hints, ports.servers);
  for (const target of targets) commandFor(target, command);
  for (let left = targets; left.length > 0;) {
    const settledMs = ports.nowMs() + (left === targets ? 0 : SETTLING_MS);
    let next = nextTarget(left, ensemble);
    while (typeof next === 'string' && ports.nowMs() < settledMs) {
      await ports.pause(LOOK_INTERVAL_MS);
      next = nextTarget(left, await learn());
    }
    if (typeof next === 'string') {
      throw new CommandError(
        left === targets ? next : `${next}. Then ${continuation(left, options)}`,
      );
    }
    const target = next;
    const name = addressText(target.seen.address);
    const startedMs = ports.nowMs();
    out.line(`${name}: restarting`);
    out.flush();
    const exitCode = await ports.runShell(commandFor(target, command));
    const result =
      exitCode === 0
        ? await untilReturned(target, { learn, startedMs, limitMs }, ports)
        : `the command ended with exit code ${exitCode}`;
    if (result === null) {
      throw new CommandError(
        `${name}: the old process still runs after ${limitMs / 1000} s. Check that --with restarts this server; then ${continuation(left, options)}`,
      );
    }
    left = left.filter(({ id }) => id !== target.id);
    if (typeof result === 'string') {
      const see = `See the log of ${name}, and restart it`;
      const advice =
        left.length === 0
          ? `${see}.`
          : `No further member was restarted. ${see}; then ${continuation(left, options)}`;
      throw new CommandError(`${name}: ${result}. ${advice}`);
    }
    ensemble = result;
    out.line(`${name}: serves after ${((ports.nowMs() - startedMs) / 1000).toFixed(1)} s`);
  }
  const others = ensemble.members.filter(({ id }) => !targets.some((it) => it.id === id));
  out.line(
    others.length === 0
      ? 'All members are restarted.'
      : `The named servers are restarted. Not named, and not restarted: ${others.map(nameOf).join(', ')}.`,
  );
}

/** Returns the servers to restart, in the order in which they are named. @throws CommandError */
function targetsOf(
  ensemble: LearnedEnsemble,
  { hints, restartsAll }: RollingRestartOptions,
): readonly Target[] {
  const { members, guests, others } = ensemble;
  const other = others.find(({ kind }) => kind !== 'duplicate');
  if (other !== undefined)
    throw new CommandError(whyNotRestarted(addressText(other.probeResult.address), other.problem));
  if (hints.possible !== undefined && members.length === 0) {
    throw new CommandError('cannot restart the members: no server answers; start them first');
  }
  const names = hints.named.map(addressText);
  const placeOf = (it: KnownServer): number => names.indexOf(nameOf(it));
  const isNamed = (it: KnownServer): boolean =>
    hints.possible === undefined
      ? (hints.config?.servers.has(it.id) ?? placeOf(it) >= 0)
      : members.includes(it);
  const chosen = [...members, ...guests].filter(
    (it) => isNamed(it) || (restartsAll && members.includes(it)),
  );
  return chosen
    .sort((a, b) => (restartsAll ? 0 : placeOf(a) - placeOf(b)))
    .map((server) => {
      const { id, state, probeResult, problem } = server;
      if (state === 'serves' && probeResult !== null) return { id, seen: probeResult };
      throw new CommandError(whyNotRestarted(nameOf(server), problem));
    });
}

function whyNotRestarted(name: string, problem: string | null): string {
  return `${name}: ${problem}. A rolling restart needs each of its servers to serve, and to prove its id; bring it back first, or name only the others if the quorum can spare one more`;
}

/** Returns the server to restart now, or the reason why none may be. */
function nextTarget(left: readonly Target[], ensemble: LearnedEnsemble): Target | string {
  const current: Target[] = [];
  for (const { id, seen } of left) {
    const {
      state,
      probeResult = null,
      problem = 'is no longer a member',
    } = serverOf(ensemble, id) ?? {};
    if (state !== 'serves' || probeResult === null)
      return whyNotRestarted(addressText(seen.address), problem);
    current.push({ id, seen: probeResult });
  }
  const { config, members, leader } = ensemble;
  const isDrained = (seen: ProbeResult | null): boolean => factsOf(seen)?.isDraining === true;
  const followers = current.filter(({ id }) => id !== leader?.id);
  // A restart ends a drain, which gives the clients of the other members a place to go.
  const target = followers.find(({ seen }) => isDrained(seen)) ?? followers[0] ?? current[0]!;
  const drained = members.find(({ probeResult }) => isDrained(probeResult));
  const [last, another] = members.filter(acceptsClients);
  if (drained && !another && !isDrained(target.seen) && left.some(({ id }) => id === last?.id)) {
    return `cannot restart ${nameOf(last!)}: no other member accepts clients; run okapi drain --undo --server ${nameOf(drained)} first`;
  }
  const absent = members.filter(({ id, state }) => state !== 'serves' && config?.voters.has(id));
  // An ensemble that cannot spare a voter although all of them serve has to stop for a restart.
  if (config === null || absent.length === 0 || !config.voters.has(target.id)) return target;
  if (keepsQuorumWithout(ensemble, target.id)) return target;
  const reasons = absent.map((it) => `${nameOf(it)}: ${it.problem}`).join('; ');
  return `cannot restart ${addressText(target.seen.address)}: the others are not known to be a quorum with the data (${reasons}); bring them back first`;
}

/**
 * Waits until a new process of a server follows the leader. Resolves with the ensemble at that
 * time, with the reason why it does not, or with null if the old process still runs.
 */
async function untilReturned(
  { id, seen: before }: Target,
  wait: {
    readonly learn: () => Promise<LearnedEnsemble>;
    readonly startedMs: number;
    readonly limitMs: number;
  },
  ports: RollingRestartPorts,
): Promise<LearnedEnsemble | string | null> {
  const { learn, startedMs, limitMs } = wait;
  let wasAway = false;
  for (;;) {
    const ensemble = await learn();
    const {
      state,
      probeResult = null,
      problem: why = 'it is not a member',
    } = serverOf(ensemble, id) ?? {};
    let problem = why;
    let isOld = false;
    if (state === 'serves' && probeResult !== null) {
      isOld = !(await isNewProcess({ before, now: probeResult, wasAway, startedMs }, ports));
      if (!isOld) problem = await whyNotReady(probeResult.address, ports);
      if (!isOld && problem === null) return ensemble;
    } else if (!wasAway) {
      // A time-out says nothing about the process.
      const reply = await ports.servers.askWord(before.address, 'srvr');
      const { kind } = typeof reply === 'string' ? parseSrvr(reply) : reply;
      wasAway = kind === 'notServing' || kind === 'refused';
    }
    if (ports.nowMs() - startedMs >= limitMs) {
      return isOld ? null : `it does not serve after ${limitMs / 1000} s: ${problem}`;
    }
    await ports.pause(LOOK_INTERVAL_MS);
  }
}

/** The command can return before the old process has ended, or restart another server. */
async function isNewProcess(
  facts: {
    readonly before: ProbeResult;
    readonly now: ProbeResult;
    readonly wasAway: boolean;
    readonly startedMs: number;
  },
  ports: RollingRestartPorts,
): Promise<boolean> {
  const { before, now, wasAway, startedMs } = facts;
  if (before.report !== null && now.report !== null)
    return before.report.instance !== now.report.instance;
  // A missing report proves no other release: the question can have failed.
  if (factsOf(before)?.version !== factsOf(now)?.version) return true;
  const mntr = await ports.servers.askWord(now.address, 'mntr');
  const uptime = typeof mntr === 'string' ? /^zk_uptime\t(\d+)/m.exec(mntr)?.[1] : undefined;
  if (uptime !== undefined) return Number(uptime) <= ports.nowMs() - startedMs;
  // An election also makes a server seem away. One that had a report can give a better proof.
  if (wasAway && before.report === null) return true;
  // Each question raises the count of a process that goes on.
  const [earlier, later] = [before, now].map((it) => factsOf(it)?.receivedCount ?? null);
  return typeof earlier === 'number' && typeof later === 'number' && later <= earlier;
}

/** Asks `/readyz`. A server that does not answer HTTP is ready, because it follows. */
async function whyNotReady(
  address: Address,
  { servers }: RollingRestartPorts,
): Promise<string | null> {
  const reply = await servers.askHttp(address, '/readyz');
  return reply === null || reply.status === 200 ? null : problemIn(reply.text);
}

function commandFor({ id, seen }: Target, command: string): string {
  const { host, port, address = host } = seen.address;
  const values = new Map([
    ['id', `${id}`],
    ['host', address],
    ['port', `${port}`],
  ]);
  return command.replace(/\{(\w+)\}/g, (text, name: string) => {
    const value = values.get(name);
    if (value === undefined) return text;
    if (PLAIN_TEXT.test(value) && !value.startsWith('-')) return value;
    throw new InvocationError(`${value} cannot be part of a command`);
  });
}

function continuation(
  left: readonly Target[],
  { command, limitMs, clientConfiguration: file }: RollingRestartOptions,
): string {
  const list = left.map(({ seen }) => addressText(seen.address)).join(',');
  // The brackets of an IPv6 address are a pattern for the shell.
  const servers = list.includes('[') ? shellWord(list) : list;
  const access = file === undefined ? '' : ` --client-configuration ${shellWord(file)}`;
  return `continue with: okapi restart --rolling ${servers} --timeout ${limitMs / 1000} --with ${shellWord(command)}${access}`;
}

/**
 * Returns what a reply to `/readyz` says against a restarted member; null if it is ready. Some
 * members accept no clients in any case. They tell that only in the text.
 */
export function problemIn(readiness: string): string | null {
  const problems = [...readiness.matchAll(/^\[-\] \w+: (.*)$/gm)].map(([, problem]) => problem);
  const real = problems.filter((problem) => problem?.includes('accepts no clients') !== true);
  return problems.length > 0 && real.length === 0 ? null : real.join('; ') || readiness.trim();
}
