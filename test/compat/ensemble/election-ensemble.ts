import { connect } from 'node:net';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { TcpNetwork } from '../../../election/io/tcp-network.ts';
import { QuorumConfig } from '../../../election/membership/quorum-config.ts';
import { toServerId } from '../../../election/membership/server-id.ts';
import { ElectionService } from '../../../election/vote/election-service.ts';
import { int64FromHex, int64FromNumber } from '../../../protocol/int64.ts';
import { SystemClock } from '../../../server/io/system-clock.ts';
import { type ApacheInstallation, startApache } from '../../support/apache-server.ts';
import { type Layout, layOut, serverLines } from '../../support/ensemble-base.ts';
import { EventQueue } from '../../support/event-queue.ts';
import { makeTempDir, type TempDir } from '../../support/temp-dir.ts';
import type { TestServer } from '../../support/test-server.ts';

const PATIENCE_MS = 60_000;

type Member = Layout & { readonly role: 'participant' | 'observer' };

/**
 * An ensemble of servers of Apache ZooKeeper and of Okapi servers that only take part in elections.
 */
export class ElectionEnsemble {
  readonly #temp: TempDir;
  readonly #members: ReadonlyMap<number, Member>;
  readonly #installation: ApacheInstallation | undefined;
  readonly #apaches = new Map<number, TestServer>();
  readonly #voters = new Set<OkapiVoter>();

  private constructor(
    temp: TempDir,
    members: ReadonlyMap<number, Member>,
    installation: ApacheInstallation | undefined,
  ) {
    this.#temp = temp;
    this.#members = members;
    this.#installation = installation;
  }

  static async make(sids: {
    readonly participants: readonly number[];
    readonly observers?: readonly number[];
    readonly installation?: ApacheInstallation;
  }): Promise<ElectionEnsemble> {
    const temp = await makeTempDir('election');
    const members = new Map<number, Member>();
    const { participants, observers = [], installation } = sids;
    for (const sid of [...participants, ...observers]) {
      const role = participants.includes(sid) ? 'participant' : 'observer';
      const layout = await layOut(sid, path.join(temp.path, String(sid)));
      members.set(sid, { ...layout, role, line: `${layout.line}:${role}` });
    }
    return new ElectionEnsemble(temp, members, installation);
  }

  /** Returns the quorum port of a server. */
  portOf(sid: number): number {
    return this.#members.get(sid)!.ports.quorum;
  }

  /** Starts an Apache ZooKeeper server with its earlier data. */
  async startApache(sid: number, ready: 'serving' | 'answering' = 'serving'): Promise<TestServer> {
    const { dataDir } = this.#members.get(sid)!;
    const installation = this.#installation;
    const server = await startApache({
      dataDir,
      ready,
      readyTimeoutMs: PATIENCE_MS,
      config: { tickTime: '500', initLimit: '120', syncLimit: '20', ...this.#serverLines },
      ...(installation === undefined ? {} : { installation }),
    });
    this.#apaches.set(sid, server);
    return server;
  }

  /** Starts Okapi's election with the given history. */
  startOkapi(sid: number, history: { readonly zxid: string; readonly epoch: number }): OkapiVoter {
    const lines = Object.entries(this.#serverLines).map(([key, value]) => `${key}=${value}`);
    const { role, ports } = this.#members.get(sid)!;
    const config = QuorumConfig.parse(lines.join('\n'));
    const voter = new OkapiVoter({ sid, role, electionPort: ports.election, config }, () => {
      this.#voters.delete(voter);
    });
    this.#voters.add(voter);
    voter.look(history);
    return voter;
  }

  async stop(): Promise<void> {
    for (const voter of this.#voters) voter.stop();
    for (const server of this.#apaches.values()) await server.stop();
    await this.#temp.remove();
  }

  get #serverLines(): Record<string, string> {
    return serverLines([...this.#members.values()]);
  }
}

/** Okapi on the election port only. Each event is a line, for example `FOLLOWING 3`. */
export class OkapiVoter {
  readonly events: EventQueue<string> = new EventQueue();
  readonly #service: ElectionService;
  readonly #onStopped: () => void;

  constructor(
    facts: {
      readonly sid: number;
      readonly role: 'participant' | 'observer';
      readonly electionPort: number;
      readonly config: QuorumConfig;
    },
    onStopped: () => void,
  ) {
    this.#onStopped = onStopped;
    const silent = { debug: () => {}, info: () => {}, warn: () => {} };
    this.#service = new ElectionService(
      {
        myId: toServerId(facts.sid),
        learnerType: facts.role,
        committed: facts.config,
        lastSeen: null,
        reconfigEnabled: false,
        lineage: null,
        minNotificationIntervalMs: 200,
        maxNotificationIntervalMs: 60_000,
        finalizeWaitMs: 200,
        listen: [{ host: null, port: facts.electionPort }],
        bindRetryCount: 3,
        bindRetryDelayMs: 1000,
        connectTimeoutMs: 5000,
        maxHandshakeCount: 8,
        maxNonMemberCount: 8,
      },
      { network: new TcpNetwork(), clock: new SystemClock(), trace: silent },
      {
        onElected: (role, { vote }) => this.events.push(`${role} ${vote.leader}`),
        onRevoked: () => {},
        onNewerConfig: () => this.events.push('newer configuration'),
        onVoterLooking: (from) => this.events.push(`${from} looks`),
        onVoteNeeded: () => {},
        onConflict: () => {},
        onEmptyLeader: () => {},
        onOtherList: () => {},
        onListening: () => {},
        onListenFailed: (reason) => this.events.push(reason),
      },
    );
    this.#service.start();
  }

  /** @param history `zxid` in hex */
  look({ zxid, epoch }: { readonly zxid: string; readonly epoch: number }): void {
    this.#service.look({ zxid: int64FromHex(zxid)!, currentEpoch: int64FromNumber(epoch) });
  }

  stop(): void {
    this.#service.stop();
    this.#onStopped();
  }
}

/** Resolves when the log of a server contains a text after the character `from`. */
export async function untilLogged(server: TestServer, what: RegExp, from = 0): Promise<void> {
  const deadline = performance.now() + PATIENCE_MS;
  while (!what.test(server.log().slice(from))) {
    if (performance.now() > deadline) {
      throw new Error(`${what} is not in the log:\n${server.log().slice(from)}`);
    }
    await delay(50);
  }
}

/**
 * Resolves when a server listens on a port of the loopback interface, as a leader does for its
 * learners.
 */
export async function untilListening(port: number): Promise<void> {
  const deadline = performance.now() + PATIENCE_MS;
  while (!(await isListening(port))) {
    if (performance.now() > deadline) throw new Error(`nobody listens on port ${port}`);
    await delay(50);
  }
}

function isListening(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host: '127.0.0.1', port });
    socket.on('connect', () => {
      socket.destroy();
      resolve(true);
    });
    socket.on('error', () => resolve(false));
  });
}
