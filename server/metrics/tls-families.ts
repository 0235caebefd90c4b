import { type Deadlines, deadlinesOf, MS_PER_DAY } from '../../lib/tls/deadlines.ts';
import { earliestNextUpdate } from '../../lib/tls/next-updates.ts';
import type { TlsContext } from '../../lib/tls/tls-settings.ts';
import { type Labels, labelledGauge, type MetricFamily } from './metric-family.ts';

/** The ports that have a context of their own. */
export type TlsUse = 'client' | 'quorum' | 'admin';

type InUse = Deadlines & { readonly nextUpdates: SharedArrayBuffer | undefined };

/** Metrics of the time that is left for the certificates and revocation lists in use. */
export class TlsFamilies {
  readonly #uses = new Map<TlsUse, InUse>();
  readonly #onSet: TlsFamilies['set'] | undefined;

  /** @param onSet is told of each context, too */
  constructor(onSet?: TlsFamilies['set']) {
    this.#onSet = onSet;
  }

  /** Notes the context with which new connections are secured. */
  set(use: TlsUse, context: TlsContext): void {
    this.#uses.set(use, { ...deadlinesOf(context), nextUpdates: context.revocation?.nextUpdates });
    this.#onSet?.(use, context);
  }

  /** @param nowMs time in ms since 1970 */
  read(nowMs: number): readonly MetricFamily[] {
    const daysTo = (endMs: number): number => (endMs - nowMs) / MS_PER_DAY;
    const shown: [Labels, number][] = [];
    const lists: [Labels, number][] = [];
    for (const [use, { certificates, authorities, list, nextUpdates }] of this.#uses) {
      const ends = new Map<string, number>();
      for (const { subject, endMs } of [...certificates, ...authorities.filter((it) => it.isOwn)]) {
        ends.set(subject, Math.min(endMs, ends.get(subject) ?? endMs));
      }
      for (const [subject, endMs] of ends) shown.push([{ use, subject }, daysTo(endMs)]);
      if (list !== null) lists.push([{ use, source: 'file' }, daysTo(list.endMs)]);
      const downloadedMs = nextUpdates === undefined ? null : earliestNextUpdate(nextUpdates);
      if (downloadedMs !== null) lists.push([{ use, source: 'download' }, daysTo(downloadedMs)]);
    }
    const families = [
      [
        'certificate',
        'Time until a certificate that the server shows, or its authority, expires.',
        shown,
      ],
      ['revocation_list', 'Time until the earliest next update of a revocation list.', lists],
    ] as const;
    return families.flatMap(([what, help, values]) =>
      values.length === 0 ? [] : labelledGauge(`okapi_${what}_remaining_days`, help, values),
    );
  }
}
