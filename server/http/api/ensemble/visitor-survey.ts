import type { Shape } from '../../../../lib/json-shape.ts';
import { notWhitelisted } from '../../../../protocol/admin-words.ts';
import {
  type Member,
  MemberSurvey,
  type NoReport,
} from '../../../../survey/activity/member-survey.ts';
import type { EnsembleSource, EnsembleVisitor } from './ensemble-port.ts';
import { SHARED_MS, SharedAnswers } from './shared-answers.ts';

/** A list is shared for longer the more it costs: 10,000 sessions for five seconds. */
const MS_PER_SESSION = 0.5;
const BYTES_PER_SESSION = 200;

/** Returns the time for which visitors share a list of sessions. */
export function sharedMsOf(sessionCount: number): number {
  return Math.max(SHARED_MS, sessionCount * MS_PER_SESSION);
}

/** A survey with the rights of a visitor. Visitors with the same proof share its replies. */
export class VisitorSurvey extends MemberSurvey {
  readonly #replies: SharedAnswers<unknown>;

  constructor(source: EnsembleSource, visitor: EnsembleVisitor) {
    const { servers } = source;
    super({
      servers: {
        usesTls: servers.usesTls,
        askWord: async (address, word) =>
          visitor.allowsWord(word) ? servers.askWord(address, word) : notWhitelisted(word),
        askHttp: async () => null,
        askSession: async () => null,
      },
      askReport: (member, path) => askReport(visitor, member, path),
    });
    this.#replies = new SharedAnswers(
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
  { proof, proofRemedy }: EnsembleVisitor,
  { name, address }: Member,
  path: string,
): Promise<string | NoReport> {
  if (proof === null) return { remedy: proofRemedy, isFinal: true };
  const reply = await proof.send('GET', path, address);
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
