import type { MemberFacts } from '../protocol/word-replies.ts';

/** What a server refuses. Reads, deletes and the sessions that it has continue. */
export type Refused = keyof typeof REFUSED;
export const REFUSED = { writes: 'writes that add data', clients: 'new clients' } as const;

type Row = {
  /** Null if it concerns only some clients. */
  readonly refuses: Refused | null;
  /** Follows `is` or `are`. */
  readonly state: string;
  readonly remedy: string;
  /** The check of `/readyz`, and the topic in the console. */
  readonly topic: string;
  /** How much it matters while other members do the work. A warning changes the exit code. */
  readonly severity: 'warning' | 'note' | null;
};

/**
 * Each lasting cause for which a running server refuses work. Servers send the keys in `srvr` and
 * `memb`, which anybody can ask, so a cause has no figures, paths or addresses. Stalls, a missing
 * leader and the wait after a restore are reported with their details instead.
 */
export const CAUSES = {
  disk: {
    refuses: 'writes',
    state: 'low on disk space',
    remedy: 'free disk space or enlarge the volume',
    topic: 'disk',
    severity: 'warning',
  },
  memory: {
    refuses: 'writes',
    state: 'low on memory',
    remedy: 'delete znodes, or raise the memory limit',
    topic: 'memory',
    severity: 'warning',
  },
  followerDisk: {
    refuses: 'writes',
    state: 'leading a quorum that needs a follower that is low on disk space',
    remedy: 'free disk space on that follower, or start the voters that are down',
    topic: 'disk',
    severity: 'warning',
  },
  followerMemory: {
    refuses: 'writes',
    state: 'leading a quorum that needs a follower that is low on memory',
    remedy: 'delete znodes, give that follower more memory, or start the voters that are down',
    topic: 'memory',
    severity: 'warning',
  },
  readOnly: {
    refuses: 'writes',
    state: 'read-only, without a quorum',
    remedy: 'start the missing members, or repair the network',
    topic: 'quorum',
    severity: null,
  },
  drained: {
    refuses: 'clients',
    state: 'drained',
    remedy: 'run okapi drain --undo when the work is done',
    topic: 'clients',
    severity: 'note',
  },
  leaderServes: {
    refuses: 'clients',
    state: 'leading with leaderServes=no',
    remedy: 'connect to another member',
    topic: 'clients',
    severity: null,
  },
  maxCnxns: {
    refuses: 'clients',
    state: 'at the limit maxCnxns',
    remedy: 'find a client that leaks connections with okapi clients, or raise the limit',
    topic: 'clients',
    severity: 'warning',
  },
  openFiles: {
    refuses: 'clients',
    state: 'at the limit on open files',
    remedy: 'raise it (ulimit -n, LimitNOFILE=), and restart',
    topic: 'clients',
    severity: 'warning',
  },
  // Any client can reach this limit, so it must not fail a health check.
  maxClientCnxns: {
    refuses: null,
    state: 'at the limit maxClientCnxns for an address',
    remedy: 'close connections of that address, or raise the limit',
    topic: 'clients',
    severity: 'note',
  },
} as const satisfies Record<string, Row>;

/** What else helps a leader that is low on disk space or memory. */
export const SUCCESSOR_REMEDY =
  'start the voters that are down, and run okapi drain --undo on those that are drained';

export type RefusalCause = keyof typeof CAUSES;
export const ALL_CAUSES = Object.keys(CAUSES) as readonly RefusalCause[];

/** A server that may serve. `facts` is null if it has not answered. */
export type AskedServer = { readonly name: string; readonly facts: MemberFacts | null };

export type Refusals = {
  /** What none of the servers does for a client. */
  readonly refuses: readonly Refused[];
  /** A sentence for each of those, with causes and remedies. */
  readonly errors: readonly string[];
  /** A sentence for each cause that has not stopped the work of all servers. */
  readonly warnings: readonly string[];
  /** The same for a drain, which is intended, and so does not change the exit code. */
  readonly notes: readonly string[];
};

/** Returns the causes that a server reports, without those that only later releases know. */
export function causesOf(facts: MemberFacts | null): readonly RefusalCause[] {
  // Apache's servers and 0.5.0 show these two in other lines of `srvr`.
  const told = [
    ...(facts?.refusalCauses ?? []),
    facts?.isDraining && 'drained',
    facts?.role === 'read-only' && 'readOnly',
  ];
  return ALL_CAUSES.filter((cause) => told.includes(cause));
}

/** Returns what a server in this role refuses for a cause. Only a leader looks at its disk. */
export function refusedFor(cause: RefusalCause, role: string | null): Refused | null {
  return cause === 'disk' && !leads(role) ? null : CAUSES[cause].refuses;
}

/** Words a cause, as in `zk1, zk2 are low on memory; delete znodes, or raise the memory limit`. */
export function causeText(cause: RefusalCause, names: readonly string[]): string {
  const { state, remedy } = CAUSES[cause];
  return `${names.join(', ')} ${names.length === 1 ? 'is' : 'are'} ${state}; ${remedy}`;
}

/** Returns the causes of a server that are worth showing, in a few words; null if it has none. */
export function causesText(facts: MemberFacts | null): string | null {
  const shown = causesOf(facts).filter((cause) => CAUSES[cause].severity !== null);
  return shown.map((cause) => CAUSES[cause].state).join(', ') || null;
}

/** Judges servers together. They refuse what their leader refuses, and what each of them does. */
export function judgeRefusals(servers: readonly AskedServer[]): Refusals {
  const roleOf = ({ facts }: AskedServer): string | null => facts?.role ?? null;
  const causesFor = (server: AskedServer, work: Refused): readonly RefusalCause[] =>
    causesOf(server.facts).filter((cause) => refusedFor(cause, roleOf(server)) === work);
  const textOf = (cause: RefusalCause): string =>
    causeText(
      cause,
      servers.filter(({ facts }) => causesOf(facts).includes(cause)).map(({ name }) => name),
    );
  const withClients = servers.filter((it) => roleOf(it) !== 'witness');
  const decisive = (work: Refused): readonly RefusalCause[] => {
    const refusing = withClients.filter((it) => causesFor(it, work).length > 0);
    const isOfLeader = work === 'writes' && refusing.some((it) => leads(roleOf(it)));
    if (!isOfLeader && refusing.length < withClients.length) return [];
    return [...new Set(refusing.flatMap((it) => causesFor(it, work)))];
  };
  const refuses = (['writes', 'clients'] as const).filter((work) => decisive(work).length > 0);
  const subject = servers.length === 1 ? 'The server' : 'The ensemble';
  const others = new Set(servers.flatMap(({ facts }) => causesOf(facts)));
  for (const cause of refuses.flatMap(decisive)) others.delete(cause);
  const errors = refuses.map(
    (work) => `${subject} refuses ${REFUSED[work]}: ${decisive(work).map(textOf).join('. ')}.`,
  );
  const ofLeader = causesOf(servers.find((it) => roleOf(it) === 'leader')?.facts ?? null);
  if (ofLeader.includes('disk') || ofLeader.includes('memory')) {
    errors.push(`To let a voter with room take over, ${SUCCESSOR_REMEDY}.`);
  }
  return {
    refuses,
    errors,
    notes: others.has('drained') ? [`Note: ${textOf('drained')}.`] : [],
    warnings: [...others]
      .filter((cause) => CAUSES[cause].severity === 'warning')
      .map((cause) => `Warning: ${textOf(cause)}.`),
  };
}

function leads(role: string | null): boolean {
  return role === 'leader' || role === 'standalone';
}
