/**
 * An `InProcessServer` behind a real port of the loopback, for clients and commands that open their
 * own sockets. Its disk is simulated, and its clock follows the real one.
 */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { parseConfig } from '../../config/config.ts';
import { HistoryCache, openFileHistory } from '../../history/files/file-history.ts';
import { HistoryReader } from '../../history/reader/history-reader.ts';
import { CallerRights } from '../../history/reader/history-rights.ts';
import { Permission } from '../../protocol/permission.ts';
import { AccessControl } from '../../server/clients/auth/access-control.ts';
import { aclProviders, schemesOf } from '../../server/clients/auth/providers.ts';
import { HttpPort } from '../../server/io/http/http-port.ts';
import { TokenOffers } from '../../server/io/http/offer-token.ts';
import { ServerTree } from '../../server/ops/backend/server-tree.ts';
import type { HistoryJob } from '../../server/ops/http/api/api-backend.ts';
import type { ApiRequest } from '../../server/ops/http/api/api-handler.ts';
import { treeRoutes } from '../../server/ops/http/api/tree/tree-routes.ts';
import { secretIds } from '../../server/ops/http/caller-access.ts';
import { speaksHttp } from '../../server/ops/http/first-bytes.ts';
import { HttpRouter } from '../../server/ops/http/http-router.ts';
import { AuthorReader } from '../../storage/authors/authors.ts';
import { dataDirectories } from '../../storage/files/data-directories.ts';
import { SimClock } from '../sim/clock.ts';
import { InProcessServer } from '../sim/in-process-server.ts';
import type { SimConnection } from '../sim/network.ts';
import { SimScratch } from '../sim/scratch.ts';
import { SIM_GZIP } from '../sim/sim-gzip.ts';
import { consolePorts } from '../unit/server/ops/http/sim-router.ts';
import { makeFolder } from './temp-dir.ts';
import type { ServerOptions } from './test-server.ts';

const HOST = '127.0.0.1';
/** Time between two turns of a server that receives nothing. */
const IDLE_TURN_MS = 5;

export class InProcessPort {
  readonly server: InProcessServer;
  readonly tokenFile: string;
  readonly #http: HttpPort;
  readonly #offers: TokenOffers;
  readonly #listener = createServer({ noDelay: true, allowHalfOpen: true });
  readonly #sockets = new Map<Socket, SimConnection | null>();
  readonly #timer = setInterval(() => this.#run(), IDLE_TURN_MS).unref();
  #lastMs = Date.now();

  private constructor(server: InProcessServer) {
    this.server = server;
    // Commands read the token from the real disk.
    const dataDir = makeFolder('token');
    const { config, log } = server;
    this.tokenFile = config.http?.tokenFile ?? `${dataDir}/admin.token`;
    writeFileSync(`${dataDir}/admin.token`, randomUUID());
    this.#offers = new TokenOffers({ ...config, dataDir }, { memberReport: () => '', log });
    this.#http = httpPortOf(server, this.tokenFile);
    this.#listener.on('connection', (socket) => this.#accept(socket));
  }

