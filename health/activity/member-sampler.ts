import { parseShaped, type Shape } from '../../lib/json-shape.ts';
import { parseRefusal } from '../../protocol/word-replies.ts';
import { type Address, addressText } from '../address.ts';
import type { ProbePorts } from '../ensemble-ports.ts';
import { learnEnsemble } from '../learn-ensemble.ts';
import { type EnsembleHints, type LearnedEnsemble, nameOf } from '../learned-ensemble.ts';
import { examineMember, type MemberAnswer } from '../member-answer.ts';
import type { ProbeResult } from '../probe-result.ts';

/** A server that serves clients, at an address that the user has named or that it has proven. */
export type Member = {
  readonly name: string;
  /** Null for a standalone server, and if it does not tell. */
  readonly id: number | null;
  readonly address: Address;
  readonly isOkapi: boolean;
};

/** A server whose clients are missing from a report. `problem` completes a sentence about it. */
export type AbsentMember = {
  readonly name: string;
  readonly id: number | null;
  readonly problem: string;
};

export type Members = {
  readonly serving: readonly Member[];
  readonly absent: readonly AbsentMember[];
};

/** Why a member gives no report, as a remedy. */
export type NoReport = {
  readonly remedy: string;
  /** Whether asking again would not help. */
  readonly isFinal: boolean;
  /** Of the remedies with the same cause, only one is shown. Default: the remedy itself. */
  readonly cause?: string;
};

export type SamplerPorts = {
  readonly servers: ProbePorts;
  /** Sends GET with a proof, and resolves with the body of a reply with the status 200. */
  askReport(member: Member, path: string): Promise<string | NoReport>;
};

/**
 * Asks all members of an ensemble about their clients: by HTTP where they permit that, otherwise by
 * four-letter words. It remembers what they have refused, to say what is missing.
 */
export class MemberSampler {
  readonly #ports: SamplerPorts;
  readonly #servers: ProbePorts;
  readonly #wordCounts = new Map<string, number>();
  /** Why a member gives no reports, by its name. */
  readonly #lacks = new Map<string, NoReport>();
  readonly #refusedWords = new Set<string>();

  constructor(ports: SamplerPorts) {
    const { servers } = ports;
    const sessions = new Map<string, Awaited<ReturnType<ProbePorts['askSession']>>>();
    this.#ports = ports;
    this.#servers = {
      usesTls: servers.usesTls,
      askWord: (address, word) => {
        const name = addressText(address);
        this.#wordCounts.set(name, (this.#wordCounts.get(name) ?? 0) + 1);
        return servers.askWord(address, word);
      },
      // A session writes two transactions, which would appear in the rates.
      askSession: async (address) => {
        const name = addressText(address);
        sessions.set(name, sessions.get(name) ?? (await servers.askSession(address)));
        return sessions.get(name) ?? null;
      },
    };
  }

  /** Finds the members; see {@link membersOf}. */
  async findMembers(hints: EnsembleHints): Promise<Members> {
    return membersOf(await learnEnsemble(hints, this.#servers));
  }

  /** Sends `srvr`. */
  examine({ address }: Member): Promise<MemberAnswer> {
    return examineMember((word) => this.#servers.askWord(address, word));
  }

  /** Returns the number of words sent to a member, which counts them as received packets. */
  wordCountOf({ name }: Member): number {
    return this.#wordCounts.get(name) ?? 0;
  }

  /** Resolves with the reply to a four-letter word; null if it is refused or not answered. */
  async askWord({ address, isOkapi }: Member, word: string): Promise<string | null> {
    const reply = await this.#servers.askWord(address, word);
    if (typeof reply !== 'string') return null;
    const refusal = parseRefusal(reply);
    // With Okapi, the token is the remedy: a new whitelist would replace its default words.
    if (refusal === 'notWhitelisted' && !isOkapi) this.#refusedWords.add(word);
    return refusal === null ? reply : null;
  }

  /** Resolves with a report of Okapi's that needs a proof; null if the member refuses it. */
  async askReport<T>(member: Member, path: string, shape: Shape<T>): Promise<T | null> {
    const { name, isOkapi } = member;
    // Each refusal of credentials is a line in the log of the server.
    if (this.#lacks.get(name)?.isFinal === true) return null;
    const lack = (why: NoReport): null => {
      this.#lacks.set(name, why);
      return null;
    };
    if (!isOkapi) return lack({ remedy: 'run Okapi on the servers', isFinal: true });
    const reply = await this.#ports.askReport(member, path);
    if (typeof reply !== 'string') return lack(reply);
    const report = parseShaped(reply, shape);
    if (report === null) return lack({ remedy: `upgrade Okapi on ${name}`, isFinal: true });
    this.#lacks.delete(name);
    return report;
  }

  /** Returns what is missing, and how to get it; null if all reports were given. */
  hidden(missing: readonly string[]): { readonly what: string; readonly remedy: string } | null {
    const byCause = new Map(
      [...this.#lacks.values()].map((it) => [it.cause ?? it.remedy, it.remedy]),
    );
    const remedies = new Set(byCause.values());
    if (remedies.size === 0 || missing.length === 0) return null;
    const words = [...this.#refusedWords].sort().join(', ');
    if (words !== '') remedies.add(`for a partial report, add ${words} to 4lw.commands.whitelist`);
    return { what: missing.join(', '), remedy: [...remedies].join('; ') };
  }

  /** Returns {@link hidden} as a line. */
  missingLine(missing: readonly string[]): string | null {
    const hidden = this.hidden(missing);
    return hidden && `not shown: ${hidden.what}; ${hidden.remedy}`;
  }
}

/** Returns the members of an ensemble, without witnesses, which have no clients. */
export function membersOf({ members, guests, others, witnesses }: LearnedEnsemble): Members {
  const serving: Member[] = [];
  const absent: AbsentMember[] = [];
  for (const server of [...members, ...guests].filter(({ id }) => !witnesses.has(id))) {
    const { id, probeResult, problem } = server;
    if (probeResult?.answer.kind === 'serves') serving.push(memberOf(probeResult));
    else absent.push({ name: nameOf(server), id, problem: problem ?? 'does not answer' });
  }
  for (const { probeResult, kind, problem } of others) {
    const name = addressText(probeResult.address);
    if (kind === 'duplicate' || absent.some((it) => it.name === name)) continue;
    // Without an ensemble, a named server stands for itself, as a standalone one does.
    const isOwn = kind === 'unproven' || members.length === 0;
    if (isOwn && probeResult.answer.kind === 'serves') serving.push(memberOf(probeResult));
    else absent.push({ name, id: null, problem });
  }
  return { serving, absent };
}

/** Returns the server that has created a session. A local session exists only there. */
export function creatorOf<T extends Pick<Member, 'id'>>(
  session: string,
  servers: readonly T[],
): T | undefined {
  return servers.find(({ id }) => id !== null && BigInt(id % 256) === BigInt(session) >> 56n);
}

/** Returns the line that names a member whose clients are missing. */
export function absentLine({ name, id, problem }: AbsentMember): string {
  const server = id === null || name === `server.${id}` ? name : `server ${id} (${name})`;
  return `${server} is left out: ${problem}`;
}

/** Returns the shortest name of a member, for a cell. */
export function shortNameOf({ id, name }: Pick<Member, 'id' | 'name'>): string {
  return id === null ? name : String(id);
}

function memberOf({ address, id, answer, report }: ProbeResult): Member {
  // A leader without clients does not tell its version, but only Okapi has a report.
  const isOkapi = report !== null || (answer.kind === 'serves' && answer.facts.isOkapi === true);
  return { name: addressText(address), id, address, isOkapi };
}
