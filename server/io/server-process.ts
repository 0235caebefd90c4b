import { randomBytes, randomInt } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import type { Config } from '../../config/config-type.ts';
import { possibleClientTls } from '../../config/secure-port.ts';
import { type FirstRun, recordFirstRun } from '../../history/files/first-run.ts';
import type { Log } from '../../lib/log.ts';
import { MEMBERS } from '../../protocol/admin-words.ts';
import type { UnappliedConfig } from '../../protocol/word-replies.ts';
import { zxidToString } from '../../protocol/zxid.ts';
import { ReplayCache } from '../../security/kerberos/replay-cache.ts';
import { checkpointDirectory, dataDirectories } from '../../storage/files/data-directories.ts';
import { answerCommits } from '../../storage/io/commit-socket.ts';
import { FileDisk } from '../../storage/io/file-disk.ts';
import { createGarbagePolicy } from '../../storage/io/garbage-collector.ts';
import { LmdbCheckpointStore } from '../../storage/io/lmdb-checkpoint-store.ts';
import { NodeGzip } from '../../storage/io/snapshot-gzip.ts';
import { createPeer } from '../create-peer.ts';
import { limitedLog } from '../limited-log.ts';
import { LoadingServer } from '../loading-server.ts';
import { ServerMetrics } from '../metrics/server-metrics.ts';
import type { AuditEvent } from '../ops/audit/audit-event.ts';
import type { ConsoleParts } from '../ops/backend/console-parts.ts';
import { TlsFamilies } from '../ops/prometheus/tls-families.ts';
import { consoleAddress } from '../ops/startup/console-address.ts';
import { openAccessText, portsOpenToNetwork } from '../ops/startup/open-access.ts';
import type { ProcessResources } from '../ops/startup/process-resources.ts';
import { planThreads } from '../ops/startup/thread-plan.ts';
import type { Clock, Transport, TransportHandler } from '../ports.ts';
import { Revocations } from '../replica/role/revocations.ts';
import type { ShutdownDeadline } from '../replica/store/shutdown-deadline.ts';
import type { StateListener } from '../server-state.ts';
import type { Environment } from '../server-status.ts';
import { StartError } from '../start-error.ts';
import { openCAllocator } from './c-allocator.ts';
import { declaredSizeReader } from './declared-size.ts';
import type { MemberLink } from './http/member-link.ts';
import { TokenOffers } from './http/offer-token.ts';
import { startHttp } from './http/start-http.ts';
import { openAudit } from './log/audit-output.ts';
import type { ServerLog } from './log/log.ts';
import { NodeProcessMetrics } from './node-process-metrics.ts';
import { loadPeerKerberos, openPeerNetwork } from './open-peer-network.ts';
import { ProcessMemory } from './process-memory.ts';
import { followSaslCredentials } from './sasl-credentials.ts';
import type { SocketOwner } from './sockets/client-listener.ts';
import { ClientPorts } from './sockets/client-ports.ts';
import { serveSocket } from './sockets/serve-socket.ts';
import { SocketListener } from './sockets/socket-listener.ts';
import { createSocketTurns } from './sockets/socket-turns.ts';
import { ServingClock } from './system-clock.ts';
import { ProcessFacts } from './system-facts.ts';
import { SystemMachine } from './system-machine.ts';
import { type SocketThreadParts, SocketThreads } from './threads/socket-threads.ts';
import { ThreadReaders } from './threads/thread-readers.ts';

/** Exit codes. The first three are those of Apache ZooKeeper (ExitCode). */
export const ExitCode = {
  /** An error in this program. */
  UNEXPECTED_ERROR: 1,
  /** The configuration is invalid. */
  INVALID_INVOCATION: 2,
  /**
   * The log cannot be written. If the server continued, it would acknowledge writes that are not
   * durable.
   */
  TXNLOG_ERROR: 10,
  /** The data cannot be read, or the port is unavailable. */
  UNABLE_TO_START: 1,
  /** A stop has exceeded `stopTimeoutMs`. Apache's server has no such code. */
  STOP_TIMED_OUT: 20,
} as const;

/** Length of a nonce before its encoding, as in Java. */
const NONCE_BYTES = 30;
/** What Apache's server reports as the port if there is none. */
const NO_PORT = -1;
/** Interval of reports about the progress of loading. */
const PROGRESS_INTERVAL_MS = 1000;
/** The traffic is sampled from the start, so that the plots reach back before an incident. */
const SAMPLE_MS = 1000;

/**
 * Changes znodes before any other client has a session. If it rejects, the process ends.
 *
 * @param accept connects a client; its transport needs `isOwn`
 */
