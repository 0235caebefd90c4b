import type { Int64 } from 'jute-ts';
import { equalInt64, int64FromHex, int64ToHex } from '../../protocol/int64.ts';
import { HierarchicalVerifier, MajorityVerifier, type QuorumVerifier } from './quorum-verifier.ts';
import { type ServerId, toServerId } from './server-id.ts';
import { formatServerLine, parseServerLine, type ServerLine } from './server-line.ts';

/** Groups of servers, and their weights. A voter without a weight has weight 1. */
export type QuorumGroups = {
  readonly groups: ReadonlyMap<number, readonly ServerId[]>;
  readonly weights: ReadonlyMap<ServerId, number>;
};

export type QuorumConfigFacts = {
  /** Zxid of the reconfig that created this configuration; 0 if only zoo.cfg has defined it. */
  readonly version: Int64;
  readonly servers: readonly ServerLine[];
  /** Null if a majority of the voters is a quorum. */
  readonly hierarchy: QuorumGroups | null;
};

/** Error in the text of a quorum configuration. The message names the line or the server. */
export class QuorumConfigError extends Error {
  override readonly name: string = 'QuorumConfigError';
  readonly code: 'MALFORMED' | 'NO_VOTERS' | 'GROUPS';

  constructor(code: QuorumConfigError['code'], message: string) {
    super(message);
    this.code = code;
  }
}

/**
 * Members of an ensemble and its quorum rule. This is Apache's QuorumVerifier, with its text form,
 * which is used in notifications, NEWLEADER and `zoo.cfg.dynamic`.
 *
 *   text = (server.N=... LF)*, (group.N=sid:sid... LF)*, (weight.sid=w LF)*, version=hex
 */
export class QuorumConfig {
  readonly version: Int64;
  /** Server lines by sid. */
  readonly servers: ReadonlyMap<ServerId, ServerLine>;
  readonly verifier: QuorumVerifier;
  /** Text form. Servers, groups and weights are in ascending order of their numbers. */
  readonly text: string;
  readonly #hierarchy: QuorumGroups | null;

