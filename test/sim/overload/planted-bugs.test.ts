import { match } from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { ConnectedLearners } from '../../../election/zab/connected-learners.ts';
import { LearnerQueue } from '../../../election/zab/learner-queue.ts';
import { ClientConnection } from '../../../server/clients/connection/client-connection.ts';
import { FloodControl } from '../../../server/clients/connection/flood-control.ts';
import { MemoryBudget } from '../../../server/clients/connection/memory-budget.ts';
import { ReplyLimiter } from '../../../server/clients/connection/reply-limiter.ts';
import { ByteWindow } from '../../../server/clients/request/byte-window.ts';
import { ReadyDelay } from '../../../server/ops/http/readiness.ts';
import { LeadingRole } from '../../../server/replica/role/leader/leading-role.ts';
import { Resignation } from '../../../server/replica/role/leader/resignation.ts';
import { Member } from '../../../server/replica/role/member.ts';
import { ProgressWatchdog } from '../../../server/replica/store/progress-watchdog.ts';
import { ReplicaStore } from '../../../server/replica/store/replica-store.ts';
import { wrap } from '../checkers/wrap.ts';
import { SimLink } from '../peer-network.ts';
import { firstFailure } from '../runner.ts';
import { MIB, type OverloadProfile } from './overload-profile.ts';
import { overloadRun } from './overload-run.ts';
import { NO_BURST, PLAIN } from './plain-profile.ts';

type Bug = {
  readonly profile: Partial<OverloadProfile>;
  readonly plant: (t: TestContext) => void;
  readonly violation: RegExp;
};

const STALLERS = { ...PLAIN.burst, stallerCount: 50 };

/** The profile of each bug provokes it, so that no seed has to be searched. */
const BUGS: Readonly<Record<string, Bug>> = {
  'a small write waits behind a whole burst': {
    profile: { memoryBytes: 1024 * MIB, diskRate: 4000, sessionTimeoutMs: 20_000 },
    plant: (t) => {
      t.mock.getter(ByteWindow.prototype, 'hasRoom', () => true);
      t.mock.method(FloodControl.prototype, 'holdsBack', () => false);
    },
    violation: /WritesComplete/,
  },
  'stalled clients keep the budget': {
    profile: { burst: STALLERS, tickTimeMs: 2000, sessionTimeoutMs: 40_000 },
    plant: (t) => t.mock.method(ReplyLimiter.prototype, 'disconnectStalled', () => {}),
    violation: /BurstsComplete/,
  },
  'a leader drops followers that it needs': {
    profile: {},
    plant: (t) =>
      t.after(
        wrap(ConnectedLearners.prototype, 'propose', ([{ packet }], original, learners) => {
          original();
          if (packet.length < PLAIN.burst.writeBytes) return;
          for (const learner of learners.all) learners.refuse(learner, 'it reads too slowly');
        }),
      ),
    violation: /LoadCausesNoElection/,
  },
  'a client that is not read counts as silent': {
    profile: { diskRate: 2000, burst: { ...PLAIN.burst, clientCount: 40, isPatient: true } },
    plant: (t) => {
      t.mock.getter(ClientConnection.prototype, 'hasWaitingRequests', () => false);
    },
    violation: /LoadExpiresNoSession/,
  },
  'parts of requests are not counted': {
    profile: { burst: STALLERS },
    plant: (t) => t.mock.method(MemoryBudget.prototype, 'reserve', () => true),
    violation: /QueuesAreBounded.*unanswered requests/,
  },
  'a leader outruns its log': {
    profile: { trouble: "the leader's disk is slow" },
    plant: (t) => t.mock.getter(ReplicaStore.prototype, 'isLogBehind', () => false),
    violation: /QueuesAreBounded.*a log's queue/,
  },
  'the queue of a learner has no limit': {
    profile: { trouble: 'a learner is slow', slowPart: 'slow link', slowRate: 500 },
    plant: (t) => t.mock.getter(LearnerQueue.prototype, 'backlogBytes', () => 0),
    violation: /QueuesAreBounded.*a learner's queue/,
  },
  'a leader writes to a full socket': {
    profile: { trouble: 'a learner is slow', slowPart: 'slow link', slowRate: 500 },
    plant: (t) => t.mock.getter(SimLink.prototype, 'unsentBytes', () => 0),
    violation: /QueuesAreBounded.*the output/,
  },
  'a leader with a hung disk stays': {
    profile: { trouble: "the leader's disk hangs", burst: NO_BURST },
    plant: (t) => t.mock.method(Resignation.prototype, 'step', () => {}),
    violation: /SickLeadersLeave/,
  },
  'a leader resigns although all disks are slow': {
    profile: { trouble: 'all disks crawl', burst: NO_BURST, crawlPart: 0.1 },
    plant: (t) => {
      t.mock.method(Member.prototype, 'checkDisk', function (this: Member) {
        if (!(this.role instanceof LeadingRole) || this.state !== 'established') return;
        const isSlow = [...this.role.leader.learners].some((it) => it.awaitedSteps > 1);
        if (isSlow) this.role.leader.end('its disk is stalled or full');
      });
    },
    violation: /LeadershipDoesNotBounce/,
  },
  'only finished disk operations count': {
    profile: { trouble: "the leader's disk hangs", burst: NO_BURST },
    plant: (t) => t.mock.getter(ProgressWatchdog.prototype, 'diskWaitMs', () => 0),
    violation: /StatusSeesFailures.*tolerates 1 more failure/,
  },
  'a healthy member reports a stall': {
    profile: { burst: NO_BURST },
    plant: (t) => t.mock.getter(ProgressWatchdog.prototype, 'problem', () => 'the disk is busy'),
    violation: /StatusRaisesNoFalseAlarm/,
  },
  'a healthy member is not ready': {
    profile: { burst: NO_BURST },
    plant: (t) => t.mock.getter(ReadyDelay.prototype, 'remainingMs', () => 1),
    violation: /ReadinessIsTrue/,
  },
};

for (const [name, { profile, plant, violation }] of Object.entries(BUGS)) {
  test(`the simulation finds that ${name}`, async (t) => {
    plant(t);
    const failure = await firstFailure(1, (seed) =>
      overloadRun({ seed, profile: { ...PLAIN, ...profile } }).run(),
    );
    match(String(failure.cause), violation, failure.message);
  });
}