export type Preparation = (
  accept: (transport: Transport) => TransportHandler | undefined,
  log: Log,
) => Promise<void>;

/** A server that runs in this process. */
export type RunningServer = {
  /** Port for clients. */
  readonly port: number;
  /** Ports on which other machines get an answer without credentials. */
  readonly openPorts: readonly number[];
  /** Returns the present state, as fields of a line in the log. */
  readonly describe: () => Readonly<Record<string, string | number>>;
  /**
   * Calls `change`, which changes the configuration in place, and acts on it. Resolves with the
   * number of HTTP requests that have lost their access.
   */
  reconfigure(change: () => void, warnings: readonly string[]): Promise<number>;
  /** Sets what the status says about the configuration files; null if they are in use. */
  showUnapplied(unapplied: UnappliedConfig | null): void;
  /** Resolves when the server may stop; see `QuorumPeer.leave`. */
  leave(): Promise<void>;
  /** Writes what was proposed, and closes the server. Sessions remain in the log. */
  stop(limit: ShutdownDeadline): Promise<void>;
};

/**
 * Listens on the client port, recovers the data, and starts to serve. During the recovery, the
 * server replies to four-letter words. If the port is in use, the start fails before the data is
 * changed.
 *
 * @param warnings about the configuration, for the console
 * @throws RecoveryError if the data is invalid; the system's errors for port and disk
 */
