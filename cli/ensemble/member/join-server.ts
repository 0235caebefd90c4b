import type { Int64 } from 'jute-ts';
import { isCriticalSetting } from '../../../config/shared-settings.ts';
import type { QuorumConfig } from '../../../election/membership/quorum-config.ts';
import { type ServerId, toServerId } from '../../../election/membership/server-id.ts';
import { listenHost, type ServerLine } from '../../../election/membership/server-line.ts';
import { differenceText } from '../../../health/difference-text.ts';
import {
  type KnownServer,
  type LearnedEnsemble,
  nameOf,
  serverOf,
} from '../../../health/learned-ensemble.ts';
import { isRunning } from '../../../health/member-answer.ts';
import { factsOf, roleOf } from '../../../health/probe-result.ts';
import { lagOf } from '../../../health/status-rows.ts';
import { toPlural } from '../../../lib/text/quantities.ts';
import { compareInt64, INT64_ZERO } from '../../../protocol/int64.ts';
import type { Options, Values } from '../../command/command.ts';
import type { TargetPorts } from '../../command/context.ts';
import { CommandError, Exit, InvocationError } from '../../command/exit.ts';
import { hexText } from '../../output/value-text.ts';
import { judgeChange, statesOf, summaryOf } from './judge-change.ts';
import { asListed, checkPortsAreFree } from './new-member.ts';
import { scriptOf } from './new-server-files.ts';
import { prepareFiles, writeFiles } from './prepare-server.ts';
import { changed, type RunningEnsemble } from './running-ensemble.ts';
import type { Steps } from './steps.ts';

const DEFAULT_WAIT_SECONDS = 600;
const POLL_MS = 500;
/** A server that receives within this time what the leader has now is up to date. */
const MAX_LAG_MS = 2000;

export const WAIT_OPTION = {
  wait: {
    value: 'seconds',
    isCount: true,
    describe: `how long to wait for the server; default ${DEFAULT_WAIT_SECONDS}`,
  },
} as const satisfies Options;

export const FORCE_OPTION = {
  force: { describe: 'proceed even if a setting that must match the leader’s differs' },
} as const satisfies Options;

/** Printed before the wait, because the error would follow only after it. */
const NO_AUTH = '--auth is missing or wrong; the last step needs --auth digest:super';

const NOT_COMPARED =
  'the new server or the leader does not report all its settings; compare their zoo.cfg by hand';

const ONLY_ADDRESS =
  'only the new server has a client address in its line, so Curator clients will use no other member; see "Published client addresses" in docs/reference/membership.md';

/** Options of commands that add a server. */
export const JOIN_OPTIONS = {
  admit: {
    describe:
      'register the server as an observer before it connects; required if members use Kerberos',
  },
  id: { value: 'number', isCount: true, describe: 'ID of the new server; default: the next ID' },
  write: {
    value: 'zoo.cfg',
    describe:
      'on the new machine: write zoo.cfg and myid, then exit. Start the server, and run the command again without this option',
  },
  'data-dir': {
    value: 'directory',
    describe:
      'dataDir of the new server; default: the same as the other members’, or a sibling directory if it shares a member’s host',
  },
  ...WAIT_OPTION,
  ...FORCE_OPTION,
} as const satisfies Options;

export type Joining = {
  readonly ensemble: RunningEnsemble;
  readonly config: QuorumConfig;
  /** The new server, with the role that it will have. */
  readonly own: ServerLine;
  /** Members that the new server replaces. */
  readonly leaving: readonly ServerId[];
  /** Whether the server is first listed as an observer, which changes no quorum. */
  readonly admits?: boolean;
};

export type JoiningPorts = {
  readonly args: Omit<Values<typeof JOIN_OPTIONS>, 'id' | 'admit'>;
  readonly ports: TargetPorts;
  readonly steps: Steps;
};

/**
 * Adds a server to an ensemble. It first receives all data without a vote. One change then gives it
 * its role, and removes the servers that it replaces.
 *
 * @throws CommandError if the ensemble would be unsafe, or if the server does not join in time
 */
