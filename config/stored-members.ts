import { QuorumConfig, QuorumConfigError } from '../election/membership/quorum-config.ts';
import type { ServerLine } from '../election/membership/server-line.ts';
import { INTEGER, objectOf, parseShaped } from '../lib/json-shape.ts';
import { formatEndpoint } from '../protocol/election-handshake.ts';
import { dataDirectories } from '../storage/files/data-directories.ts';
import { hasWrongChecksum, withChecksum } from '../storage/metadata/checksum.ts';
import { METADATA } from '../storage/metadata/metadata-names.ts';

/**
 * The members that a server has last learned, in `<dataDir>/version-2/members`. Apache's server
 * ignores the file. It is JSON, and a configuration is the list of the lines of its text form:
 *
 *   { "format": 1, "committed": [line...] | null, "proposed": [line...] | null,
 *     "firstAddresses": ["host:electionPort"...], "checksum": see `withChecksum` }
 */
export type StoredMembers = {
  /** Null until the server is a member of a configuration with a version. */
  readonly committed: QuorumConfig | null;
  /** A change that may not be committed; null if there is none. */
  readonly proposed: QuorumConfig | null;
  /**
   * Election addresses in the server lines with which the server began. They identify an old
   * zoo.cfg of this ensemble after all members have moved.
   */
  readonly firstAddresses: readonly string[];
};

const FORMAT = 1;

/** Returns the path of the file with the stored members. */
export function membersFileOf(dataDir: string): string {
  return `${dataDirectories({ dataDir, dataLogDir: dataDir }).snapDir}/${METADATA.snapDir.members}`;
}

/** Returns the content of the file. */
export function formatStoredMembers(members: StoredMembers): string {
  const content = {
    format: FORMAT,
    committed: members.committed?.text.split('\n') ?? null,
    proposed: members.proposed?.text.split('\n') ?? null,
    firstAddresses: members.firstAddresses,
  };
  return `${JSON.stringify(withChecksum(content), null, 2)}\n`;
}

/** Parses the content of the file. Returns a string with the reason if it is invalid. */
export function parseStoredMembers(text: string): StoredMembers | string {
  try {
    const fields = JSON.parse(text) ?? {};
    if (hasWrongChecksum(fields)) return 'its checksum is wrong';
    const { format, committed, proposed, firstAddresses } = fields;
    if (isLaterFormat(text)) {
      return `it has format ${format}, which only a later release of Okapi reads`;
    }
    const lists = [committed, proposed].filter((it) => it !== null);
    if (format !== FORMAT || ![...lists, firstAddresses].every(isTextList)) {
      return 'a field is missing or invalid';
    }
    return { committed: configOf(committed), proposed: configOf(proposed), firstAddresses };
  } catch (error) {
    if (error instanceof SyntaxError || error instanceof QuorumConfigError) return error.message;
    throw error;
  }
}

/** Whether a later release has written this content, which may be intact. */
export function isLaterFormat(text: string): boolean {
  const fields = parseShaped(text, objectOf<{ format: number }>({ format: INTEGER }));
  return fields !== null && fields.format > FORMAT && !hasWrongChecksum(fields);
}

/** Returns `host:electionPort` of each address in server lines, except for wildcards. */
export function electionAddressesOf(lines: Iterable<ServerLine> = []): readonly string[] {
  return [...lines]
    .flatMap(({ addresses }) => addresses)
    .filter(({ host }) => host !== '0.0.0.0' && host !== '::')
    .map(({ host, electionPort: port }) => formatEndpoint({ host: host.toLowerCase(), port }));
}

function isTextList(value: unknown): boolean {
  return Array.isArray(value) && value.every((it) => typeof it === 'string');
}

function configOf(lines: readonly string[] | null): QuorumConfig | null {
  return lines === null ? null : QuorumConfig.parse(lines.join('\n'));
}
