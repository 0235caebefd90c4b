import type { Config } from '../../../config/config-type.ts';
import { BufferPool } from '../../../lib/reused-buffers.ts';
import { MAX_FRAME_BYTES } from '../../../protocol/framing.ts';
import type { Transport } from '../../ports.ts';
import type { AccessControl } from '../auth/access-control.ts';
import type { SaslCredentials } from '../auth/sasl-exchanges.ts';
import { ExpiryLog } from '../session/expiry-log.ts';
import { Authenticator } from './authenticator.ts';
import { ClientConnection, type ConnectionContext } from './client-connection.ts';
import { ClientListener } from './client-listener.ts';
import { ClientService, type ClientServiceParts } from './client-service.ts';
import { EventEncoder } from './event-encoder.ts';
import { clientsWithin } from './open-file-limit.ts';
import { OutputPool } from './output-pool.ts';
import { refusalLog } from './refusal-log.ts';
import { SessionLog } from './session-log.ts';

export type ClientPortParts = Omit<
  ClientServiceParts,
  'authenticator' | 'sessionLog' | 'expiries' | 'onConnectionClosed'
> & {
  readonly access: AccessControl;
  /** As in QuorumPeerPorts. */
  readonly newNonce: () => string;
  /** Absent if the users of the configuration never change. */
  readonly saslCredentials?: SaslCredentials | null;
  /**
   * Number of files and connections that this process may have open; 0 or less if the platform does
   * not report it.
   */
  readonly openFileLimit: number;
};

/** Memory of long writes that is kept for the next ones. */
const MAX_FREE_REQUEST_BYTES = 16 << 20;

/** The client port: accepts connections, and passes their messages to the server. */
export class ClientPort {
  readonly clients: ClientService;
  readonly listener: ClientListener;
  readonly expiries: ExpiryLog;
  readonly #config: Config;
  readonly #context: ConnectionContext;

  constructor(parts: ClientPortParts) {
    const { config, access, clock, log, stats, metrics, readers, render, openFileLimit } = parts;
    this.#config = config;
    const { serverId, tickTimeMs } = config;
    this.expiries = new ExpiryLog({ access, clock, log, serverId, tickTimeMs });
    this.clients = new ClientService({
      config,
      authenticator: new Authenticator({
        enforceAuth: config.enforceAuth,
        sasl: config.sasl,
        newNonce: parts.newNonce,
        credentials: parts.saslCredentials ?? null,
        maxBufferBytes: config.juteMaxBufferBytes,
        access,
        log,
        stats,
      }),
      clock,
      log,
      stats,
      metrics,
      readers,
      sessionLog: new SessionLog({ access, clock, log, serverId }),
      expiries: this.expiries,
      memory: parts.memory,
      render,
      server: parts.server,
      onConnectionClosed: (connection) => this.listener.closed(connection),
    });
    const { budget } = this.clients;
    metrics.show({
      memory_budget_limit_bytes: () => budget.limitBytes,
      memory_budget_used_bytes: () => budget.usedBytes,
      request_budget_used_bytes: () => budget.requestBytes,
      backpressured_connections: () => this.clients.backpressuredCount,
    });
    this.listener = new ClientListener({
      limits: config,
      maxOpenCnxns: openFileLimit <= 0 ? null : clientsWithin(openFileLimit),
      clock,
      open: (transport) => this.#open(transport),
      onRejected: (client, reason) => {
        metrics.connection_rejected.add(1);
        log.warn({ client, reason }, 'connection rejected');
      },
    });
    this.#context = {
      host: this.clients,
      listener: this.listener,
      maxFrameBytes: Math.min(config.juteMaxBufferBytes, MAX_FRAME_BYTES),
      clock,
      log,
      warnOfRefusal: refusalLog(log, clock),
      outputPool: new OutputPool({
        onUsed: (bytes) => budget.addOutput(bytes),
        onGarbage: (bytes) => parts.memory?.garbage?.onSent(bytes),
      }),
      requestBuffers: new BufferPool(MAX_FREE_REQUEST_BYTES),
      events: new EventEncoder(),
      access,
      stats,
      metrics,
    };
  }

  /** Drops the buffers that are kept for long requests and replies, and returns their size. */
  releaseBuffers(): number {
    return this.#context.requestBuffers.clear() + this.#context.outputPool.clear();
  }

  #open(transport: Transport): ClientConnection {
    const { sessionlessCnxnTimeoutMs, clientTls } = this.#config;
    // The HTTP connection of a caller was counted when it was accepted.
    if (clientTls !== null && transport.tls === undefined && transport.ids === undefined) {
      this.#context.stats.addPlainTextConnection(transport.remoteAddress);
    }
    const connection = new ClientConnection(transport, this.#context, sessionlessCnxnTimeoutMs);
    this.clients.opened(connection);
    return connection;
  }
}
