import { ConfigError, withMyid } from '../../../config/config.ts';
import { isWitness } from '../../../config/read-witnesses.ts';
import { withSaslUsers } from '../../../config/sasl/sasl-users.ts';
import { QuorumConfig } from '../../../election/membership/quorum-config.ts';
import { type ServerId, toServerId } from '../../../election/membership/server-id.ts';
import {
  bracketed,
  formatServerLine,
  listenHost,
  type ServerLine,
} from '../../../election/membership/server-line.ts';
import { lagOf } from '../../../health/status-rows.ts';
import { toCountText } from '../../../lib/text/quantities.ts';
import { shellWord } from '../../../lib/text/shell-word.ts';
import { formatEndpoint } from '../../../protocol/election-handshake.ts';
import { namesOf } from '../../../server/replica/role/joining/reason.ts';
import {
  type Arguments,
  type Declaration,
  defineCommand,
  JSON_OPTION,
} from '../../command/command.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { CommandError, Exit, InvocationError } from '../../command/exit.ts';
import { clientEndpointOf } from '../../connect/tls/client-endpoint.ts';
import { CLIENTS_STOPPED } from '../../files/backup/clients-stopped-option.ts';
import { type DataSource, findDataSource } from '../../files/data-source.ts';
import { dataDirectoriesOf } from '../../files/load-data.ts';
import { fittedTable } from '../../output/fitted-table.ts';
import { hexText } from '../../output/value-text.ts';
import { askMembers, type Question } from './ask-members.ts';
import { type Loss, lossOf } from './loss.ts';
import {
  CHANGEABLE,
  completeRecovery,
  type KeptFiles,
  pendingRecovery,
  prepareRecovery,
  type Recovery,
} from './new-ensemble.ts';
import { MISSING_REASONS, probeSurvivors, type Survivor, type SurvivorProbe } from './survivors.ts';

const TEXT = {
  name: 'recover',
  description:
    'Forms a new ensemble after permanent quorum loss, when so many servers have lost their data ' +
    'that the rest cannot elect a leader. First start all servers that still have their data.\n\n' +
    'Run the command on the machine of a stopped survivor. It refuses if any member has a ' +
    'leader. Otherwise it shows which has the newest data and what may be lost, and after ' +
    'confirmation makes this server the only member of a new ensemble. Add others with okapi ' +
    'member add; with declaredSize, they join automatically. All previous files are kept in ' +
    'before-recovery-<time> directories. If the command is interrupted, run it again.',
  operands: {
    'zoo.cfg': { describe: 'the configuration of the survivor on this machine' },
    survivor: {
      describe:
        'another survivor: a data directory or zoo.cfg, or the client address of a running server that is not in <zoo.cfg>',
      required: false,
      isRepeated: true,
    },
  },
  options: {
    yes: { describe: 'do not ask for confirmation' },
    lost: {
      value: 'ids',
      isRepeatable: true,
      describe: 'do not query these servers: they are gone, and another program uses their address',
    },
    ...CLIENTS_STOPPED,
    ...JSON_OPTION,
  },
  examples: [
    ['recover /etc/zookeeper/conf/zoo.cfg', 'query the other members and compare their data'],
    ['recover zoo.cfg /mnt/zk3/data', 'also consider the disk of a failed machine'],
  ],
} as const satisfies Declaration;

/** The server that begins the new ensemble. */
type FirstMember = Omit<Question, 'configs'> & {
  readonly place: string;
  readonly source: DataSource;
};

type Args = Arguments<typeof TEXT>;

export const recover = defineCommand(TEXT, async (args, context) => {
  const ports = await context.openDisk();
  const first = await firstMember(args, ports);
  const pending = await pendingRecovery(first.source.dataDir, ports);
  const recovery = await (pending === null
    ? prepare(first, args, ports)
    : resume(pending, first, args, ports));
  if (recovery === null) {
    ports.out.error('nothing was changed; to form the new ensemble, add --yes');
    return Exit.FOUND_PROBLEM;
  }
  const places = { target: first.source, configFile: ports.machine.absolutePath(first.place) };
  const { kept, configProblem } = await completeRecovery(recovery, places, ports).catch(
    (error: Error) => {
      throw new CommandError(
        `the recovery is not complete: ${error.message}; remove the cause, and run the command again`,
      );
    },
  );
  if (configProblem !== null) {
    ports.out.error(
      `warning: cannot change ${first.place}: ${configProblem}; Okapi takes the new members from its data; before you add servers, write ${CHANGEABLE.join(' and ')} into the file`,
    );
  }
  const { expiresSessions: sessionsExpired } = recovery;
  if (args.json) ports.out.json({ formed: true, firstMember: first.own.id, kept, sessionsExpired });
  else for (const line of nextSteps(first, recovery, kept)) ports.out.line(line);
  return Exit.FINE;
});

