import { MajorityVerifier } from '../../../../election/membership/quorum-verifier.ts';
import { toServerId } from '../../../../election/membership/server-id.ts';
import { Broadcast, type BroadcastEffects } from '../../../../election/zab/broadcast.ts';
import type { Zxid } from '../../../../protocol/zxid.ts';
import type { ServiceParts } from '../../../clients/connection/service.ts';
import type { Request } from '../../../clients/request/request.ts';
import type { Quorum } from '../../../clients/write-path/proposer.ts';
import type { LogListener, ReplicaStore } from '../../store/replica-store.ts';
import { LeaderService } from './leader-service.ts';

/** The only voter. */
const SELF = toServerId(1);

/**
 * Role of a standalone server. It is an ensemble of one server, which leads from the start, and
 * whose log is the quorum.
 */
export class StandAlone implements Quorum, LogListener, BroadcastEffects<Request> {
  readonly leader: LeaderService;
  readonly #replica: ReplicaStore;
  readonly #broadcast = new Broadcast<Request>(new MajorityVerifier([SELF]), this);

  constructor(parts: ServiceParts, replica: ReplicaStore) {
    this.#replica = replica;
    parts.keeper?.follow({ keeper: 'announced', largeMultis: 'announced' });
    this.leader = new LeaderService(parts, {
      mode: 'standalone',
      live: replica.live,
      // On restored data, the database has begun an epoch that the log does not have yet.
      lastZxid: replica.database.lastProcessedZxid,
      quorum: this,
      confirmedMs: null,
      ensemble: null,
    });
    replica.subscribe(this);
  }

  /** The window of the pipeline limits requests, but their transactions can be much longer. */
  get hasRoom(): boolean {
    return !this.#replica.isLogBehind;
  }

  propose(request: Request, txn: Uint8Array): void {
    this.#broadcast.propose(request);
    this.#replica.append(request.zxid, txn);
  }

  /** Confirms at once, because no other server can lead. */
  confirm(confirmed: () => void): void {
    confirmed();
  }

  onDurable(zxid: Zxid): void {
    this.#broadcast.onAck(SELF, zxid);
  }

  /** Returns true, because only a change of the ensemble can delay a commit. */
  isReady(): boolean {
    return true;
  }

  commit(request: Request): void {
    this.leader.apply(request);
    this.leader.committed(request);
  }
}
