import type { ServerId } from '../../../../election/membership/server-id.ts';
import type { LearnerHandler } from '../../../../election/zab/learner-handler.ts';
import { isShort } from '../../../../protocol/quorum-packet.ts';
import type { GrowthLimit } from '../../../clients/request/write/prepare-context.ts';
import type { RoleParts } from '../role.ts';

type Parts = Pick<RoleParts, 'serverId' | 'host' | 'log' | 'metrics'>;

/**
 * Prevents a leader from adding data that its quorum would not survive. A follower that is short of
 * disk space or memory cannot reject what is committed, so more data can make it fail. That is
 * accepted as long as the other voters are a quorum.
 */
export class FollowersRoom implements GrowthLimit {
  readonly #parts: Parts;
  #verdict: keyof typeof MESSAGES = 'none is short';

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** What a follower that the quorum needs is short of; null if there is no such follower. */
  get shortage(): 'disk' | 'memory' | null {
    return this.#verdict === 'disk' || this.#verdict === 'memory' ? this.#verdict : null;
  }

  get isLow(): boolean {
    return this.shortage !== null;
  }

  onRefused(): void {
    const { disk_low_refused_count, memory_low_refused_count } = this.#parts.metrics;
    (this.#verdict === 'disk' ? disk_low_refused_count : memory_low_refused_count).add(1);
  }

  /** Updates the state with the reports of the learners. */
  update(learners: Iterable<LearnerHandler>): void {
    const followers = [...learners].filter(({ isObserver }) => !isObserver);
    const short = followers.filter(({ report }) => isShort(report));
    const verdict = short.length === 0 ? 'none is short' : this.#judge(followers, short);
    if (verdict === this.#verdict) return;
    this.#verdict = verdict;
    const level = this.isLow ? 'error' : short.length > 0 ? 'warn' : 'info';
    this.#parts.log[level]({ followers: short.map(({ name }) => name) }, MESSAGES[verdict]);
  }

  #judge(followers: LearnerHandler[], short: LearnerHandler[]): keyof typeof MESSAGES {
    const { serverId, host } = this.#parts;
    const { verifier } = host.membership.committed;
    const areEnough = (ids: Iterable<ServerId>): boolean =>
      verifier.containsQuorum(new Set([...ids].filter((id) => !short.some((it) => it.sid === id))));
    const connected = [serverId, ...followers.flatMap(({ sid }) => sid ?? [])];
    if (areEnough(connected)) return 'not needed';
    // A member without memory is killed, and again at each restart, so nothing is staked on the
    // return of an absent voter. A low disk can spare a part of its space for that.
    if (short.some(({ report }) => report?.isMemoryLow)) return 'memory';
    const isExhausted = short.some(({ report }) => report?.isDiskExhausted);
    return !isExhausted && areEnough(verifier.voters) ? 'needed for now' : 'disk';
  }
}

const MESSAGES = {
  'none is short': 'no follower is short of disk space or memory any more',
  'not needed':
    'a follower is short of disk space or memory: clients can add data, because the other voters are a quorum, but that follower may fail; its log says what it needs',
  'needed for now':
    'a follower is short of disk space, and the quorum needs it while a voter is down: clients can add data until that disk is nearly exhausted; free disk space on that follower, or start the voters that are down',
  disk: 'the disk of a follower is almost full, and the quorum needs it: clients of all servers cannot add data (they get SYSTEMERROR); reads, deletes and sessions continue; free disk space on that follower, or start the voters that are down',
  memory:
    'the memory of a follower is almost full, and the quorum needs it: clients of all servers cannot add data (they get SYSTEMERROR); reads, deletes and sessions continue; delete znodes, give that follower more memory, or start the voters that are down',
} as const;