export async function startServer(
  config: Config,
  version: string,
  serverLog: ServerLog,
  onState: StateListener = () => {},
  prepare: Preparation | null = null,
  warnings: readonly string[] = [],
): Promise<RunningServer> {
  const { log, output } = serverLog;
  const clock: Clock = new ServingClock(() => sockets.whenRead());
  // Log for what clients can cause.
  const clientLog = limitedLog(log, clock);
  const disk = new FileDisk();
  const checkpoints = new LmdbCheckpointStore(checkpointDirectory(config.dataDir));
  const facts = new ProcessFacts(version);
  const revocations = new Revocations();
  const tls = new TlsFamilies((use, context) => revocations.set(use, context));
  const environment = (): Environment => facts.environment();
  const processMetrics = new NodeProcessMetrics(facts);
  processMetrics.start();
  const loading = new LoadingServer(config, { clock, log, environment, processMetrics });
  let accept = (transport: Transport): TransportHandler | undefined => loading.accept(transport);
  let backend = loading.http;
  let threads: SocketOwner | null = null;
  const whenReported = (): Promise<void> | null => threads?.whenRead() ?? null;
  const startMs = Date.now();
  let recorded: Promise<FirstRun> | null = null;
  const firstRun = (): Promise<FirstRun> => {
    const present = { zxid: peer.replica.database.lastProcessedZxid, wallMs: startMs };
    recorded ??= recordFirstRun(dataDirectories(config).snapDir, present, { disk, log });
    return recorded;
  };
  const http =
    config.http === null
      ? null
      : await startHttp(
          config,
          config.http,
          { log, control: serverLog, tls, whenReported },
          () => backend,
          {
            parts: (): ConsoleParts => ops.consoleParts,
            firstRun,
            warnings: () => warnings,
            clientPort: () => (facts.port === NO_PORT ? (facts.securePort ?? NO_PORT) : facts.port),
          },
        );
  const readers = new ThreadReaders();
  let metrics = new ServerMetrics();
  const resources = new SystemMachine().resources();
  const garbage = createGarbagePolicy();
  const { sockets, threadCount } = await startSocketOwner(config, resources, {
    garbage,
    log,
    accept: (transport) => accept(transport),
    onHttp: http === null ? null : (socket, bytes) => http.port.take(socket, bytes),
    readers,
    maxRequestBytes: config.juteMaxBufferBytes,
    onHandshakeFailed: (client, reason) => {
      metrics.unsuccessful_handshake.add(1);
      clientLog.info({ client, reason }, 'TLS handshake failed');
    },
    onHandshakeExceeded: () => metrics.tls_handshake_exceeded.add(1),
    onThreadFailure: (reason) => {
      log.error(
        { reason },
        'a socket thread has failed; stopping, so that clients move to other servers; start the server again, with socketThreads=0 if this repeats',
      );
      process.exit(ExitCode.UNEXPECTED_ERROR);
    },
  });
  if (threadCount > 0) threads = sockets;
  const ports = await ClientPorts.create(config, sockets, { log, families: tls });
  facts.tlsHandshakeCount = () => ports.handshakeCount;
  let isStopping = false;
  const audit = config.audit === null ? null : await openAudit(config.audit, serverLog);
  const auditSelf = (operation: 'serverStart' | 'serverStop', result: AuditEvent['result']): void =>
    audit?.output.write({ user: audit.serverUser, operation, result });
  const auditFailure = (error: unknown): never => {
    auditSelf('serverStart', 'failure');
    throw error;
  };
  const { port, securePort } = await ports.listen().catch(auditFailure);
  facts.port = port ?? NO_PORT;
  facts.securePort = securePort;
  loading.start();
  const offers = new TokenOffers(config, { memberReport: () => backend.vitals.word(MEMBERS), log });
  const offerToken = async (): Promise<void> => offers.setPorts(http === null ? [] : ports.open);
  await offerToken();
  const reportLoading = (): void => onState({ kind: 'loading', what: loading.progressText });
  reportLoading();
  const progress = setInterval(reportLoading, PROGRESS_INTERVAL_MS);
  // Clients and servers can ask for the same principal, so a login must count for both.
  const replays = new ReplayCache();
  const saslCredentials = await followSaslCredentials(config, { log, clientLog }, replays);
  const declared = config.ensemble?.declared;
  let memberLink: MemberLink | undefined;
  const { peer, ops } = await createPeer(
    { config, version, hashSeed: randomInt(0x1_0000_0000) },
    {
      clock,
      disk,
      checkpoints,
      gzip: new NodeGzip(),
      progress: loading,
      onStartWatch: (watch) => {
        loading.watch = watch;
      },
      log,
      random: Math.random,
      newNonce: () => randomBytes(NONCE_BYTES).toString('base64'),
      saslCredentials,
      network: await openPeerNetwork(config.ensemble, log, tls).catch(auditFailure),
      askWord: async (ports, word) => {
        // Only a member without data asks, and the module loads TLS and HTTP.
        const { MemberLink } = await import('./http/member-link.ts');
        memberLink ??= new MemberLink(possibleClientTls(config)?.settings ?? null);
        return memberLink.askWord(ports, word);
      },
      peerKerberos: await loadPeerKerberos(
        config.ensemble,
        { ownId: config.serverId, replays },
        log,
      ),
      ...(declared ? { readDeclaredSize: declaredSizeReader(declared.source) } : {}),
      memory: new ProcessMemory(threadCount, openCAllocator(log), garbage),
      system: facts,
      revocations,
      ...(threadCount > 0 ? { readers } : {}),
      processMetrics,
      environment,
      audit,
      onFatal: (error, what) => {
        const hasStarted = !(error instanceof StartError);
        const why = hasStarted ? '; stopping, since nothing may be acknowledged' : '';
        log.error({ error: error.message }, what + why);
        process.exit(hasStarted ? ExitCode.TXNLOG_ERROR : ExitCode.UNABLE_TO_START);
      },
      onClientAddress: (kind, address) => {
        const isSecure = kind === 'secure';
        ports.move(kind, address).then(
          (moved) => {
            void offerToken();
            if (isSecure) facts.securePort = moved;
            else facts.port = moved ?? NO_PORT;
            if (moved !== null) log.info({ port: moved }, 'waiting for clients at another address');
            else log.info({ isSecure }, 'closed a client port');
          },
          (error: Error) =>
            log.error(
              { ...address, reason: error.message },
              'cannot listen at the new address for clients; correct it with another reconfig',
            ),
        );
      },
      onMode: (mode) => {
        if (mode !== null && mode !== 'read-only' && peer.replica.isLogging) void firstRun();
        if (!isStopping) onState(mode === null ? { kind: 'looking' } : { kind: 'serving', mode });
      },
    },
  )
    .catch(auditFailure)
    .finally(() => clearInterval(progress));
  metrics = peer.metrics;
  metrics.show({
    ...tls.gauges(Date.now),
    log_lines_dropped_count: () => output.droppedCount,
    socket_thread_count: () => threadCount,
    available_processor_count: () => resources.processorCount,
  });
  accept = (transport) => peer.accept(transport);
  backend = ops.http;
  loading.stop();
  peer.start();
  const answering = answerCommits(dataDirectories(config).snapDir, () =>
    ops.backups.confirm(),
  ).catch(({ message: reason }: Error) => {
    log.warn({ reason }, 'cannot open the local socket for backups of the data directory');
    return null;
  });
  if (http !== null) ops.sampleTraffic();
  const sampler =
    http === null ? undefined : setInterval(() => ops.sampleTraffic(), SAMPLE_MS).unref();
  if (prepare !== null) void peer.reserveFor(() => prepare(accept, log));
  auditSelf('serverStart', 'success');
  if (peer.mode === null) onState({ kind: 'looking' });
  const bound = { ...config, clientPort: facts.port };
  // A person at a terminal gets one sentence instead, from `openPorts`.
  const level = serverLog.format === 'text' ? 'debug' : 'info';
  log[level]({ open: openAccessText(bound, peer.replica.database.tree) }, 'open to everybody');
  const url = consoleAddress(config, { port, securePort });
  if (url !== null) log.info({ url }, 'serving the console');
  log.info(
    { port, ...(securePort === null ? {} : { securePort }), dataDir: config.dataDir, version },
    peer.member === null ? 'serving clients' : 'waiting for a leader',
  );
  return {
    port: port ?? securePort ?? NO_PORT,
    openPorts: portsOpenToNetwork(bound),
    describe: () => {
      const status = ops.http.commands.status();
      if (!status.serving) return { mode: 'looking' };
      return {
        mode: status.mode,
        zxid: zxidToString(status.lastProcessedZxid),
        znodes: status.nodeCount,
        connections: status.connections.length,
        outstandingRequests: status.outstandingRequestCount,
      };
    },
    reconfigure: async (change, latest) => {
      warnings = latest;
      const tokenFile = config.http?.tokenFile;
      const endedCount = (http === null ? change() : http.changeAccess(change)) ?? 0;
      ports.applyLimits();
      await peer.onReloaded();
      if (config.http?.tokenFile !== tokenFile) await offerToken();
      return endedCount;
    },
    showUnapplied: (unapplied) => {
      ops.reporter.unappliedConfig = unapplied;
    },
    leave: () => peer.leave(),
    stop: async (limit) => {
      auditSelf('serverStop', 'invoked');
      onState({ kind: 'stopping' });
      isStopping = true;
      peer.announceStop();
      limit.waitingFor = 'stopDelayMs';
      await Promise.all([delay(config.stopDelayMs), peer.prepareStop(), recorded]);
      ports.close();
      await offerToken();
      await peer.stop(limit);
      (await answering)?.();
      http?.port.close();
      limit.waitingFor = threadCount > 0 ? 'the socket threads' : 'the sockets of clients';
      await sockets.end();
      clearInterval(sampler);
      processMetrics.stop();
      saslCredentials?.stop();
    },
  };
}

