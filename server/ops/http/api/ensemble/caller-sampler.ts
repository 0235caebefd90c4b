import {
  type Member,
  MemberSampler,
  type NoReport,
} from '../../../../../health/activity/member-sampler.ts';
import type { Shape } from '../../../../../lib/json-shape.ts';
import { notWhitelisted } from '../../../../../protocol/admin-words.ts';
import type { EnsembleCaller, EnsembleSource } from './ensemble-port.ts';
import { SHARED_MS, SingleFlight } from './single-flight.ts';

/** A list is shared for longer the more it costs: 10,000 sessions for five seconds. */
const MS_PER_SESSION = 0.5;
const BYTES_PER_SESSION = 200;

/** Returns the time for which callers share a list of sessions. */
export function sharedMsOf(sessionCount: number): number {
  return Math.max(SHARED_MS, sessionCount * MS_PER_SESSION);
}

/**
 * A sampler with the rights of a caller. Callers with the same admin credentials share its replies.
 */
export class CallerSampler extends MemberSampler {
  readonly #replies: SingleFlight<unknown>;

  constructor(source: EnsembleSource, caller: EnsembleCaller) {
    const { servers } = source;
    super({
      servers: {
        usesTls: servers.usesTls,
        askWord: async (address, word) =>
          caller.allowsWord(word) ? servers.askWord(address, word) : notWhitelisted(word),
        askSession: async () => null,
      },
      askReport: (member, path) => askReport(caller, member, path),
    });
    this.#replies = new SingleFlight(
      () => source.nowMs(),
      (reply) => sharedMsOf(sizeOf(reply)),
    );
  }

  override askWord(member: Member, word: string): Promise<string | null> {
    const ask = (): Promise<unknown> => super.askWord(member, word);
    return this.#replies.get(`${member.name} ${word}`, ask) as Promise<string | null>;
  }

  override askReport<T>(member: Member, path: string, shape: Shape<T>): Promise<T | null> {
    const ask = (): Promise<unknown> => super.askReport(member, path, shape);
    return this.#replies.get(`${member.name} ${path}`, ask) as Promise<T | null>;
  }
}

/** Returns the number of sessions in a report, or an estimate for the reply to a word. */
function sizeOf(reply: unknown): number {
  if (typeof reply === 'string') return reply.length / BYTES_PER_SESSION;
  const { sessions } = (reply ?? {}) as { readonly sessions?: unknown };
  return Array.isArray(sessions) ? sessions.length : 0;
}

async function askReport(
  { admin, adminRemedy }: EnsembleCaller,
  { name, address }: Member,
  path: string,
): Promise<string | NoReport> {
  if (admin === null) return { remedy: adminRemedy, isFinal: true };
  const reply = await admin.get(path, address);
  if ('problem' in reply) return { remedy: reply.problem, isFinal: false };
  if (reply.status === 200) return reply.text;
  if (reply.status === 401 || reply.status === 403) {
    return { remedy: `${name} refuses this login: log in to its own console`, isFinal: true };
  }
  return {
    remedy: reply.status === 400 ? `upgrade Okapi on ${name}` : `${name} answers ${reply.status}`,
    isFinal: false,
  };
}
