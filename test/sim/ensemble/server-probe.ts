import type { Service } from '../../../server/clients/connection/service.ts';
import type { QuorumPeer } from '../../../server/quorum-peer.ts';
import type { Database } from '../../../storage/database.ts';
import { Violation } from '../checkers/violation.ts';
import type { Proposals } from './checkers/proposals.ts';

/**
 * Observes how a server uses its history: which transactions it appends and applies, and when it
 * serves clients. It does not change the behaviour of the server.
 */
export class ServerProbe {
  readonly sid: number;
  readonly peer: QuorumPeer;
  readonly #proposals: Proposals;
  readonly #onViolation: (error: unknown) => void;
  #database: Database | null = null;
  #service: Service | null = null;
  #epoch = 0;
  /** Whether the server has left the history that the model follows. */
  isIgnored = false;

  /**
   * @param onViolation called with violations, which are not thrown in the server because they
   *   would end it
   */
  constructor(
    sid: number,
    peer: QuorumPeer,
    proposals: Proposals,
    onViolation: (error: unknown) => void,
  ) {
    this.sid = sid;
    this.peer = peer;
    this.#proposals = proposals;
    this.#onViolation = onViolation;
    const { replica, member } = peer;
    if (member === null) throw new Error('only members of ensembles are looked at');
    const append = replica.append.bind(replica);
    replica.append = (zxid, txn) => {
      this.#check(() => proposals.onAppended(sid, replica.lastZxid, zxid, txn));
      append(zxid, txn);
    };
    const serve = member.serve.bind(member);
    member.serve = (service, epoch) => {
      this.#check(() => this.#onServe(service, epoch));
      serve(service, epoch);
    };
    const ended = member.ended.bind(member);
    member.ended = (why, failure) => {
      this.#service = null;
      ended(why, failure);
    };
    this.look();
  }

  /** The service for clients; null while there is no leader. */
  get service(): Service | null {
    return this.#service;
  }

  /** Epoch of the leader with which the server last served. */
  get epoch(): number {
    return this.#epoch;
  }

  get isLeading(): boolean {
    return this.#service?.mode === 'leader';
  }

  /**
   * Updates the observed objects. Must be called after each turn, because the server may have
   * replaced its database.
   */
  look(): void {
    const { database } = this.peer.replica;
    if (this.#database === database) return;
    this.#database = database;
    const apply = database.apply.bind(database);
    database.apply = (txn) => {
      const result = apply(txn);
      const { zxid } = txn.header;
      this.#check(() => {
        this.#proposals.onDigest(this.sid, zxid, database.tree.digest);
        // Before the server serves clients, a quorum may not have the transaction.
        if (this.#service !== null) this.#proposals.onDelivered(this.sid, zxid);
      });
      return result;
    };
  }

  #check(check: () => void): void {
    if (this.isIgnored) return;
    try {
      check();
    } catch (error) {
      this.#onViolation(error);
    }
  }

  #onServe(service: Service, epoch: number): void {
    const { replica } = this.peer;
    this.#epoch = epoch;
    if (service.database !== replica.database) {
      throw new Violation('OneDatabase', `${this.sid} serves a database that is not its own`);
    }
    const { lastProcessedZxid } = replica.database;
    if (this.peer.position !== null && service.mode !== 'witness') {
      throw new Violation('WitnessesOnlyVote', `${this.sid} has no data, and is a ${service.mode}`);
    }
    if (service.mode === 'leader') {
      this.#proposals.onLeading(this.sid, epoch, replica.lastZxid);
    } else if (service.mode !== 'read-only') {
      this.#proposals.onDelivered(this.sid, lastProcessedZxid);
    }
    this.#service = service.mode === 'read-only' ? null : service;
  }
}
