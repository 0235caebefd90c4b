import type { ServerId } from '../../../../election/membership/server-id.ts';

/** Why a member does not serve. docs/troubleshooting.md has an entry for each kind. */
export const REASON_KINDS = [
  'election',
  'synchronizing',
  'dns',
  'no-reply',
  'one-way-network',
  'size-unknown',
  'not-declared',
  'bootstrap',
  'voter-starting',
  'data-elsewhere',
  'empty-ensemble',
  'foreign-data',
  'diverged',
  'fenced',
  'superseded',
  'server-lines',
  'damaged',
  'no-intact-copy',
  'repairing',
] as const;

export type ReasonKind = (typeof REASON_KINDS)[number];

export type Reason = {
  readonly kind: ReasonKind;
  /** The other servers that it concerns. */
  readonly servers: readonly ServerId[];
  /** What this server waits for, and the remedy. */
  readonly text: string;
  /** Set in the ordinary states between two leaders, which need no operator. */
  readonly isOrdinary?: boolean;
  /** Set if `text` begins with the message of this conflict. */
  readonly conflict?: Conflict;
};

export function reason(kind: ReasonKind, servers: readonly ServerId[], text: string): Reason {
  return { kind, servers, text };
}

const NO_LEADER = 'no leader yet: this server looks for one, or receives its data';
export const ELECTING: Reason = { ...reason('election', [], NO_LEADER), isOrdinary: true };
export const SYNCHRONIZING: Reason = { ...ELECTING, kind: 'synchronizing' };

export const NEW_VOLUMES_REMEDY =
  'stop the servers whose data is not wanted, and start them without their version-2, or on new volumes';
const MOVE_DATA_REMEDY =
  'check dataDir on both, or move the version-2 directory of the server whose data is not wanted away and restart it to receive the data of the ensemble; after okapi restore, all members need the same state of the same backup';
const LOST_WRITES =
  'its history lacks writes that this server has acknowledged, because it was formed or has continued without them; decide which data to keep, stop all servers with the other data, move their version-2 directories away, and start them again';

const FENCED =
  'cannot join the ensemble: okapi restore or okapi recover has formed another ensemble, and the data of this server is from the previous one; stop this server, move its version-2 directory away, and start it again; after okapi recover, add it with okapi member add';
const EMPTY_ENSEMBLE =
  'cannot join the ensemble: it has no data, and would replace that of this server; start all servers, with Okapi, to give them the data of this one, or move its version-2 directory away and restart it to begin without data';
const UNSAFE_LINES =
  'the server lines of a server are so different that each list could elect a leader of its own: until they are equal, a server that was started with new lines elects one only with a quorum of both lists; make the lines equal, and add or remove one voter at a time';
const FOREIGN_VOTER = 'cannot form an ensemble with a server, because its data is from another one';
const FOREIGN_LEADER = 'cannot join the ensemble: the data of this server is from another one';
const CONTINUED = 'cannot lead: a voter has continued while this server was standalone';

/** The kind and the message of each cause for which two servers must not form an ensemble. */
const CONFLICTS = {
  'another ensemble': ['foreign-data', `${FOREIGN_VOTER}: ${MOVE_DATA_REMEDY}`],
  'lost writes': ['diverged', `cannot form an ensemble with a server: ${LOST_WRITES}`],
  recovery: ['fenced', FENCED],
  'server lines': ['server-lines', UNSAFE_LINES],
  'foreign leader': ['foreign-data', `${FOREIGN_LEADER}: ${MOVE_DATA_REMEDY}`],
  'earlier leader': [
    'foreign-data',
    `${FOREIGN_LEADER}, which has had later epochs: ${MOVE_DATA_REMEDY}`,
  ],
  'diverged leader': ['diverged', `cannot join the ensemble: ${LOST_WRITES}`],
  'empty leader': ['empty-ensemble', EMPTY_ENSEMBLE],
  'continued voter': ['diverged', `${CONTINUED}: ${MOVE_DATA_REMEDY}`],
} as const;

export type Conflict = keyof typeof CONFLICTS;

/** Returns the reason for a conflict. Its text names the other server, unless that is null. */
export function conflictWith(conflict: Conflict, server: ServerId | null): Reason {
  const [kind, text] = CONFLICTS[conflict];
  if (server === null) return { kind, conflict, servers: [], text };
  return { kind, conflict, servers: [server], text: `${text} (the other server is ${server})` };
}

/** Returns `server 1` or `servers 1, 2`. */
export function namesOf(ids: readonly ServerId[]): string {
  return `${ids.length === 1 ? 'server' : 'servers'} ${[...ids].sort((a, b) => a - b).join(', ')}`;
}
