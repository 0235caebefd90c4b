import { parseProperties } from '../../../../config/properties.ts';
import {
  parseGroupMembers,
  parseWeight,
  type QuorumConfig,
  type QuorumConfigFacts,
  type QuorumGroups,
} from '../../../../election/membership/quorum-config.ts';
import { type ServerId, toServerId } from '../../../../election/membership/server-id.ts';
import {
  clientAddressesOf,
  parseServerLine,
  type ServerLine,
} from '../../../../election/membership/server-line.ts';
import { ErrorCode } from '../../../../protocol/error-code.ts';

/** Members without a version, or the error code of an invalid request. */
type NewMembers = Omit<QuorumConfigFacts, 'version'> | ErrorCode;

export type NewMembersOptions = {
  /** Whether one server may have several addresses. */
  readonly multiAddressEnabled: boolean;
};

/**
 * Returns the members after an incremental reconfig.
 *
 * The error codes are those of Apache's server: invalid numbers are malformed requests, everything
 * else is a bad argument.
 *
 * @param joining `server.N=line`, separated by commas
 * @param leaving ids, separated by commas
 */
export function changedMembers(
  current: QuorumConfig,
  { joining, leaving }: { readonly joining: string | null; readonly leaving: string | null },
  options: NewMembersOptions,
): NewMembers {
  if (current.hasGroups) return ErrorCode.BADARGUMENTS;
  const servers = new Map<number, ServerLine>(current.servers);
  for (const text of partsOf(leaving, ',')) {
    const id = readId(text);
    if (id === undefined) return ErrorCode.MARSHALLINGERROR;
    servers.delete(id);
  }
  /** Ids of the servers that use each place. */
  const users = new Map<string, Set<number>>();
  const use = (server: ServerLine): void => {
    for (const place of placesOf(server)) {
      users.set(place, (users.get(place) ?? new Set<number>()).add(server.id));
    }
  };
  for (const server of servers.values()) use(server);
  for (const text of partsOf(joining, ',')) {
    const [key, value, ...rest] = partsOf(text, '=');
    if (key === undefined || value === undefined || rest.length > 0) return ErrorCode.BADARGUMENTS;
    const server = readServer(key, value, options);
    if (typeof server === 'number') return server;
    if (clientAddressesOf(server).length === 0) return ErrorCode.BADARGUMENTS;
    const before = servers.get(server.id);
    for (const place of before === undefined ? [] : placesOf(before)) {
      users.get(place)?.delete(server.id);
    }
    if (placesOf(server).some((place) => users.get(place)?.size)) return ErrorCode.BADARGUMENTS;
    use(server);
    servers.set(server.id, server);
  }
  return { servers: [...servers.values()], hierarchy: null };
}

/**
 * Returns the members of a reconfig that lists all of them, as in `zoo.cfg.dynamic`, with commas or
 * line breaks between the lines. For the error codes, see `changedMembers`.
 */
export function replacedMembers(
  text: string,
  options: NewMembersOptions & { readonly standaloneEnabled: boolean },
): NewMembers {
  const servers = new Map<number, ServerLine>();
  const groups = new Map<number, readonly ServerId[]>();
  const weights = new Map<ServerId, number>();
  for (const { key, value } of parseProperties(text.replaceAll(',', '\n')).properties) {
    if (key === 'version') continue;
    const id = readId(key.slice(key.indexOf('.') + 1));
    if (key.startsWith('server.')) {
      const server = readServer(key, value, options);
      if (typeof server === 'number') return server;
      servers.set(server.id, server);
    } else if (key.startsWith('group')) {
      const members = parseGroupMembers(value);
      if (id === undefined || members === undefined) return ErrorCode.MARSHALLINGERROR;
      groups.set(id, members);
    } else if (key.startsWith('weight')) {
      const weight = parseWeight(value);
      if (id === undefined || weight === undefined) return ErrorCode.MARSHALLINGERROR;
      weights.set(toServerId(id), weight);
    } else {
      return ErrorCode.BADARGUMENTS;
    }
  }
  const lines = [...servers.values()];
  const voterCount = lines.filter(({ role }) => role === 'participant').length;
  const isAlone = voterCount === 0 || (voterCount === 1 && options.standaloneEnabled);
  // Apache's parser of configuration files throws another exception in these cases.
  if (isAlone && voterCount < lines.length) return ErrorCode.MARSHALLINGERROR;
  if (voterCount === 0 && !options.standaloneEnabled) return ErrorCode.MARSHALLINGERROR;
  const hierarchy: QuorumGroups | null =
    groups.size + weights.size === 0 ? null : { groups, weights };
  return { servers: lines, hierarchy };
}

/** Splits a list, and removes white space and empty entries. */
function partsOf(text: string | null, separator: string): readonly string[] {
  const parts = (text ?? '').split(separator).map((part) => part.trim());
  return parts.filter((part) => part !== '');
}

function readId(text: string): number | undefined {
  return /^\d{1,15}$/.test(text) ? Number(text) : undefined;
}

/** @param key `server.N`; the part before the dot does not matter */
function readServer(
  key: string,
  value: string,
  { multiAddressEnabled }: NewMembersOptions,
): ServerLine | ErrorCode {
  const id = readId(key.slice(key.lastIndexOf('.') + 1));
  if (id === undefined || hasInvalidPort(value)) return ErrorCode.MARSHALLINGERROR;
  const server = parseServerLine(id, value);
  if (typeof server === 'string') return ErrorCode.BADARGUMENTS;
  if (server.addresses.length > 1 && !multiAddressEnabled) return ErrorCode.BADARGUMENTS;
  return server;
}

/** Whether a number after a colon or semicolon is an integer, but no port. */
function hasInvalidPort(value: string): boolean {
  const numbers =
    value.replace(/\[[^[\]]*\]/g, '').match(/(?<=[:;])[+-]?\d{1,9}(?=[:;|]|$)/g) ?? [];
  return numbers.some((number) => Number(number) < 0 || Number(number) > 65_535);
}

/**
 * Returns the ports of a server as `host:port`, which no other server may use. Wildcard and
 * loopback addresses do not count.
 *
 * deviates: Apache's server compares the addresses to which the names resolve.
 */
function placesOf(line: ServerLine): readonly string[] {
  return [
    ...line.addresses.flatMap(({ host, port, electionPort }) => [
      { host, port },
      { host, port: electionPort },
    ]),
    ...clientAddressesOf(line),
  ]
    .filter(({ host }) => host !== null && !/^(localhost|127\..*|0\.0\.0\.0|::1?)$/i.test(host))
    .map(({ host, port }) => `${host?.toLowerCase()}:${port}`);
}
