import { once } from 'node:events';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import timers from 'node:timers/promises';
import type { Int64 } from '../../../client/index.ts';
import { sendHttp } from '../../../lib/io/send-http.ts';
import { NOT_SERVING } from '../../../protocol/admin-words.ts';
import { actionCall, actionUrl } from '../../../server/ops/admin/actions.ts';
import { TemporaryEnsemble } from '../../run/temporary/io/temporary-ensemble.ts';
import type { TemporaryServer } from '../../run/temporary/temporary-layout.ts';
import { hexOfSession, isClient } from '../session-id.ts';
import type { StartServerOptions, TestClient, TestMember, TestServer } from '../test-server.ts';
import { testSettings } from '../test-settings.ts';

/** Variables that are meant for the test's process, or for another server on this machine. */
const FOREIGN_VARIABLE = /^(NODE_OPTIONS|(ZOO|ZK_|KAFKA_).*|.*(JVMFLAGS|JAVA_.*))$/;
/** A command is repeated if it meets a change of the leader. */
const MAX_ATTEMPTS = 5;
const SHED = '/commands/shed_connections';

/** A test may replace the timers later. */
const { setImmediate } = timers;

type Reply = { readonly status: number; readonly error: string };

/** The server of `startServer`: a temporary ensemble, and the faults that a test can cause. */
export class RunningServer implements TestServer {
  readonly address: string;
  readonly members: readonly TestMember[];
  readonly superUser: string;
  readonly #ensemble: TemporaryEnsemble;
  readonly #stopping = new AbortController();
  #stopped: Promise<void> | null = null;
  readonly #onExit = (): void => this.#ensemble.removeAtExit();