  /** @throws QuorumConfigError if there is no voter, or if groups and servers do not match */
  constructor({ version, servers, hierarchy }: QuorumConfigFacts) {
    const sorted = [...servers].sort((a, b) => a.id - b.id);
    this.version = version;
    this.servers = new Map(sorted.map((line) => [toServerId(line.id), line]));
    this.#hierarchy = hierarchy === null ? null : completeWeights(hierarchy, this.servers);
    const voters = sorted.filter(({ role }) => role === 'participant').map(({ id }) => id);
    if (voters.length === 0) throw new QuorumConfigError('NO_VOTERS', 'no server is a participant');
    this.verifier = makeVerifier(voters.map(toServerId), this.#hierarchy);
    this.text = this.#format(sorted);
  }

  /**
   * Parses the text form. Skips blank lines and comments.
   * @throws QuorumConfigError
   */
  static parse(text: string): QuorumConfig {
    let version: Int64 = { hi: 0, lo: 0 };
    const servers: ServerLine[] = [];
    const groups = new Map<number, readonly ServerId[]>();
    const weights = new Map<ServerId, number>();
    for (const raw of text.split(/\r\n|\r|\n/)) {
      const line = raw.trim();
      if (line === '' || line.startsWith('#')) continue;
      const equals = line.indexOf('=');
      if (equals < 0) malformed(line);
      const [key, value] = [line.slice(0, equals).trim(), line.slice(equals + 1).trim()];
      const [, family, digits] = /^(server|group|weight)\.(\d{1,15})$/.exec(key) ?? [];
      const number = Number(digits);
      if (key === 'version') version = int64FromHex(value) ?? malformed(line);
      else if (family === 'server') servers.push(readServer(number, value));
      else if (family === 'group') groups.set(number, parseGroupMembers(value) ?? malformed(line));
      else if (family === 'weight')
        weights.set(toServerId(number), parseWeight(value) ?? malformed(line));
      else malformed(line);
    }
    const hierarchy = groups.size + weights.size === 0 ? null : { groups, weights };
    return new QuorumConfig({ version, servers, hierarchy });
  }

  get voters(): ReadonlySet<ServerId> {
    return this.verifier.voters;
  }

  /** Whether groups of servers decide, and not a majority of the voters. */
  get hasGroups(): boolean {
    return this.#hierarchy !== null;
  }

  /** Returns whether both have the same content. Equal versions imply equal content. */
  equals(other: QuorumConfig): boolean {
    if (equalInt64(this.version, other.version)) return true;
    return this.#textWithoutVersion === other.#textWithoutVersion;
  }

  /**
   * Whether both have the same servers in the same roles, and the same quorums; addresses may
   * differ.
   */
  hasSameMembers(other: QuorumConfig): boolean {
    return this.members === other.members;
  }

  /** This configuration under another version. */
  withVersion(version: Int64): QuorumConfig {
    return new QuorumConfig({
      version,
      servers: [...this.servers.values()],
      hierarchy: this.#hierarchy,
    });
  }

  /** The servers with their roles, groups and weights, as text. */
  get members(): string {
    const roles = [...this.servers].map(([id, { role }]) => `${id}=${role}`);
    return [...roles, ...this.#hierarchyLines].join('\n');
  }

  get #textWithoutVersion(): string {
    return this.text.slice(0, this.text.lastIndexOf('version='));
  }

  #format(sorted: readonly ServerLine[]): string {
    const lines = sorted.map((line) => `server.${line.id}=${formatServerLine(line)}`);
    lines.push(...this.#hierarchyLines, `version=${int64ToHex(this.version)}`);
    return lines.join('\n');
  }

  get #hierarchyLines(): readonly string[] {
    if (this.#hierarchy === null) return [];
    const { groups, weights } = this.#hierarchy;
    return [
      ...byNumber(groups).map(([id, members]) => `group.${id}=${members.join(':')}`),
      ...byNumber(weights).map(([id, weight]) => `weight.${id}=${weight}`),
    ];
  }
}

function makeVerifier(voters: readonly ServerId[], hierarchy: QuorumGroups | null): QuorumVerifier {
  if (hierarchy === null) return new MajorityVerifier(voters);
  const { groups, weights } = hierarchy;
  const withWeights = [...groups.values()].map(
    (members) => new Map(members.map((id) => [id, weights.get(id) ?? 0])),
  );
  return new HierarchicalVerifier(withWeights, voters);
}

/** Checks that each voter is in exactly one group. A voter without a weight gets weight 1. */
function completeWeights(
  { groups, weights }: QuorumGroups,
  servers: ReadonlyMap<ServerId, ServerLine>,
): QuorumGroups {
  const groupOf = new Map<ServerId, number>();
  for (const [group, members] of groups) {
    for (const id of members) {
      const other = groupOf.get(id);
      if (other !== undefined) {
        const message = `server ${id} is in group.${other} and in group.${group}; leave it in one`;
        throw new QuorumConfigError('GROUPS', message);
      }
      groupOf.set(id, group);
    }
  }
  const complete = new Map(weights);
  for (const [id, { role }] of servers) {
    if (role !== 'participant') continue;
    if (!groupOf.has(id)) {
      throw new QuorumConfigError('GROUPS', `server ${id} is in no group; name it in a group line`);
    }
    if (!complete.has(id)) complete.set(id, 1);
  }
  return { groups, weights: complete };
}

function readServer(id: number, value: string): ServerLine {
  const line = parseServerLine(id, value);
  if (typeof line === 'string') {
    throw new QuorumConfigError('MALFORMED', `server.${id}=${value} ${line}`);
  }
  return line;
}

/** Parses the value of `group.N=`: sids separated by colons. Returns undefined if it is invalid. */
export function parseGroupMembers(value: string): readonly ServerId[] | undefined {
  const parts = value.split(':').map((part) => part.trim());
  if (!parts.every((part) => /^\d{1,15}$/.test(part))) return undefined;
  return parts.map((part) => toServerId(Number(part)));
}

/** Parses the value of `weight.N=`. Returns undefined if it is not an integer of 0 or more. */
export function parseWeight(value: string): number | undefined {
  return /^\d{1,9}$/.test(value) ? Number(value) : undefined;
}

function byNumber<K extends number, V>(map: ReadonlyMap<K, V>): readonly [K, V][] {
  return [...map].sort(([a], [b]) => a - b);
}

function malformed(line: string): never {
  const message = `${JSON.stringify(line.slice(0, 200))} is not a line of a quorum configuration`;
  throw new QuorumConfigError('MALFORMED', message);
}