/** Shows the survivors, and prepares the new ensemble. Returns null if that is not confirmed. */
async function prepare(first: FirstMember, args: Args, ports: DiskPorts): Promise<Recovery | null> {
  const found = await probeSurvivors(first, args.survivor, ports);
  const loss = lossOf(found, { hasOracle: first.ensemble.oraclePath !== null });
  if (args.json) ports.out.json(jsonOf(found, loss, ports));
  else for (const line of textOf(found, loss, ports)) ports.out.line(line);
  ports.out.flush();
  const { source, place } = found.survivors[0]!;
  if (source === null) {
    throw new CommandError(
      `${place} has newer data than this machine; stop that server, and run okapi recover on its machine`,
    );
  }
  await checkIsStopped(first, ports);
  const question = 'Form a new ensemble from the newest data?';
  if (!args.yes && !(await ports.confirm(question))) return null;
  const ensemble = {
    target: first.source,
    own: first.own,
    source,
    epoch: found.highestEpoch,
    previous: loss.members,
    expiresSessions: loss.isPossible,
    areClientsStopped: args['clients-stopped'],
  };
  // Servers can have been started while the question was open, or the data was written.
  const check = async (): Promise<void> => {
    await askMembers({ ...first, configs: [...found.committed, ...found.proposed] }, ports);
    await checkIsStopped(first, ports);
  };
  return prepareRecovery(ensemble, check, ports);
}

/** Returns an interrupted recovery if it may be completed; null if that is not confirmed. */
async function resume(
  pending: Recovery,
  first: FirstMember,
  args: Args,
  ports: DiskPorts,
): Promise<Recovery | null> {
  const { dataDir } = first.source;
  await askMembers({ ...first, configs: [QuorumConfig.parse(pending.previous)] }, ports).catch(
    (error: Error) => {
      if (!(error instanceof CommandError)) throw error;
      throw new CommandError(
        `${error.message}\nA recovery of this server was interrupted. To return to the previous ensemble instead, give the server a new dataDir with only myid, and keep ${dataDir}.`,
      );
    },
  );
  await checkIsStopped(first, ports);
  const question = 'A recovery was interrupted. Complete it?';
  return args.yes || (await ports.confirm(question)) ? pending : null;
}

/** @throws CommandError if the server is no member of an ensemble, or a witness; ConfigError */
async function firstMember(args: Args, ports: DiskPorts): Promise<FirstMember> {
  const place = args['zoo.cfg'];
  const lost = lostOf(args);
  const source = await findDataSource(place, args, ports);
  if (source.startProblems.length > 0) throw new ConfigError(source.startProblems);
  if (source.config === null || source.config.ensemble === null) {
    throw new CommandError(
      `${place} is not the zoo.cfg of a member of an ensemble; name that first`,
    );
  }
  const myid = await ports.readText(`${source.dataDir}/myid`);
  const parsed = { config: withMyid(source.config, myid), warnings: [] };
  const { config } = await withSaslUsers(parsed, ports);
  const id = toServerId(config.serverId ?? 0);
  if (isWitness(config)) {
    throw new CommandError(
      `server ${id} is a witness, and cannot lead; run the command on a server with data`,
    );
  }
  const ensemble = config.ensemble!;
  const { servers } = ensemble.declared?.lines ?? ensemble.quorum;
  const own = (servers.get(id) ?? ensemble.proposed?.servers.get(id))!;
  return { place, source: { ...source, config }, own, ensemble, lost };
}

/** @throws InvocationError */
function lostOf(args: Args): ReadonlySet<ServerId> {
  const text = args.lost;
  const ids = text?.split(',').map((it) => it.trim()) ?? [];
  if (ids.every((it) => /^\d{1,15}$/.test(it))) return new Set(ids.map(Number).map(toServerId));
  throw new InvocationError(`--lost ${text}: write the ids of servers, as in --lost 2,3`);
}

function textOf(
  { survivors, missing }: SurvivorProbe,
  { lost, isPossible, hasLaterHistory }: Loss,
  { time }: DiskPorts,
): readonly string[] {
  const newest = survivors[0]!;
  const rows = survivors.map((it) => [
    it.id === null ? '-' : `${it.id}`,
    it.place,
    `${it.epoch}`,
    hexText(it.zxid),
    it.ms === null ? '-' : time.format(it.ms),
    it === newest ? 'newest' : behindText(it, newest),
  ]);
  const heading = ['id', 'survivor', 'epoch', 'last txn', 'time', 'missing txns'];
  const when = newest.ms === null ? '' : ` of ${time.format(newest.ms)}`;
  const servers = namesOf(lost);
  const why = hasLaterHistory
    ? 'a later history than theirs is known to have existed'
    : `${servers} could acknowledge writes without these survivors`;
  const isUnasked = missing.some(({ why }) => why === 'NO_ANSWER');
  return [
    ...fittedTable([heading, ...rows], { right: [0, 2] }),
    ...missing.map(
      ({ id, place, why }) =>
        `${id === null ? '' : `server ${id}, `}${place}: ${MISSING_REASONS[why]}`,
    ),
    '',
    isPossible
      ? `All writes after the newest txn${when} are lost, if there were any: ${why}.`
      : `No acknowledged write is lost, unless the data of a survivor is an older copy: ${servers} could not acknowledge any without these survivors.`,
    ...(isUnasked
      ? [
          'A server that does not answer may only be cut off from this machine, and still serve. Make sure that it is stopped.',
        ]
      : []),
    '',
  ];
}

