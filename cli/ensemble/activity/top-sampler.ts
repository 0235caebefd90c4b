import type { AbsentMember, Member, Members } from '../../../survey/activity/member-survey.ts';
import { COUNTERS } from '../../../survey/activity/report-shapes.ts';
import {
  type Reading,
  type Sample,
  type TopView,
  topView,
} from '../../../survey/activity/top-report.ts';
import { parseCons } from '../../../survey/activity/word-replies.ts';
import type { WallClock } from '../../output/output.ts';
import type { TargetSurvey } from './target-survey.ts';

/** While all members answer, added ones are found after this time. */
const FIND_AGAIN_MS = 10_000;

/** Reads the counters of all members again and again, and has the rates between the last two. */
export class TopSampler {
  readonly #survey: TargetSurvey;
  readonly #time: WallClock;
  #members: Members;
  #foundAtMs: number;
  #before: Sample = { readings: [], absent: [] };
  #last: Sample = this.#before;
  /** Wall-clock time of the last sample in ms. */
  atMs = 0;

  private constructor(survey: TargetSurvey, time: WallClock, members: Members) {
    this.#survey = survey;
    this.#time = time;
    this.#members = members;
    this.#foundAtMs = time.nowMs();
  }

  /** Finds the members, and takes a first sample. @throws CommandError if no member serves */
  static async start(survey: TargetSurvey, time: WallClock): Promise<TopSampler> {
    const sampler = new TopSampler(survey, time, await survey.findServing());
    await sampler.sample();
    return sampler;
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
    return this.#survey.missingLine([`paths and ${clients}${whose}`]);
  }

  async sample(): Promise<void> {
    const isDue = Math.abs(this.#time.nowMs() - this.#foundAtMs) >= FIND_AGAIN_MS;
    // A single report is complete after two samples, and does not wait again for a silent member.
    if (this.#before.readings.length + this.#before.absent.length > 0) {
      if (isDue || this.#last.absent.length > 0) {
        this.#members = await this.#survey.findMembers();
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
    const survey = this.#survey;
    const answer = await survey.examine(member);
    if (answer.kind !== 'serves') return { name: member.name, id: member.id, problem: answer.why };
    const examined = { atMs: this.#time.nowMs(), wordCount: survey.wordCountOf(member) };
    const counters = await survey.askReport(member, '/top?view=counters', COUNTERS);
    const cons = counters === null ? await survey.askWord(member, 'cons') : null;
    const connections = cons === null ? null : parseCons(cons);
    return { member, ...examined, facts: answer.facts, counters, connections };
  }
}