/**
 * Starts the socket threads that `socketThreads` asks for, and logs their number. If those of
 * `auto` cannot start, the main thread serves the clients.
 *
 * @param parts `onThreadFailure` must end the process; see {@link SocketThreads.supervise}
 * @throws StartError if a configured number of threads cannot start
 */
async function startSocketOwner(
  config: Config,
  resources: ProcessResources,
  parts: SocketThreadParts & { readonly onThreadFailure: (reason: string) => void },
): Promise<{ readonly sockets: SocketOwner; readonly threadCount: number }> {
  const { log } = parts;
  const { count, answersReads, reason } = planThreads(config, resources);
  if (count === 0) {
    log.info({ socketThreads: 0, reason }, 'using no socket threads');
    return { sockets: mainThread(parts), threadCount: 0 };
  }
  const isAuto = config.socketThreads === 'auto';
  try {
    const sockets = await SocketThreads.start(count, {
      ...parts,
      readers: answersReads ? parts.readers : null,
    });
    sockets.supervise(parts.onThreadFailure);
    const level = isAuto || count === config.socketThreads ? 'info' : 'warn';
    const threads = count === 1 ? 'one socket thread' : `${count} socket threads`;
    log[level]({ socketThreads: count, reason }, `using ${threads}`);
    return { sockets, threadCount: count };
  } catch (error) {
    const problem = `cannot start a socket thread: ${(error as Error).message}; raise the limits of tasks, open files and memory, or set a lower socketThreads`;
    if (!isAuto) throw new StartError(problem);
    log.warn({ socketThreads: 0, reason: problem }, 'using no socket threads');
    return { sockets: mainThread(parts), threadCount: 0 };
  }
}

function mainThread(parts: SocketThreadParts): SocketOwner {
  const { log, accept, onHttp } = parts;
  const turns = createSocketTurns(log, parts.garbage);
  return {
    createAcceptor: (options) =>
      new SocketListener(options, log, {
        ...parts,
        onAccepted: () => turns.inputs.onAccepted(),
        onSocket: (socket) => serveSocket(socket, turns, accept, onHttp),
      }),
    whenRead: () => new Promise((resolve) => turns.inputs.afterInput(resolve)),
    end: () => Promise.resolve(),
  };
}
