import { int64Key } from '../../../protocol/int64.ts';
import type { ClientConnection } from '../../../server/clients/connection/client-connection.ts';
import { PauseReason } from '../../../server/clients/connection/pause-reason.ts';
import { NOT_RETAINED } from '../../../server/clients/connection/retained-clients.ts';
import { isFence } from '../../../server/clients/request/session-fence.ts';
import type { QuorumPeer } from '../../../server/quorum-peer.ts';
import { Violation } from '../checkers/violation.ts';
import type { EnsembleRun } from '../ensemble/ensemble-run.ts';
import type { SimMember } from '../ensemble/sim-member.ts';

/**
 * Checks that a running server closes the connection of a session only for a cause that
 * docs/guarantees.md#failover lists. Causes are established from what the simulation knows, and not
 * from the reason that the server gives, which only has to agree.
 */
export class DisconnectCauses {
  /** The member that is cut off for longer than its clients may wait; null if there is none. */
  isolated: SimMember | null = null;
  readonly #run: EnsembleRun;
  /** How each connection has got its session, and whether its server has applied a fence since. */
  readonly #opened = new WeakMap<ClientConnection, { isNew: boolean; isFenced: boolean }>();
  /** The connections on which servers have been asked to resume each session, in order. */
  readonly #handshakes = new Map<string, ClientConnection[]>();
  /** The times at which each server has lost its leader. */
  readonly #failovers = new Map<SimMember, number[]>();

  constructor(run: EnsembleRun) {
    this.#run = run;
  }

  /** Observes a server that has not started yet. */
  watch(member: SimMember, peer: QuorumPeer): void {
    const { clients } = peer;
    const { connect, sessionOpened, onApplied, closed, retainClients } = clients;
    let hasBeenElected = false;
    const failovers: number[] = [];
    this.#failovers.set(member, failovers);
    clients.retainClients = (reason, retention) => {
      if (peer.mode !== null) failovers.push(this.#run.world.nowMs);
      retainClients.call(clients, reason, retention);
    };
    clients.connect = (connection, request) => {
      const key = int64Key(request.sessionId);
      this.#handshakes.set(key, [...(this.#handshakes.get(key) ?? []), connection]);
      connect.call(clients, connection, request);
    };
    clients.sessionOpened = (connection, isNew) => {
      this.#opened.set(connection, { isNew, isFenced: false });
      sessionOpened.call(clients, connection, isNew);
    };
    clients.onApplied = (txn, result) => {
      const connection = clients.current?.sessions.connectionOf(txn.header.clientId);
      const opened = connection && this.#opened.get(connection as ClientConnection);
      if (opened && isFence(txn, result)) opened.isFenced = true;
      onApplied.call(clients, txn, result);
    };
    const { live } = peer.replica;
    const commit = live.commit.bind(live);
    live.commit = (zxid, listener) => {
      hasBeenElected = zxid === null;
      commit(zxid, listener);
    };
    clients.closed = (connection, reason, wasWaiting) => {
      if (this.#opened.has(connection)) this.#check(member, connection, reason, hasBeenElected);
      closed.call(clients, connection, reason, wasWaiting);
    };
  }

  #check(
    member: SimMember,
    connection: ClientConnection,
    endReason: string | null,
    hasBeenElected: boolean,
  ): void {
    const { world } = this.#run;
    const cause = this.#causeOf(member, connection, endReason, hasBeenElected);
    if (cause !== null) {
      world.count(`disconnect: ${cause}`);
      return;
    }
    const what = `${member.name} disconnects ${connection.remote}: ${endReason}`;
    world.fail(new Violation('DisconnectsHaveCauses', what));
  }

  #causeOf(
    member: SimMember,
    connection: ClientConnection,
    endReason: string | null,
    wasElected: boolean,
  ): string | null {
    const { session, transport } = connection;
    const { load, checkers } = this.#run;
    const client = load.clients.find(({ name }) => name === transport.remoteAddress);
    if (endReason === 'closed by the client' || client?.isConnected !== true) return 'client left';
    if (client.server !== member.name) return 'client left';
    if (member.isStopping) return 'server stops';
    if (connection.hasClosedSession || !checkers.tree.sessions.has(session!.key)) return 'ended';
    const { isNew, isFenced } = this.#opened.get(connection)!;
    const others = this.#handshakes.get(session!.key) ?? [];
    const isLast = others.at(-1) === connection || (isNew && others.length === 0);
    // A handshake that the client has given up can reach the leader after the next one.
    const hasAbandoned = others.some((it) => !this.#opened.has(it));
    switch (endReason) {
      case NOT_RETAINED.late:
        return member === this.isolated ? 'isolated' : null;
      case NOT_RETAINED.handshake: {
        // A learner whose leader is behind also waits for a sync, which follows the fence.
        const isResumed = isFenced && !connection.input.isPausedFor(PauseReason.SESSION);
        return isNew || isResumed ? null : 'just resumed';
      }
      case NOT_RETAINED.ending:
        return client.hasSentAfterClose ? 'request after close' : null;
      case NOT_RETAINED.reload:
        return wasElected ? 'elected in vain' : null;
      case NOT_RETAINED.repeated: {
        const passed = this.#failovers.get(member)!.filter((ms) => ms >= client.waitsSinceMs);
        return passed.length >= 3 ? 'third failover' : null;
      }
      case NOT_RETAINED.moved:
      case null:
        return isLast && !hasAbandoned ? null : 'another handshake';
      default:
        return null;
    }
  }
}
