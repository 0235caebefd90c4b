import type { Address } from '../../../../../health/address.ts';
import type { SessionFacts } from '../../../../../health/ensemble-ports.ts';
import type { NoReply } from '../../../../../health/srvr-answer.ts';
import {
  BOOLEAN,
  INTEGER,
  listOf,
  nullable,
  objectOf,
  parseShaped,
  type Shape,
  TEXT,
} from '../../../../../lib/json-shape.ts';
import { LOADING, MEMBERS, notWhitelisted } from '../../../../../protocol/admin-words.ts';
import { type MemberFacts, parseSrvr } from '../../../../../protocol/word-replies.ts';
import { RecentTraffic, TRAFFIC_SECONDS, type TrafficPoint } from '../../recent-traffic.ts';
import type { Resources, Vitals } from '../../vitals-route.ts';
import type { EnsembleSource } from './ensemble-port.ts';

/** The reply to `srvr`, and the vitals if it has come with them. */
type Look = { readonly srvr: string | NoReply; readonly vitals: Vitals | null };

/** Time that a reply waits for a member of which nothing recent is known. */
const FIRST_WAIT_MS = 1500;
/** The same if its previous answer can stand in. */
const WAIT_MS = 250;
const RECENT_MS = 3000;
/** Time after which a member is asked again for what it has refused, or what rarely changes. */
const AGAIN_MS = 60_000;
/** Longer intervals between two samples of `srvr` are gaps. */
const MAX_SAMPLE_SECONDS = 5;
/** Clocks that differ by less count as equal, since a reply takes time, too. */
const MAX_SKEW_MS = 3000;

const VITALS = objectOf<Vitals>({
  wallMs: Number.isFinite as Shape<number>,
  srvr: TEXT,
  load: TEXT,
  memb: nullable(TEXT),
  usedBytes: nullable(INTEGER),
  resources: nullable(
    objectOf<Resources>({ freeBytes: nullable(INTEGER), isDiskLow: BOOLEAN, isMemoryLow: BOOLEAN }),
  ),
  points: listOf(
    (it): it is TrafficPoint =>
      Array.isArray(it) && INTEGER(it[0]) && [it[1], it[2] ?? 0, it[3]].every(Number.isFinite),
  ),
});

/**
 * Asks the server at one address about itself, and collects its traffic. Okapi answers `/vitals`,
 * which counts in none of its statistics; other servers get four-letter words. A server that hangs
 * delays only the first question.
 */
export class MemberProbe {
  readonly traffic: RecentTraffic = new RecentTraffic();
  usedBytes: number | null = null;
  resources: Resources | null = null;
  readonly #address: Address;
  readonly #source: EnsembleSource;
  #pending: Promise<Look> | null = null;
  #last: { readonly look: Look; readonly atMs: number } | null = null;
  /** The look that the present round of questions uses. */
  #current: Look | null = null;
  #isOkapi = false;
  #pointsAtMs = 0;
  #wordCount = 0;
  #session: SessionFacts | null = null;
  /** Time before which a question is not repeated. */
  readonly #notBeforeMs = { vitals: 0, mntr: 0, dirs: 0, session: 0 };

  constructor(address: Address, source: EnsembleSource) {
    this.#address = address;
    this.#source = source;
  }

  /** Answers a word of `learnEnsemble`, which begins with `srvr`. */
  async askWord(word: string): Promise<string | NoReply> {
    if (word === 'srvr') {
      this.#current = await this.#lookInTime();
      return this.#current.srvr;
    }
    const vitals = this.#current?.vitals ?? null;
    if (vitals !== null && word === LOADING) return vitals.load;
    if (vitals !== null && word === MEMBERS) return vitals.memb ?? notWhitelisted(word);
    return this.#send(word);
  }

  /** Remembers the answer, because a session writes two transactions. */
  async askSession(): Promise<SessionFacts | null> {
    if (this.#isDue('session'))
      this.#session = await this.#source.servers.askSession(this.#address);
    return this.#session;
  }

  /** Keeps an earlier answer from standing in for the next one. A silent member stays so. */
  forget(): void {
    if (this.#last !== null && isTimeout(this.#last.look)) return;
    this.#last = null;
    this.#pending = null;
  }

  async #lookInTime(): Promise<Look> {
    const source = this.#source;
    const last = this.#last;
    const isRecent = last !== null && Math.abs(source.nowMs() - last.atMs) < RECENT_MS;
    const wasPending = this.#pending !== null;
    const pending: Promise<Look> =
      this.#pending ??
      this.#look().then((look) => {
        if (this.#pending !== pending) return look;
        this.#last = { look, atMs: source.nowMs() };
        this.#pending = null;
        return look;
      });
    this.#pending = pending;
    if (isRecent && isTimeout(last.look)) return last.look;
    const standIn = isRecent ? last.look : timeoutAfter(FIRST_WAIT_MS);
    const waitMs = isRecent || wasPending ? WAIT_MS : FIRST_WAIT_MS;
    return Promise.race([pending, source.pause(waitMs).then(() => standIn)]);
  }

