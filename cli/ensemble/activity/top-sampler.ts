import type { AbsentMember, Member, Members } from '../../../health/activity/member-sampler.ts';
import {
  askTraffic,
  type Reading,
  type Sample,
  type TopView,
  topView,
} from '../../../health/activity/top-report.ts';
import type { WallClock } from '../../output/output.ts';
import type { TargetSampler } from './target-sampler.ts';

/** While all members answer, added ones are found after this time. */
const FIND_AGAIN_MS = 10_000;

/** Reads the counters of all members again and again, and has the rates between the last two. */
export class TopSampler {
  readonly #sampler: TargetSampler;
  readonly #time: WallClock;
  #members: Members;
  #foundAtMs: number;
  #before: Sample = { readings: [], absent: [] };
  #last: Sample = this.#before;
  /** Wall-clock time of the last sample in ms. */
  atMs = 0;

  private constructor(sampler: TargetSampler, time: WallClock, members: Members) {
    this.#sampler = sampler;
    this.#time = time;
    this.#members = members;
    this.#foundAtMs = time.nowMs();
  }

  /** Finds the members, and takes a first sample. @throws CommandError if no member serves */
  static async start(sampler: TargetSampler, time: WallClock): Promise<TopSampler> {
    const topSampler = new TopSampler(sampler, time, await sampler.findServing());
    await topSampler.sample();
    return topSampler;
  }

  get view(): TopView {
    return topView(this.#before, this.#last);
  }

  /** Says what members have not told in the last sample; null if they have told everything. */
  get missingLine(): string | null {
    const partial = this.#last.readings.filter(({ counters }) => counters === null);
    if (partial.length === 0) return null;
    const clients = partial.some(({ connections }) => connections === null) ? 'clients' : 'users';
    const isAll = partial.length === this.#last.readings.length;
    const whose = isAll ? '' : ` of ${partial.map(({ member }) => member.name).join(', ')}`;
    return this.#sampler.missingLine([`paths and ${clients}${whose}`]);
  }

  async sample(): Promise<void> {
    const isDue = Math.abs(this.#time.nowMs() - this.#foundAtMs) >= FIND_AGAIN_MS;
    // A single report is complete after two samples, and does not wait again for a silent member.
    if (this.#before.readings.length + this.#before.absent.length > 0) {
      if (isDue || this.#last.absent.length > 0) {
        this.#members = await this.#sampler.findMembers();
        this.#foundAtMs = this.#time.nowMs();
      }
    }
    const results = await Promise.all(this.#members.serving.map((it) => this.#read(it)));
    this.#before = this.#last;
    this.#last = {
      readings: results.filter((it) => 'member' in it),
      absent: [...this.#members.absent, ...results.filter((it) => 'problem' in it)],
    };
    this.atMs = this.#time.nowMs();
  }

  async #read(member: Member): Promise<Reading | AbsentMember> {
    const sampler = this.#sampler;
    const answer = await sampler.examine(member);
    if (answer.kind !== 'serves') return { name: member.name, id: member.id, problem: answer.why };
    const examined = { atMs: this.#time.nowMs(), wordCount: sampler.wordCountOf(member) };
    const traffic = await askTraffic(sampler, member, this.#last);
    return { member, ...examined, facts: answer.facts, ...traffic };
  }
}