  /** Starts an empty server, with the lines of zoo.cfg in `config`. It accepts all words. */
  static async start({ config }: Pick<ServerOptions, 'config'> = {}): Promise<InProcessPort> {
    const lines = { dataDir: '/data', clientPort: 2181, '4lw.commands.whitelist': '*', ...config };
    const text = Object.entries(lines).map(([key, value]) => `${key}=${value}\n`);
    const parsed = parseConfig(text.join(''), { file: 'zoo.cfg', systemProperties: new Map() });
    const server = await InProcessServer.start({
      config: { ...parsed.config, preAllocBytes: 0 },
      clock: new SimClock({ wallMs: Date.now() }),
      // Clients tell ensembles apart by the ids of their sessions.
      seed: Date.now() % 2 ** 31,
    });
    const port = new InProcessPort(server);
    await once(port.#listener.listen(0, HOST), 'listening');
    await port.#offers.setPorts([{ host: HOST, port: port.port }]);
    return port;
  }

  /** From now on, commands do not find the token, as on another machine. */
  hideToken(): Promise<void> {
    return this.#offers.setPorts([]);
  }

  get port(): number {
    return (this.#listener.address() as AddressInfo).port;
  }

  /** As in `127.0.0.1:40000`. */
  get address(): string {
    return `${HOST}:${this.port}`;
  }

  /** Closes the port and its connections. The server gets no further turns. */
  async stop(): Promise<void> {
    clearInterval(this.#timer);
    this.#listener.close();
    this.#http.close();
    for (const socket of this.#sockets.keys()) socket.destroy();
    await this.hideToken();
    assert.deepEqual(this.server.fatals, []);
  }

  #accept(socket: Socket): void {
    this.#sockets.set(socket, null);
    socket.on('error', () => {}).on('close', () => this.#sockets.delete(socket));
    socket.once('data', (first) => {
      if (speaksHttp(first) === true) {
        this.#http.take(socket, first);
        return;
      }
      const connection = this.server.connect();
      this.#sockets.set(socket, connection);
      const receive = (bytes: Buffer): void => {
        connection.send(bytes);
        this.#run();
      };
      socket.on('data', receive);
      socket.on('end', () => connection.finish()).on('close', () => connection.reset());
      receive(first);
    });
  }

  /** Lets the server catch up with the real time and its input, and sends its replies. */
  #run(): void {
    if (!this.#listener.listening) return;
    const nowMs = Math.max(Date.now(), this.#lastMs);
    this.server.clock.pass(nowMs - this.#lastMs);
    this.#lastMs = nowMs;
    this.server.settle();
    for (const [socket, connection] of this.#sockets) {
      if (connection === null || socket.writableEnded) continue;
      const bytes = connection.take();
      if (bytes.length > 0) socket.write(bytes);
      if (connection.ended !== undefined) socket.end();
    }
  }
}

/** Returns the HTTP routes of a server, without those of its console. */
function httpPortOf(server: InProcessServer, tokenFile: string): HttpPort {
  const { config, log, ops, clock } = server;
  const backend = ops.http;
  const cache = new HistoryCache();
  const treeOf = ({ caller }: ApiRequest): ServerTree => new ServerTree(ops.consoleParts, caller);
  const routes = treeRoutes({ treeOf, clock });
  const router = new HttpRouter({
    config,
    hostNames: { own: [], allowed: [] },
    token: () => readFileSync(tokenFile, 'utf8').trim(),
    backend: () => backend,
    history: { run: (job) => readHistory(server, job, cache) },
    ...consolePorts({ 'GET subtree': routes['GET subtree']! }, clock),
    log,
    logLevel: { level: 'info', setLevel: () => {} },
  });
  const answer = router.answer.bind(router);
  return new HttpPort({ answer, idleTimeoutMs: 60_000, onInsecureAdmin: () => {}, log });
}

/** Does the work of `history-worker.ts` on the simulated disk. It has no `history.retainHours`. */
async function* readHistory(
  { config, disk, clock }: InProcessServer,
  { call, ids, isNamedOnly, upTo, presentRights }: HistoryJob,
  cache: HistoryCache,
): AsyncGenerator<Uint8Array> {
  const directories = dataDirectories(config);
  const access = new AccessControl(config, aclProviders(schemesOf(config)));
  const reader = new HistoryReader({
    openFileHistory: () =>
      openFileHistory(
        { directories, committedZxid: upTo, nowMs: clock.wallMs(), cache },
        { disk, gzip: SIM_GZIP, openScratch: new SimScratch().open },
      ),
    authors: new AuthorReader(directories.snapDir, disk),
    rights: new CallerRights({
      permits: (acl, permission) => access.permits(acl, permission, ids),
      ...(isNamedOnly && {
        names: (acl) => access.permitsByName(acl, Permission.READ, secretIds(ids)),
      }),
      presentRights: async (paths, since) => presentRights(paths, since),
      idlePartsOf: () => new WeakMap(),
      maxBytes: 2 ** 24,
      nextTurn,
    }),
  });
  const result = reader[call.route](call.query as never);
  for await (const value of result instanceof Promise ? [result] : result) {
    yield Buffer.from(`${JSON.stringify(value)}\n`);
  }
}