export async function joinServer(joining: Joining, context: JoiningPorts): Promise<Exit> {
  const { ensemble, config, own, leaving } = joining;
  const { args, ports, steps } = context;
  const after = changed(config, { joining: [own], leaving });
  const id = toServerId(own.id);
  checkPortsAreFree(own, config);
  const learned = await ensemble.learnSettled(config, own);
  const server = serverOf(learned, id)!;
  checkIdentity(server, learned);
  judge(joining, learned);
  // A leader counts no observer when it looks for a quorum of the new members.
  const role = after.verifier.containsQuorum(statesOf(learned).serving) ? 'observer' : own.role;
  const target = args.write;
  // Without --auth, and with --write, the command can be used just for the files.
  if (target === null && ports.auth !== null && after.text !== config.text) {
    await ensemble.checkIsPermitted(config);
  }
  if (joining.admits && target === null && !config.servers.has(id)) {
    await ensemble.change(config, { joining: [{ ...asListed(own, config), role: 'observer' }] });
    const undo = `okapi member remove ${id} undoes that`;
    steps.show('admitted', { id }, `server ${id} is listed as an observer; ${undo}`);
    return await joinServer({ ...joining, config: await ensemble.config() }, context);
  }
  const isAbsent = server.probeResult === null && !runsAt(server);
  if (target === null && isAbsent && own.client === null) {
    // The printed zoo.cfg would have no port for clients.
    const advice = `Start server ${id} with TLS, as the members have it; okapi secure add-member makes the files.`;
    steps.show('start', { id }, advice);
  } else if (target !== null || isAbsent) {
    const files = await prepareFiles(
      { ensemble, learned, config, own: { ...own, role } },
      { args, ports },
    );
    const warnings = (await ensemble.isPermitted(config)) ? [] : [NO_AUTH];
    if (target !== null) {
      await writeFiles(files, target, { ports, steps });
      steps.remarks(warnings);
      return Exit.FINE;
    }
    const intro = `Server ${id} does not run yet. Run this on ${own.addresses[0]?.host}:`;
    steps.show('files', { id, ...files }, intro, '', ...scriptOf(files), '');
    steps.remarks(files.remarks);
    steps.remarks(warnings);
  }
  const { zxid, current } = await untilUpToDate(joining, context);
  checkSettings(id, current, context);
  const line = needsLineForPort(own, current) ? own : asListed(own, config);
  if (line.client !== asListed(own, config).client) steps.remarks([ONLY_ADDRESS]);
  steps.remarks(wideningOf(line, current));
  // The wait can have been long, and the server may have turned out to be a witness.
  const remarks = judge(joining, current);
  steps.show('upToDate', { id, zxid: hexText(zxid) }, `server ${id} is up to date`);
  const change = { joining: [line], leaving };
  if (changed(config, change).text !== config.text) await ensemble.change(config, change);
  await untilItHasItsRole({ ...joining, config: after }, context);
  const gone = leaving.length === 0 ? '' : `, and server ${leaving.join()} is removed`;
  const what = own.role === 'participant' ? 'a voter' : 'an observer';
  steps.show(
    'added',
    { id, ...summaryOf(after, statesOf(current)) },
    `server ${id} is ${what}${gone}`,
  );
  steps.remarks(remarks);
  return Exit.FINE;
}

/** Returns the remarks about a change. @throws CommandError if it must not be made */
function judge({ config, own, leaving }: Joining, learned: LearnedEnsemble): readonly string[] {
  const after = changed(config, { joining: [own], leaving });
  const { refusal, remarks } = judgeChange(config, after, statesOf(learned, toServerId(own.id)));
  if (refusal !== null) throw new CommandError(refusal);
  return remarks;
}

/** Whether a server could lose its client address, or widen it, with a line that lacks it. */
function needsLineForPort({ id, client }: ServerLine, learned: LearnedEnsemble): boolean {
  if (serverOf(learned, id)?.probeResult?.report?.hasClientPortKey !== true) return true;
  return Boolean(client?.host) && boundHostOf(id, learned) === null;
}

function boundHostOf(id: number, learned: LearnedEnsemble): string | null {
  const addresses = serverOf(learned, id)?.probeResult?.report?.addresses;
  return listenHost(addresses?.find((it) => it.id === id)?.plain?.host ?? '');
}

/** Returns a remark if the line, which replaces `clientPortAddress`, opens further addresses. */
function wideningOf({ id, client }: ServerLine, learned: LearnedEnsemble): readonly string[] {
  const host = boundHostOf(id, learned);
  if (host === null || client?.host !== null) return [];
  return [
    `server ${id} accepted clients only at ${host}, but its new line opens port ${client.port} on all addresses; to keep the restriction, write ;ADDRESS:PORT in the line`,
  ];
}

/** Returns whether a server that has proven nothing runs at the address of this one. */
function runsAt({ instead }: KnownServer): boolean {
  return instead !== null && isRunning(instead.answer);
}

/** @throws CommandError, InvocationError if another server serves at the address of the new one */
function checkIdentity(server: KnownServer, { members, answers }: LearnedEnsemble): void {
  const { id, instead, problem } = server;
  if (instead?.answer.kind !== 'serves') return;
  const name = nameOf(server);
  if (roleOf(instead) === 'standalone') {
    throw new CommandError(
      `${name} is a standalone server; stop it, and start it with the zoo.cfg that this command writes`,
    );
  }
  if (instead.config === null || instead.id === null) return;
  const isMember = members.some((it) => it.id === instead.id);
  if (answers.includes(instead) && !isMember) {
    throw new InvocationError(
      `${name} has myid ${instead.id}, not ${id}; add --id ${instead.id}, or correct its myid and restart it`,
    );
  }
  throw new CommandError(
    `cannot add ${name} as server ${id}: ${problem}; correct the address. Nothing was changed`,
  );
}