  private constructor(ensemble: TemporaryEnsemble) {
    const { connectString, members, auth } = ensemble.layout;
    this.#ensemble = ensemble;
    this.address = connectString;
    this.members = members.map((member) => this.#memberOf(member));
    this.superUser = auth.slice('digest:'.length);
    // Runners take `server.stop` as a hook.
    this.stop = this.stop.bind(this);
    allowListeners(1);
    process.on('exit', this.#onExit);
  }

  /** @param main the entry file of `okapi` */
  static async start(main: string, options: StartServerOptions): Promise<TestServer> {
    const settings = testSettings(options);
    const members = options.members ?? 1;
    const variables = Object.entries(process.env).filter(([name]) => !FOREIGN_VARIABLE.test(name));
    const ensemble = await TemporaryEnsemble.start({
      memberCount: members === 1 ? null : members,
      firstPort: null,
      program: [main],
      serverOptions: ['--log=text'],
      settings,
      // Node.js passes NODE_V8_COVERAGE on unless it is set.
      environment: { ...Object.fromEntries(variables), NODE_V8_COVERAGE: '' },
    });
    return new RunningServer(ensemble);
  }

  leader(): Promise<TestMember> {
    return this.#leader('leader');
  }

  async killLeader(): Promise<TestMember> {
    const leader = await this.#leader('killLeader');
    await leader.kill();
    await this.#ensemble.until(
      () => !this.#hasMajority() || (this.#findLeader() !== undefined && this.#allServe()),
    );
    if (this.#hasMajority()) await this.#leader('killLeader');
    return leader;
  }

  async dropConnections(): Promise<void> {
    await Promise.all(this.members.map((member) => member.dropConnections()));
  }

  async expireSession(session: TestClient | Int64 | bigint | string): Promise<void> {
    const id = hexOfSession(session);
    if (!isClient(session) || session.hasEnded) return await this.#endSession(id);
    // Not `sessionSignal`: it aborts before a client with `reopenSession` accepts requests again.
    const seen = new AbortController();
    const stopListening = session.onState((state) => {
      if (state === 'expired' || session.hasEnded) seen.abort();
    });
    try {
      await this.#endSession(id);
      const end = AbortSignal.any([seen.signal, this.#stopping.signal]);
      if (!end.aborted) await once(end, 'abort');
      if (!seen.signal.aborted) this.#checkNotStopped('expireSession');
    } finally {
      stopListening();
    }
  }

  stop(): Promise<void> {
    this.#stopping.abort();
    this.#stopped ??= this.#ensemble.remove().then(() => {
      process.off('exit', this.#onExit);
      allowListeners(-1);
    });
    return this.#stopped;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  #memberOf({ id, address, logFile }: TemporaryServer): TestMember {
    const ensemble = this.#ensemble;
    return {
      id,
      address,
      logFile,
      get pid() {
        return ensemble.pidOf(id);
      },
      kill: () => ensemble.kill(id).then(letClientsNotice),
      restart: () => this.#restart(id),
      dropConnections: () => this.#dropConnections(id),
    };
  }

  async #leader(method: string): Promise<TestMember> {
    await this.#ensemble.until(() => !this.#hasMajority() || this.#findLeader() !== undefined);
    this.#checkNotStopped(method);
    if (!this.#hasMajority()) {
      throw new Error(`${method} failed: no majority of the members runs; restart a member`);
    }
    const leader = this.#findLeader();
    if (leader !== undefined) return leader;
    throw new Error(`${method} failed: no leader was elected; see ${this.members[0]!.logFile}`);
  }

  #findLeader(): TestMember | undefined {
    return this.members.find(({ id }) => ['leader', 'standalone'].includes(this.#modeOf(id)));
  }

  /** Returns '' for a member that does not serve. */
  #modeOf(id: number): string {
    const state = this.#ensemble.stateOf(id);
    return state?.kind === 'serving' ? state.mode : '';
  }

  #allServe(): boolean {
    return this.members.every(({ id, pid }) => pid === null || this.#modeOf(id) !== '');
  }

  #hasMajority(): boolean {
    return this.members.filter(({ pid }) => pid !== null).length > this.members.length / 2;
  }

  async #restart(id: number): Promise<void> {
    await this.#ensemble.kill(id);
    this.#checkNotStopped('restart');
    this.#ensemble.revive(id);
    await this.#ensemble
      .untilServing([id], (state) => state?.kind === 'looking' && !this.#hasMajority())
      .finally(() => this.#checkNotStopped('restart'));
  }

  async #dropConnections(id: number): Promise<void> {
    this.#checkNotStopped('dropConnections');
    if (this.#modeOf(id) === '') return;
    const reply = await this.#post(id, SHED, '{"percentage":100}');
    if (reply.status !== 200 && this.#modeOf(id) !== '') {
      throw new Error(`dropConnections failed on server ${id}: ${reply.error}`);
    }
    // The server closes the sockets after its reply, and before it answers another connection.
    await this.#post(id, SHED, '{"percentage":0}');
    await letClientsNotice();
  }

  async #endSession(session: string): Promise<void> {
    // After `killLeader`, the next leader would wait for the leases of the killed one.
    const command = actionUrl(actionCall('end_session', { session: `0x${session}`, force: true }));
    // As in Apache ZooKeeper, a member that has just stopped serving refuses with status 200.
    const hasEnded = ({ status, error }: Reply): boolean =>
      status === 200 && !error.includes(NOT_SERVING);
    for (let attempt = 1; ; attempt++) {
      const leader = await this.#leader('expireSession');
      const reply = await this.#post(leader.id, command);
      const { status, error } = reply;
      // An earlier attempt may have ended the session.
      if (hasEnded(reply) || (status === 404 && attempt > 1)) return;
      if (status === 404) break;
      if (attempt === MAX_ATTEMPTS) throw new Error(`expireSession failed: ${error}`);
    }
    // Only its own member knows a local session.
    for (const { id } of this.members) {
      if (this.#modeOf(id) === 'follower' && hasEnded(await this.#post(id, command))) return;
    }
    throw new Error(
      `expireSession failed: there is no session 0x${session}; pass an open session of this server`,
    );
  }

  /** Sends a command as the super user. The status is 0 if there was no reply. */
  async #post(id: number, path: string, body: string = ''): Promise<Reply> {
    const { hostname, port } = new URL(`tcp://${this.members[id - 1]!.address}`);
    const headers = { authorization: `digest ${this.superUser}` };
    try {
      const response = await sendHttp({
        connect: () => connect(Number(port), hostname),
        method: 'POST',
        path,
        headers,
        body,
      });
      return { status: response.statusCode ?? 0, error: (await text(response)).trim() };
    } catch (error) {
      const { message } = error as Error;
      return { status: 0, error: `${message}; the member must run, and answer HTTP requests` };
    }
  }

  #checkNotStopped(method: string): void {
    if (!this.#stopping.signal.aborted) return;
    throw new Error(`${method} failed: the server is stopped; call startServer for another one`);
  }
}

/**
 * Resolves when the clients in this process have handled the end of their sockets, so that their
 * next request waits for a new connection. Node.js takes up to three turns to report it.
 */
async function letClientsNotice(): Promise<void> {
  for (let turn = 0; turn < 3; turn++) await setImmediate();
}

/** Node.js would print a warning about the listeners of more than ten servers. */
function allowListeners(count: number): void {
  const limit = process.getMaxListeners();
  if (limit !== 0) process.setMaxListeners(Math.max(1, limit + count));
}