  async #look(): Promise<Look> {
    const source = this.#source;
    const startMs = source.nowMs();
    const isOkapi = this.#isOkapi || source.isOkapi?.(this.#address) === true;
    const triesVitals = isOkapi && startMs >= this.#notBeforeMs.vitals;
    const first = triesVitals ? await this.#askVitals() : null;
    if (first !== null) return first;
    const waitedMs = source.nowMs() - startMs;
    if (waitedMs > FIRST_WAIT_MS) return timeoutAfter(Math.round(waitedMs / 1000) * 1000);
    const srvr = await this.#send('srvr');
    this.usedBytes = this.resources === null && typeof srvr === 'string' ? this.usedBytes : null;
    this.resources = null;
    const reply = typeof srvr === 'string' ? parseSrvr(srvr) : srvr;
    if (reply.kind !== 'serving') return { srvr, vitals: null };
    this.#isOkapi = reply.facts.isOkapi === true;
    const second = this.#isOkapi && this.#isDue('vitals') ? await this.#askVitals() : null;
    if (second !== null) return second;
    await this.#sampleByWords(reply.facts);
    return { srvr, vitals: null };
  }

  async #askVitals(): Promise<Look | null> {
    const source = this.#source;
    const missed = Math.ceil(Math.abs(source.nowMs() - this.#pointsAtMs) / 1000) + 2;
    const path = `/vitals?seconds=${Math.min(TRAFFIC_SECONDS, missed)}`;
    const reply = await source.servers.askHttp(this.#address, path);
    const vitals = reply?.status === 200 ? parseShaped(reply.text, VITALS) : null;
    if (vitals === null) return null;
    this.#notBeforeMs.vitals = 0;
    this.#pointsAtMs = source.nowMs();
    const skewMs = this.#pointsAtMs - vitals.wallMs;
    const shift = Math.abs(skewMs) < MAX_SKEW_MS ? 0 : Math.round(skewMs / 1000);
    for (const [second, rate, latencyMs, connections] of vitals.points) {
      this.traffic.put([second + shift, rate, latencyMs, connections]);
    }
    this.usedBytes = vitals.usedBytes;
    this.resources = vitals.resources;
    // The reply to the word counts the connection that asks.
    const srvr = vitals.srvr.replace(/^(Connections: )(\d+)$/m, (_, name, n) => name + (+n + 1));
    return { srvr, vitals };
  }

  /** Samples the traffic and the disk of a server without vitals. */
  async #sampleByWords({ receivedCount, clientCount }: MemberFacts): Promise<void> {
    const figure = (text: string | NoReply, name: string): number =>
      Number(
        typeof text === 'string' ? new RegExp(`^${name}([\\d.]+)`, 'm').exec(text)?.[1] : text,
      );
    const requestCount = (receivedCount ?? Number.NaN) - this.#wordCount;
    const wallMs = this.#source.nowMs();
    const mntr = this.#isDue('mntr') ? await this.#send('mntr') : '';
    const sumOf = (prefix: string): number =>
      figure(mntr, `zk_${prefix}_readlatency\t`) + figure(mntr, `zk_${prefix}_updatelatency\t`);
    const hasLatencies = Number.isFinite(sumOf('cnt') + sumOf('sum'));
    if (hasLatencies) this.#notBeforeMs.mntr = 0;
    const connections = clientCount ?? Number.NaN;
    if (Number.isFinite(requestCount + connections)) {
      const [latencyCount, latencySumMs] = hasLatencies ? [sumOf('cnt'), sumOf('sum')] : [0, 0];
      const counters = { requestCount, latencyCount, latencySumMs, connections };
      this.traffic.sample(wallMs, counters, MAX_SAMPLE_SECONDS);
    }
    if (!this.#isDue('dirs')) return;
    const dirs = await this.#send('dirs');
    const [data, log] = [figure(dirs, 'datadir_size: '), figure(dirs, 'logdir_size: ')];
    // Equal sizes are those of one directory.
    this.usedBytes = Number.isFinite(data + log) ? (data === log ? data : data + log) : null;
  }

  #send(word: string): Promise<string | NoReply> {
    this.#wordCount += 1;
    return this.#source.servers.askWord(this.#address, word);
  }

  /** Returns whether a question may be asked now, and then defers the next one. */
  #isDue(question: 'vitals' | 'mntr' | 'dirs' | 'session'): boolean {
    const nowMs = this.#source.nowMs();
    if (nowMs < this.#notBeforeMs[question]) return false;
    this.#notBeforeMs[question] = nowMs + AGAIN_MS;
    return true;
  }
}

function isTimeout({ srvr }: Look): boolean {
  return typeof srvr !== 'string' && (srvr.kind === 'timeout' || 'isUnanswered' in srvr);
}

function timeoutAfter(afterMs: number): Look {
  return { srvr: { kind: 'timeout', afterMs }, vitals: null };
}
