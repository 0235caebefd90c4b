import { type Deadlines, deadlinesOf, MS_PER_DAY } from '../../../security/tls/deadlines.ts';
import { earliestNextUpdate } from '../../../security/tls/next-updates.ts';
import type { TlsContext, TlsUse } from '../../../security/tls/tls-settings.ts';
import type { Gauges } from '../../metrics/server-metrics.ts';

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

  /** @param wallMs returns the time in ms since 1970 */
  gauges(wallMs: () => number): Gauges {
    const daysTo = (endMs: number): number => (endMs - wallMs()) / MS_PER_DAY;
    const orNull = <T>(values: T[]): T[] | null => (values.length === 0 ? null : values);
    return {
      okapi_certificate_remaining_days: () =>
        orNull(
          [...this.#uses].flatMap(([use, { certificates, authorities }]) => {
            const ends = new Map<string, number>();
            for (const { subject, endMs } of [
              ...certificates,
              ...authorities.filter((it) => it.isOwn),
            ]) {
              ends.set(subject, Math.min(endMs, ends.get(subject) ?? endMs));
            }
            return [...ends].map(([subject, endMs]) => [{ use, subject }, daysTo(endMs)] as const);
          }),
        ),
      okapi_revocation_list_remaining_days: () =>
        orNull(
          [...this.#uses].flatMap(([use, { list, nextUpdates }]) => {
            const ends = {
              file: list?.endMs,
              download: nextUpdates && earliestNextUpdate(nextUpdates),
            };
            return Object.entries(ends).flatMap(([source, endMs]) =>
              typeof endMs === 'number' ? [[{ use, source }, daysTo(endMs)] as const] : [],
            );
          }),
        ),
    };
  }
}
