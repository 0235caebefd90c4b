import { type Address, addressText } from '../../../../../health/address.ts';
import { learnEnsemble } from '../../../../../health/learn-ensemble.ts';
import type { LearnedEnsemble } from '../../../../../health/learned-ensemble.ts';
import { rowsOf, type StatusRow } from '../../../../../health/status-rows.ts';
import { TRAFFIC_SECONDS } from '../../recent-traffic.ts';
import type { ApiSeries } from '../ensemble-types.ts';
import type { EnsembleSource } from './ensemble-port.ts';
import { MemberProbe } from './member-probe.ts';
import { SingleFlight } from './single-flight.ts';

/** One round of questions to all members. Nothing in it was fetched with credentials. */
export type Round = {
  readonly wallMs: number;
  readonly ensemble: LearnedEnsemble;
  /** `probe` is null for a member without an address. */
  readonly rows: readonly (StatusRow & { readonly probe: MemberProbe | null })[];
};

/** Members sample at different moments of a second, so later seconds would have false gaps. */
const SERIES_DELAY_SECONDS = 2;

/** Asks the members for all callers of a console, about once a second at most. */
export class EnsembleWatch {
  readonly #source: EnsembleSource;
  readonly #rounds: SingleFlight<Round>;
  /** The probes of the last round, by address. */
  #probes = new Map<string, MemberProbe>();

  constructor(source: EnsembleSource) {
    this.#source = source;
    this.#rounds = new SingleFlight(() => source.nowMs());
  }

  round(): Promise<Round> {
    return this.#rounds.get('', () => this.#ask());
  }

  /** Makes the next round a new one, before or after an action. */
  forget(): void {
    this.#rounds.clear();
    for (const probe of this.#probes.values()) probe.forget();
  }

  async #ask(): Promise<Round> {
    const source = this.#source;
    const probes = new Map<string, MemberProbe>();
    const probeOf = (address: Address): MemberProbe => {
      const name = addressText(address);
      const probe = probes.get(name) ?? this.#probes.get(name) ?? new MemberProbe(address, source);
      probes.set(name, probe);
      return probe;
    };
    const ensemble = await learnEnsemble(source.hints(), {
      usesTls: source.servers.usesTls,
      askWord: (address, word) => probeOf(address).askWord(word),
      askSession: (address) => probeOf(address).askSession(),
    });
    this.#probes = probes;
    const rows = rowsOf(ensemble, []).map((it) => ({ ...it, probe: probes.get(it.name) ?? null }));
    return { wallMs: source.nowMs(), ensemble, rows };
  }
}

/** Returns the traffic of the members in the seconds after `sinceMs`. */
export function seriesOf({ wallMs, rows }: Round, sinceMs: number): ApiSeries {
  const now = Math.floor(wallMs / 1000);
  const first = Math.max(now - TRAFFIC_SECONDS, Math.floor(sinceMs / 1000)) + 1;
  const length = Math.max(0, now - SERIES_DELAY_SECONDS - first + 1);
  const seconds = Array.from({ length }, (_, at) => first + at);
  return {
    wallMs: seconds.map((second) => second * 1000),
    members: rows.map(({ name, id, probe }) => {
      const points = seconds.map((second) => probe?.traffic.at(second));
      return {
        name,
        id,
        requestsPerSecond: points.map((it) => it?.[1] ?? null),
        latencyMs: points.map((it) => it?.[2] ?? null),
        connections: points.map((it) => it?.[3] ?? null),
      };
    }),
  };
}