/** @throws CommandError if the server differs in a critical setting */
function checkSettings(
  id: ServerId,
  learned: LearnedEnsemble,
  { args, steps }: JoiningPorts,
): void {
  const differences = learned.differences.filter((it) => it.id === id);
  const critical = differences.filter(({ key }) => isCriticalSetting(key));
  if (critical.length > 0 && !args.force) {
    throw new CommandError(
      `cannot add server ${id}: ${critical.map(differenceText).join('; ')}. Correct its zoo.cfg, restart it, and run the command again; --force adds it nevertheless`,
    );
  }
  steps.remarks(
    differences.map((it) => `${differenceText(it)}; it should be equal on all members`),
  );
  const isCompared = learned.leader?.report?.learners.some(
    (it) => it.id === id && it.instance !== null,
  );
  if (isCompared !== true) steps.remarks([NOT_COMPARED]);
}

/** Resolves when the server follows the leader, and has what the leader had a moment before. */
async function untilUpToDate(
  { ensemble, config, own }: Joining,
  { args, ports, steps }: JoiningPorts,
): Promise<{ readonly zxid: Int64; readonly current: LearnedEnsemble }> {
  const { time } = ports;
  const startMs = time.nowMs();
  const waitMs = (args.wait ?? DEFAULT_WAIT_SECONDS) * 1000;
  let wanted: { readonly zxid: Int64 | null; readonly sinceMs: number } | null = null;
  for (;;) {
    const current = await ensemble.learn(config, own);
    const server = serverOf(current, own.id)!;
    checkIdentity(server, current);
    const leaderZxid = factsOf(current.leader)?.zxid ?? null;
    const problem = whyNotUpToDate(server, current, wanted?.zxid ?? leaderZxid);
    if (problem === null) return { zxid: factsOf(server.probeResult)?.zxid ?? INT64_ZERO, current };
    const name = nameOf(server);
    if (time.nowMs() - startMs > waitMs) {
      throw new CommandError(
        `${name} is not up to date after ${waitMs / 1000} s: ${problem}; nothing was changed. Run the command again when it serves`,
      );
    }
    if (wanted === null || time.nowMs() - wanted.sinceMs >= MAX_LAG_MS - POLL_MS) {
      wanted = { zxid: leaderZxid, sinceMs: time.nowMs() };
    }
    steps.show('waiting', { server: name, problem }, `waiting for ${name}: ${problem}`);
    await ports.pause(POLL_MS);
  }
}

/** Returns what keeps a server from getting its role; null if nothing does. */
function whyNotUpToDate(
  server: KnownServer,
  { leader, config, answers }: LearnedEnsemble,
  wanted: Int64 | null,
): string | null {
  const { id, state, role, isAttested, probeResult, instead, problem } = server;
  if (isAttested && probeResult === null && !runsAt(server)) {
    return `a server ${id} follows the leader, but does not answer at this address; if it is an old one, stop it`;
  }
  if (instead !== null && instead.config !== null && !answers.includes(instead)) {
    return `${problem}. Correct the address; or, if the server has its data from before okapi recover or okapi restore, stop it, rename its version-2, and start it`;
  }
  if (state !== 'serves' || probeResult === null) return problem;
  if (leader === null) return 'the leader does not answer; name its address in --server';
  const listed = leader.report?.learners.find((it) => it.id === id);
  // The leader asks for the settings when the server begins to serve.
  if (probeResult.report !== null && listed?.instance === null)
    return 'has not told its settings yet';
  // Without the word of the leader, the server proves that it follows by having the leader's lines.
  if (
    listed === undefined &&
    config !== null &&
    probeResult.config?.hasSameMembers(config) !== true
  ) {
    return 'has other members than the leader; check that it has reconfigEnabled=true';
  }
  const zxid = factsOf(probeResult)?.zxid ?? null;
  // A leader without clients tells no zxid, but lists only learners that have its history.
  if (role === 'witness' || (wanted === null && listed !== undefined)) return null;
  if (wanted === null || zxid === null) return 'no leader reports its progress';
  if (compareInt64(zxid, wanted) >= 0) return null;
  return `is ${toPlural(lagOf(zxid, wanted), 'transaction')} behind the leader`;
}

/** Waits until the server has begun the role that the ensemble gives it. */
async function untilItHasItsRole(
  { ensemble, config, own }: Joining,
  { args, ports }: JoiningPorts,
): Promise<void> {
  const voting = ['follower', 'leader', 'witness'];
  const roles = own.role === 'participant' ? voting : ['observer'];
  const startMs = ports.time.nowMs();
  const waitMs = (args.wait ?? DEFAULT_WAIT_SECONDS) * 1000;
  do {
    if (roles.includes(serverOf(await ensemble.learn(config), own.id)?.role ?? '')) return;
    await ports.pause(POLL_MS);
  } while (ports.time.nowMs() - startMs <= waitMs);
  throw new CommandError(
    `server ${own.id} is ${own.role === 'participant' ? 'a voter' : 'an observer'} now, but does not serve as such; check its log, and that its myid is ${own.id} and reconfigEnabled=true`,
  );
}
