import type { Int64 } from 'jute-ts';
import { parseConnectString } from '../../../client/connect-string.ts';
import type { OkapiClient } from '../../../client/okapi-client.ts';
import { isZkError } from '../../../client/zk-error.ts';
import { QuorumConfig, QuorumConfigError } from '../../../election/membership/quorum-config.ts';
import type { ServerId } from '../../../election/membership/server-id.ts';
import { formatServerLine, type ServerLine } from '../../../election/membership/server-line.ts';
import { type Address, addressText } from '../../../health/address.ts';
import { declaredSizeOf } from '../../../health/declared-state.ts';
import { learnEnsemble } from '../../../health/learn-ensemble.ts';
import type { KnownServer, LearnedEnsemble } from '../../../health/learned-ensemble.ts';
import { roleOf } from '../../../health/probe-result.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { CONFIG_PATH } from '../../../protocol/path.ts';
import {
  type Context,
  openTargetPorts,
  type TargetArguments,
  type TargetPorts,
} from '../../command/context.ts';
import { CommandError } from '../../command/exit.ts';

/** A change of members: servers to add or to change, and ids to remove. */
export type MemberChange = {
  readonly joining?: readonly ServerLine[];
  readonly leaving?: readonly ServerId[];
};

/** A version that no configuration has: a change from it is never made. */
const NO_VERSION: Int64 = { hi: 0, lo: 1 };
/** A version that the data of /zookeeper/config never has; −1 would match every version. */
const NO_DATA_VERSION = -2;
const NOT_PERMITTED =
  'only the superuser may do that, and --auth is missing or wrong; add --auth digest:super and enter the password of superDigest, or allow another user to write to /zookeeper/config';
/** A leader that is removed disconnects its clients before it replies. */
const MAX_ATTEMPTS = 3;
/** Time for members that are starting to serve, as after an election. */
const SETTLING_MS = 5000;
const POLL_MS = 200;

/** Connects to the ensemble that a command names, and reads its members. @throws CommandError */
export async function openEnsemble(
  args: TargetArguments,
  context: Context,
): Promise<{ ports: TargetPorts; ensemble: RunningEnsemble; config: QuorumConfig }> {
  const ports = await openTargetPorts(args, context);
  const client = await ports.connect();
  const servers = ports.connectString;
  const given = servers === null ? [] : parseConnectString(servers).endpoints;
  const ensemble = new RunningEnsemble(client, [client.endpoint ?? [], given].flat(), ports);
  return { ports, ensemble, config: await ensemble.config() };
}

/** Members of a running ensemble of any ZooKeeper server, as a client reads and changes them. */
export class RunningEnsemble {
  readonly #client: OkapiClient;
  /** The server of the first connection, then those of `--server`. */
  readonly #named: readonly Address[];
  readonly #ports: Pick<TargetPorts, 'pause' | 'time' | 'servers'>;

  constructor(client: OkapiClient, named: readonly Address[], ports: TargetPorts) {
    this.#client = client;
    this.#named = named;
    this.#ports = ports;
  }

  /** Returns the committed members. @throws CommandError if the server is standalone */
  async config(): Promise<QuorumConfig> {
    for (let attempt = 1; ; attempt++) {
      try {
        await this.#client.whenConnected();
        return await this.#readConfig();
      } catch (error) {
        const isLost = isZkError(error, ErrorCode.CONNECTIONLOSS);
        if (!isLost || attempt === MAX_ATTEMPTS) throw error;
      }
    }
  }

