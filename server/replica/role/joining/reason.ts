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
};

export function reason(kind: ReasonKind, servers: readonly ServerId[], text: string): Reason {
  return { kind, servers, text };
}

/** The ordinary states between two leaders of static members, which need no operator. */
const NO_LEADER = 'no leader yet: this server looks for one, or receives its data';
export const ELECTING: Reason = reason('election', [], NO_LEADER);
export const SYNCHRONIZING: Reason = reason('synchronizing', [], NO_LEADER);

export const NEW_VOLUMES_REMEDY =
  'stop the servers whose data is not wanted, and start them without their version-2, or on new volumes';
export const MOVE_DATA_REMEDY =
  'check dataDir on both, or move the version-2 directory of the server whose data is not wanted away and restart it to receive the data of the ensemble; after okapi restore, all members need the same state of the same backup';
export const LOST_WRITES =
  'its history lacks writes that this server has acknowledged, because it was formed or has continued without them; decide which data to keep, stop all servers with the other data, move their version-2 directories away, and start them again';

/** Why the history of this server and that of another one must not replace each other. */
export type ConflictKind = 'foreign-data' | 'diverged' | 'fenced';

const CONFLICTS: Readonly<Record<ConflictKind, string>> = {
  'foreign-data': `cannot form an ensemble with a server, because its data is from another one: ${MOVE_DATA_REMEDY}`,
  diverged: `cannot form an ensemble with a server: ${LOST_WRITES}`,
  fenced:
    'cannot join the ensemble: okapi restore or okapi recover has formed another ensemble, and the data of this server is from the previous one; stop this server, move its version-2 directory away, and start it again; after okapi recover, add it with okapi member add',
};

/** Returns the message of a conflict, as the log shows it. */
export function conflictMessage(kind: ConflictKind): string {
  return CONFLICTS[kind];
}

export function conflictWith(kind: ReasonKind, server: ServerId | null, message: string): Reason {
  if (server === null) return reason(kind, [], message);
  return reason(kind, [server], `${message} (the other server is ${server})`);
}

/** Returns `server 1` or `servers 1, 2`. */
export function namesOf(ids: readonly ServerId[]): string {
  return `${ids.length === 1 ? 'server' : 'servers'} ${[...ids].sort((a, b) => a - b).join(', ')}`;
}
