import { MEMBERS } from '../protocol/admin-words.ts';
import { type MemberFacts, NO_FACTS } from '../protocol/word-replies.ts';
import { type MemberReport, parseMemberReport } from './member-report.ts';
import { type Ask, askSrvr } from './srvr-answer.ts';

export type MemberAnswer =
  | { readonly kind: 'serves'; readonly facts: MemberFacts }
  /** `why` completes a sentence about the server. */
  | {
      readonly kind: 'unavailable';
      readonly why: string;
      /** Whether the server runs, and will serve when it has a leader and its data. */
      readonly isStarting?: true;
      /** Whether it starts, and loads its data. */
      readonly isLoading?: true;
      /** Whether this machine cannot resolve its name, which says nothing about the server. */
      readonly isUnknownHost?: true;
    };

export const NO_LEADER: MemberAnswer = {
  kind: 'unavailable',
  why: 'runs, but has no leader yet',
  isStarting: true,
};

/** Finds out what a server does, and puts it into words if it does not serve. */
export async function examineMember(ask: Ask): Promise<MemberAnswer> {
  const first = await askSrvr(ask);
  // A server that loses its quorum closes the connections of that moment, this one too.
  const answer = first.kind === 'closed' ? await askSrvr(ask) : first;
  switch (answer.kind) {
    case 'serving':
      return { kind: 'serves', facts: answer.facts };
    // Other servers that speak the protocol can forbid srvr, which does not mean that they fail.
    case 'notWhitelisted':
      return { kind: 'serves', facts: { ...NO_FACTS, permitsSrvr: false } };
    case 'notServing':
      return NO_LEADER;
    case 'loading':
      return {
        ...unavailable(`loads its data: ${answer.what}`),
        isLoading: true,
        isStarting: true,
      };
    case 'closed':
      return unavailable(
        'closes the connection: it is another kind of server, expects TLS, or requires a certificate',
      );
    case 'unrecognized':
      return unavailable('is not a ZooKeeper server');
    case 'refused':
      return unavailable('nothing listens on this port');
    case 'unknownHost': {
      const why = answer.isUnanswered
        ? 'DNS does not answer for its name'
        : 'the host name is unknown';
      return { ...unavailable(why), isUnknownHost: true };
    }
    case 'timeout':
      return unavailable(`no reply within ${answer.afterMs / 1000} s`);
    case 'failed':
      return unavailable(answer.reason);
  }
}

/** Returns whether a server serves, or will when it has a leader and its data. */
export function isRunning(answer: MemberAnswer): boolean {
  return answer.kind === 'serves' || answer.isStarting === true;
}

/** Resolves with null if the server has no report. */
export async function askReport(ask: Ask): Promise<MemberReport | null> {
  const reply = await ask(MEMBERS);
  return typeof reply === 'string' ? parseMemberReport(reply) : null;
}

/**
 * Returns the stall of a member without a leader, or what it waits for, to complete a sentence
 * about it. Its `srvr` has only Apache's fixed text.
 */
export function obstacleIn(report: MemberReport | null): string | null {
  if (report?.stall !== undefined) return `is stalled: ${report.stall}`;
  return report?.waitsFor ? `waits: ${report.waitsFor}` : null;
}

function unavailable(why: string): { readonly kind: 'unavailable'; readonly why: string } {
  return { kind: 'unavailable', why };
}