function behindText(survivor: Survivor, newest: Survivor): string {
  if (survivor.zxid.hi !== newest.zxid.hi) return `those of epoch ${newest.zxid.hi}`;
  return toCountText(lagOf(survivor.zxid, newest.zxid));
}

function jsonOf(
  { survivors, missing }: SurvivorProbe,
  { lost, isPossible }: Loss,
  { time }: DiskPorts,
): object {
  return {
    survivors: survivors.map(({ id, place, epoch, zxid, ms }) => ({
      id,
      place,
      epoch,
      zxid: hexText(zxid),
      time: ms === null ? null : time.format(ms),
    })),
    missing: missing.map((it) => ({ ...it, why: MISSING_REASONS[it.why] })),
    lostVoters: lost,
    mayLoseWrites: isPossible,
  };
}

/** @throws CommandError if the server runs whose files will be changed */
async function checkIsStopped({ source, own }: FirstMember, ports: DiskPorts): Promise<void> {
  const { logDir } = dataDirectoriesOf(source);
  const user = (await ports.directoryUser(logDir)) ?? (await ports.javaWriter(logDir));
  const place = source.config === null ? null : clientEndpointOf(source.config);
  // Apache's server does not lock its directory.
  const isFree = place === null || (await ports.machine.askServer(place)).kind === 'refused';
  if (user === null && isFree) return;
  throw new CommandError(`server ${own.id} is still running; stop it, and run the command again`);
}

function nextSteps(
  { place, source, own, ensemble }: FirstMember,
  { previous, expiresSessions }: Recovery,
  kept: KeptFiles,
): readonly string[] {
  const others = [...QuorumConfig.parse(previous).servers.values()].filter(
    ({ id }) => id !== own.id,
  );
  const client = source.config && clientEndpointOf(source.config);
  const host = client?.host ?? own.addresses[0]!.host;
  const server = client === null ? 'HOST:PORT' : formatEndpoint({ host, port: client.port });
  const files = [...(kept.configFile === null ? [] : [kept.configFile]), ...kept.directories];
  const byHand = [
    'Adding members needs the super user; if you have none, first see "Quorum loss" in docs/ensembles.md.',
    'Start this server. Then start and add the others, one by one, each with only myid in its dataDir:',
    `  okapi start ${shellWord(place)}`,
    ...others.map(
      (it) =>
        `  okapi member add 'server.${it.id}=${formatServerLine(it)}${clientPartOf(it, own, client)}' --server ${shellWord(server)} --auth digest:super`,
    ),
    `If they keep their previous zoo.cfg, write ${CHANGEABLE.join(' and ')} into it, and the same super user.`,
  ];
  const declared = [
    'Start it first. Then start the other declared servers without their version-2, in dataDir and dataLogDir; they join by themselves.',
  ];
  return [
    `Server ${own.id} is the only member of a new ensemble. The previous files are in ${files.join(' and ')}.`,
    '',
    ...(expiresSessions
      ? [
          'A client can still trust its lock, so the server opens no session for one session timeout after its start, unless --clients-stopped was given.',
        ]
      : []),
    ...(ensemble.declared === null ? byHand : declared),
    '',
    expiresSessions
      ? 'Clients can connect even if they have seen a later zxid. Their sessions have expired, so that they read everything again; restart clients that open no new session by themselves.'
      : 'Clients can connect even if they have seen a later zxid, and continue their sessions.',
    'The new ensemble ignores servers with their previous data. Never start them with it: together they could form the old ensemble again.',
  ];
}

/**
 * Returns what the line of a member lacks for `member add`, which would wait at port 2181 and open
 * it on all addresses. Capitals stand for what does not follow from the survivor's own settings.
 */
function clientPartOf(
  other: ServerLine,
  own: ServerLine,
  client: ReturnType<typeof clientEndpointOf>,
): string {
  if (other.client !== null || other.secureClient || client?.tls !== null) return '';
  const [host, ownHost] = [other.addresses[0]!.host, own.addresses[0]!.host];
  const port = host === ownHost ? 'PORT' : client.port;
  if (listenHost(client.host ?? '') === null) return `;${port}`;
  return `;${client.host === ownHost ? bracketed(host) : 'ADDRESS'}:${port}`;
}
