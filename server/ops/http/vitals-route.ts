import type { Config } from '../../../config/config-type.ts';
import { allowsWord, type FourLetterWord } from '../../../config/four-letter-words.ts';
import { type HttpReply, type HttpRequest, jsonReply, textReply } from './http-message.ts';
import { type RecentTraffic, TRAFFIC_SECONDS, type TrafficPoint } from './recent-traffic.ts';

/** What the reply to `/vitals` is made of. Reading it changes no statistics. */
export interface VitalsSource {
  /** Returns the reply to a four-letter word that changes nothing, regardless of the whitelist. */
  word(word: FourLetterWord): string;
  wallMs(): number;
  /** Null while the data is loaded. */
  readonly loaded: {
    readonly traffic: RecentTraffic;
    /** Returns the size of snapshots and logs. */
    usedBytes(): number | null;
    resources(): Resources;
  } | null;
}

export type Resources = {
  /** Of the file system that is nearest to its low-water mark; null if it is unknown. */
  readonly freeBytes: number | null;
  /** Whether writes that add data are rejected for this reason. */
  readonly isDiskLow: boolean;
  readonly isMemoryLow: boolean;
};

/** What a console asks each member once a second. Later releases may add fields. */
export type Vitals = {
  readonly wallMs: number;
  /** Replies to these words. `srvr` does not count the connection that asks. */
  readonly srvr: string;
  readonly load: string;
  /** This field and the next two are null unless `memb`, `dirs` and `mntr` are allowed. */
  readonly memb: string | null;
  readonly usedBytes: number | null;
  readonly resources: Resources | null;
  /** Oldest first. */
  readonly points: readonly TrafficPoint[];
};

/** Returns the vitals of this server, with the traffic of the last seconds: `/vitals?seconds=5`. */
export function vitalsReply(
  { query }: Pick<HttpRequest, 'query'>,
  source: VitalsSource,
  config: Pick<Config, 'fourLetterWords' | 'hasWordWhitelist' | 'enforceAuth'>,
): HttpReply {
  const seconds = query.get('seconds') ?? '1';
  if (!/^\d{1,3}$/.test(seconds) || Number(seconds) > TRAFFIC_SECONDS) {
    return textReply(400, `seconds must be a whole number up to ${TRAFFIC_SECONDS}\n`);
  }
  return jsonReply(readVitals(source, Number(seconds), (word) => allowsWord(word, config)));
}

/** Returns the vitals, as far as `allows` permits their four-letter words. */
export function readVitals(
  source: VitalsSource,
  seconds: number,
  allows: (word: string) => boolean,
): Vitals {
  const { loaded } = source;
  const wallMs = source.wallMs();
  const points: TrafficPoint[] = [];
  for (let age = seconds - 1; age >= 0; age--) {
    const point = loaded?.traffic.at(Math.floor(wallMs / 1000) - age) ?? null;
    if (point !== null) points.push(point);
  }
  return {
    wallMs,
    srvr: source.word('srvr'),
    load: source.word('load'),
    memb: allows('memb') ? source.word('memb') : null,
    usedBytes: allows('dirs') ? (loaded?.usedBytes() ?? null) : null,
    resources: allows('mntr') ? (loaded?.resources() ?? null) : null,
    points,
  };
}