  async #readConfig(): Promise<QuorumConfig> {
    // The server in use can lag behind its leader.
    await this.#client.sync('/');
    const { data } = await this.#client.getConfig();
    try {
      return QuorumConfig.parse(String(data ?? ''));
    } catch (error) {
      if (!(error instanceof QuorumConfigError)) throw error;
      throw new CommandError(
        'the server is standalone and has no members; start it with standaloneEnabled=false, reconfigEnabled=true and a line server.1=… to add others',
      );
    }
  }

  /**
   * Asks the members what they do.
   *
   * @param guest a server that is to join, or has been removed
   */
  learn(config: QuorumConfig, guest?: ServerLine): Promise<LearnedEnsemble> {
    const hints = { named: this.#named, config, isCommitted: true, ...(guest && { guest }) };
    return learnEnsemble(hints, this.#ports.servers);
  }

  /**
   * Learns the ensemble for a change: again while a member starts to serve.
   *
   * @throws CommandError if `--server` names several ensembles, of which the session has any
   */
  async learnSettled(config: QuorumConfig, guest?: ServerLine): Promise<LearnedEnsemble> {
    const { time, pause } = this.#ports;
    const endMs = time.nowMs() + SETTLING_MS;
    for (;;) {
      const learned = await this.learn(config, guest);
      const foreign = foreignAddress(learned, this.#named);
      if (foreign !== null) {
        throw new CommandError(
          `cannot change the members: ${addressText(foreign)} and ${addressText(this.#named[0]!)} are not in one ensemble; correct --server`,
        );
      }
      if (!learned.members.some(isStarting) || time.nowMs() >= endMs) return learned;
      await pause(POLL_MS);
    }
  }

  /** Returns whether this session is that of the user in `superDigest`. */
  async isSuperuser(): Promise<boolean> {
    try {
      return (await this.#client.whoAmI()).some(({ authScheme }) => authScheme === 'super');
    } catch (error) {
      if (isZkError(error)) return false;
      throw error;
    }
  }

  /** @throws CommandError if the members can only be changed in the files of the servers */
  async checkIsChangeable(config: QuorumConfig): Promise<void> {
    if (config.hasGroups) {
      throw new CommandError(
        'this ensemble has groups, and single members of groups cannot be changed; use reconfig -members of zkCli.sh with all lines',
      );
    }
    try {
      await this.#client.reconfig({ leaving: '', fromConfig: NO_VERSION });
    } catch (error) {
      if (!isZkError(error)) throw error;
      if (error.code !== ErrorCode.RECONFIGDISABLED) return;
      if (declaredSizeOf(await this.learn(config)) === undefined) throw explained(error);
      throw new CommandError(
        'cannot change the members: they follow declaredSize; change that size (in Kubernetes, the replicas). To replace a server, start it with an empty volume',
      );
    }
  }

  /**
   * Returns whether this session may change the members; true if that is unknown. `reconfig` checks
   * the permission last, but `setData` checks the same one before the version, and so tells it
   * without a change.
   */
  async isPermitted(config: QuorumConfig): Promise<boolean> {
    try {
      await this.#client.setData(CONFIG_PATH, config.text, NO_DATA_VERSION);
      return true;
    } catch (error) {
      if (!isZkError(error)) throw error;
      return error.code !== ErrorCode.NOAUTH;
    }
  }

  /** @throws CommandError if this session may not change the members */
  async checkIsPermitted(config: QuorumConfig): Promise<void> {
    if (await this.isPermitted(config)) return;
    throw new CommandError(`cannot change the members: ${NOT_PERMITTED}. Nothing was changed`);
  }

  /**
   * Changes the members, if they are still those of `config`.
   *
   * @throws CommandError
   */
  async change(config: QuorumConfig, change: MemberChange): Promise<void> {
    const { joining = [], leaving = [] } = change;
    const wanted = changed(config, change);
    // Servers reject a joining line without a client port, but accept it in a whole list.
    const members =
      joining.some(({ client }) => client === null) && !config.hasGroups
        ? { newMembers: [...wanted.servers.values()].map(textOf).join(',') }
        : {
            ...(joining.length === 0 ? {} : { joining: joining.map(textOf).join(',') }),
            ...(leaving.length === 0 ? {} : { leaving: leaving.join(',') }),
          };
    const request = { ...members, fromConfig: config.version };
    for (let attempt = 1; ; attempt++) {
      try {
        await this.#client.reconfig(request);
        return;
      } catch (error) {
        const isUnknown =
          isZkError(error, ErrorCode.CONNECTIONLOSS) || isZkError(error, ErrorCode.REQUESTTIMEOUT);
        const mayBeDone = isUnknown || (attempt > 1 && isZkError(error, ErrorCode.BADVERSION));
        if (!mayBeDone) throw explained(error);
        if ((await this.config()).hasSameMembers(wanted)) return;
        if (!isUnknown || attempt === MAX_ATTEMPTS) throw explained(error);
      }
    }
  }
}

function isStarting({ state, probeResult, instead }: KnownServer): boolean {
  const answer = (probeResult ?? instead)?.answer;
  if (state === 'serves' || answer === undefined) return false;
  // A server that has just joined can be missing in the earlier answer of the leader.
  return answer.kind === 'serves' ? probeResult !== null : answer.isStarting === true;
}

/** Returns a named address at which a server of another ensemble serves; null if there is none. */
function foreignAddress(
  { members, others, answers }: LearnedEnsemble,
  named: readonly Address[],
): Address | null {
  const found = [
    ...others.map(({ probeResult }) => probeResult),
    ...members.flatMap(({ instead }) => instead ?? []),
  ]
    .filter((seen) => seen.answer.kind === 'serves' && !answers.includes(seen))
    .filter((seen) => seen.config !== null || roleOf(seen) === 'standalone')
    .map(({ address }) => addressText(address));
  return named.find((address) => found.includes(addressText(address))) ?? null;
}

/** Returns the members after a change. @throws CommandError if no voter remains */
export function changed(config: QuorumConfig, change: MemberChange): QuorumConfig {
  const servers = new Map<number, ServerLine>(config.servers);
  for (const id of change.leaving ?? []) servers.delete(id);
  for (const line of change.joining ?? []) servers.set(line.id, line);
  try {
    return new QuorumConfig({
      version: config.version,
      servers: [...servers.values()],
      hierarchy: null,
    });
  } catch (error) {
    if (!(error instanceof QuorumConfigError)) throw error;
    throw new CommandError('no voter would remain; stop the servers instead');
  }
}

function textOf(line: ServerLine): string {
  return `server.${line.id}=${formatServerLine(line)}`;
}

/** Explains an error of `reconfig` in terms of the members. */
function explained(error: unknown): unknown {
  const why = isZkError(error) ? REASONS.get(error.code) : undefined;
  return why === undefined
    ? error
    : new CommandError(`cannot change the members: ${why}`, { cause: error });
}

const REASONS: ReadonlyMap<number, string> = new Map([
  [
    ErrorCode.RECONFIGDISABLED,
    'reconfig is disabled; set reconfigEnabled=true in the zoo.cfg of every server, and restart them one by one',
  ],
  [ErrorCode.NOAUTH, NOT_PERMITTED],
  [
    ErrorCode.NEWCONFIGNOQUORUM,
    'too few of the new voters follow the leader; start the others first. An observer does not count before it is a voter',
  ],
  [ErrorCode.RECONFIGINPROGRESS, 'another change is pending; run the command again'],
  [ErrorCode.BADVERSION, 'they have been changed meanwhile; run the command again'],
  [
    ErrorCode.BADARGUMENTS,
    'the ensemble rejects these members; each needs its own host and ports, and at least two must vote',
  ],
]);
