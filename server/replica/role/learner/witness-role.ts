import assert from 'node:assert';
import type { ServerId } from '../../../../election/membership/server-id.ts';
import { Learner } from '../../../../election/zab/learner.ts';
import type { LearnerEffects } from '../../../../election/zab/learner-effects.ts';
import type { Gauges } from '../../../metrics/server-metrics.ts';
import type { ObserverStatus } from '../../../server-status.ts';
import type { WitnessPosition } from '../../store/witness-position.ts';
import { readOnlyService } from '../read-only-service.ts';
import { type Role, type RoleParts, reportOf, whenEpochStored, whenStored } from '../role.ts';
import { LeaderConnection, type LearnerMasterAddress } from './leader-connection.ts';
import { LearnedMembers } from './learned-members.ts';
import { registerMember } from './learning-role.ts';

/**
 * Role of a witness that has a leader. It connects the state machine of the learner with the
 * leader, and stores only what it acknowledges: epochs, the position, and the members of the
 * ensemble.
 */
export class WitnessRole implements Role {
  readonly #parts: RoleParts;
  readonly #position: WitnessPosition;
  readonly #connection: LeaderConnection;
  readonly #members: LearnedMembers;
  readonly learner: Learner;
  readonly gauges: Gauges = {};
  readonly proposalSizes: null = null;
  readonly observers: readonly ObserverStatus[] = [];
  #isOver = false;

  /** @param masters addresses of the leader, tried in this order */
  constructor(
    parts: RoleParts,
    position: WitnessPosition,
    masters: readonly LearnerMasterAddress[],
  ) {
    this.#parts = parts;
    this.#position = position;
    this.#members = new LearnedMembers(parts, 'follower');
    const { config, ensemble, serverId, epochs, clock, host } = parts;
    const { epoch, zxid } = position.current;
    this.learner = new Learner(
      {
        kind: 'witness',
        sid: serverId,
        acceptedEpoch: epochs.accepted,
        currentEpoch: epoch,
        lastZxid: zxid,
        lineage: { hasZnodes: position.hasAcknowledged, epochIds: epochs.ids },
        isLogging: false,
        configVersion: host.membership.versionFor(masters[0]?.sid),
        tickTimeMs: config.tickTimeMs,
        initLimitTicks: ensemble.initLimitTicks,
        syncLimitTicks: ensemble.syncLimitTicks,
        startLimitMs: parts.startLimitMs,
      },
      this.#effects(),
      clock.monotonicMs(),
    );
    this.#connection = new LeaderConnection(parts, masters, this.learner);
    registerMember(this.learner, parts, null);
  }

  get isTentative(): boolean {
    return this.learner.isDiscovering;
  }

  get masterId(): ServerId | null {
    return this.#connection.masterId;
  }

  onSettingsChanged(): void {
    this.#parts.directory.report(this.learner);
  }

  resetObserverStats(): void {
    // A witness serves no observers.
  }

  start(): void {
    this.#connection.start();
  }

  stop(): void {
    this.#end(null);
  }

  #effects(): LearnerEffects {
    const { epochs, host } = this.#parts;
    return {
      send: (packets) => this.#connection.send(packets),
      flush: () => this.#connection.flush(),
      writeAcceptedEpoch: (epoch, ids) =>
        epochs.accept(epoch, ids, () =>
          this.#connection.complete(() => this.learner.onAcceptedEpochWritten()),
        ),
      writeCurrentEpoch: (epoch, ids) =>
        this.#position.advance({ epoch, zxid: this.learner.lastZxid }, () =>
          epochs.enter(epoch, ids, () =>
            whenEpochStored(this.#parts, () =>
              this.#connection.complete(() => this.learner.onCurrentEpochWritten()),
            ),
          ),
        ),
      append: (zxid, txn) => {
        if (txn.length > 0) {
          this.#members.onProposal(txn);
          return;
        }
        this.#position.advance({ epoch: this.learner.epoch, zxid }, () =>
          whenStored(this.#parts, zxid, () =>
            this.#connection.complete(() => this.learner.onDurable(zxid)),
          ),
        );
      },
      activate: (designatedLeader) => this.#endFor(this.#members.onActivated(designatedLeader)),
      configure: (text) => this.#members.onNewLeader(text),
      serve: () => this.#serve(),
      rejected: (why) => host.rejected(why),
      ended: (why) => this.#end(why),
      report: () => ({ touched: [], ...reportOf(this.#parts) }),
      // A witness has no history.
      commit: () => {},
      truncate: () => {},
      receiveSnapshot: () => {},
    };
  }

  #serve(): void {
    const { serviceParts, host, epochs } = this.#parts;
    assert(
      epochs.current === this.learner.epoch,
      'a witness must store its epoch before it serves',
    );
    // Okapi's leaders send only a configuration that is committed when UPTODATE follows.
    this.#endFor(this.#members.onUpToDate({ hi: this.learner.epoch, lo: -1 }));
    if (!this.#isOver) {
      host.serve(readOnlyService(serviceParts(), 'witness'), this.learner.epoch);
    }
  }

  /** Ends this role if there is a reason; null if there is none. */
  #endFor(why: string | null): void {
    if (why !== null) this.#end(why);
  }

  /** @param why null if the host has stopped this role, and expects no call */
  #end(why: string | null): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#connection.close();
    this.learner.end(why ?? 'stopped');
    if (why !== null) this.#parts.host.ended(why);
  }
}
