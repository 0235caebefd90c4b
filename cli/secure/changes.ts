import { isAbsolute } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { namesIn } from '../../config/keys/value-types.ts';
import { withSlashes } from '../../lib/file-path.ts';
import type { Arguments } from '../command/command.ts';
import { InvocationError } from '../command/exit.ts';
import {
  ADMIN,
  type Authority,
  type Client,
  clientFolder,
  isMemberFolder,
  type Member,
  memberFolder,
  type SecureSettings,
} from './authority.ts';
import { checkPorts, parseMember, toHost } from './member-operand.ts';
import type {
  secureAddClientText,
  secureAddMemberText,
  secureRenewText,
  secureRevokeText,
  secureText,
} from './secure-text.ts';

/** The part of an {@link Authority} that a command line decides. */
export type Roster = Pick<Authority, 'settings' | 'members' | 'clients' | 'issued'>;

/** What a command asks for. */
export type Change = {
  readonly roster: Roster;
  /** Folders whose certificates are replaced although they are valid. */
  readonly renewed?: readonly string[];
  readonly needsNewToken?: boolean;
  /** The member or client that the command is about, for the next steps. */
  readonly member?: Member;
  readonly client?: Client;
};

/** Apple's systems accept no longer validity. */
const DEFAULT_DAYS = 825;
/** The issuers are valid for 20 years. */
const MAX_DAYS = 7300;

export const EMPTY_ROSTER: Roster = {
  settings: { path: null, dataDir: null, plainPort: null, names: [], days: DEFAULT_DAYS },
  members: [],
  clients: [{ name: ADMIN, path: null }],
  issued: [],
};

/** Words that are probably meant as a command, with that command. */
const COMMAND_WORDS: ReadonlyMap<string, string> = new Map([
  ['add', 'add-member or okapi secure add-client'],
  ['member', 'add-member'],
  ['client', 'add-client'],
  ['remove', 'revoke'],
  ['add-members', 'add-member'],
  ['add-server', 'add-member'],
  ['add-clients', 'add-client'],
  ['add-user', 'add-client'],
  ['remove-member', 'revoke'],
  ['remove-client', 'revoke'],
  ['rotate', 'renew'],
  ['help', '--help'],
]);

/** `okapi secure HOST…`. Options that are absent retain their values. @throws InvocationError */
export function setUp(roster: Roster, args: Arguments<typeof secureText>): Change {
  const meant = COMMAND_WORDS.get(args.host[0]!);
  if (meant !== undefined) {
    throw new InvocationError(`${args.host[0]} is not a command; write okapi secure ${meant}`);
  }
  const given: Member[] = [];
  for (const operand of namesIn(args.host.join())) {
    given.push(parseMember(operand, given, Math.max(0, ...given.map(({ id }) => id)) + 1));
  }
  if (!given.some(({ role }) => role === 'participant')) {
    throw new InvocationError('an ensemble needs a voter; name a host that is not an observer');
  }
  const isKnown = (member: Member): boolean =>
    roster.members.some((it) => isDeepStrictEqual(it, member));
  if (roster.members.length > 0 && !given.every(isKnown)) {
    const present = roster.members.map(({ id, host }) => `server.${id}=${host}`).join(', ');
    throw new InvocationError(
      `the directory belongs to other hosts or ports (${present}); use okapi secure add-member, or another --dir`,
    );
  }
  const members = roster.members.length > 0 ? roster.members : given;
  const settings = settingsOf(args, roster.settings);
  checkPorts(members, settings.plainPort);
  let { clients } = roster;
  for (const name of namesIn(args.client ?? '')) clients = withClient(clients, name, null);
  return { roster: { ...roster, settings, members, clients } };
}

/** `okapi secure add-member HOST`; a present member stays as it is. @throws InvocationError */
export function addMember(roster: Roster, args: Arguments<typeof secureAddMemberText>): Change {
  const operand = args.host;
  const present = roster.members.findLast((it) => {
    const alone = parseMember(operand, [], it.id);
    return isDeepStrictEqual({ ...alone, slot: it.slot }, it);
  });
  if (present !== undefined) return { roster, member: present };
  // The id of a revoked member is not used again unless the operand has it.
  const folders = [...roster.issued.map((it) => it.folder), ...roster.members.map(memberFolder)];
  const ids = folders.filter(isMemberFolder).map((folder) => Number(/\d+/.exec(folder)));
  const member = parseMember(operand, roster.members, Math.max(0, ...ids) + 1);
  const members = [...roster.members, member];
  checkPorts(members, roster.settings.plainPort);
  return { roster: { ...roster, members }, member };
}

/** `okapi secure add-client NAME`. @throws InvocationError */
export function addClient(roster: Roster, args: Arguments<typeof secureAddClientText>): Change {
  const name = args.name;
  const clients = withClient(roster.clients, name, absolutePath(args.path, 'path'));
  return { roster: { ...roster, clients }, client: clients.find((it) => it.name === name)! };
}

/** `okapi secure renew [NAME…]`. @throws InvocationError */
export function renew(roster: Roster, args: Arguments<typeof secureRenewText>): Change {
  const all = foldersOf(roster);
  const renewed = args.name.length === 0 ? all : args.name.map((it) => findFolder(it, all));
  const settings = { ...roster.settings, days: daysOf(args) ?? roster.settings.days };
  return { roster: { ...roster, settings }, renewed };
}

/**
 * `okapi secure revoke NAME…`: all certificates that the member or client has ever got.
 *
 * @throws InvocationError
 */
export function revoke(
  roster: Roster,
  args: Arguments<typeof secureRevokeText>,
  nowMs: number,
): Change {
  const known = [...new Set([...foldersOf(roster), ...roster.issued.map((it) => it.folder)])];
  const folders = args.name.map((word) => findFolder(word, known));
  const stays = (folder: string): boolean =>
    !folders.includes(folder) || folder === ADMIN || args.replace;
  const members = roster.members.filter((it) => stays(memberFolder(it)));
  if (members.length === 0) {
    throw new InvocationError('no member would remain; add --replace to give it a new certificate');
  }
  const ended = roster.issued.filter((it) => folders.includes(it.folder) && it.revokedMs === null);
  return {
    roster: {
      ...roster,
      members,
      clients: roster.clients.filter((it) => stays(clientFolder(it))),
      issued: roster.issued.map((it) => (ended.includes(it) ? { ...it, revokedMs: nowMs } : it)),
    },
    // These folders have the token.
    needsNewToken: ended.some(({ folder }) => folder === ADMIN || isMemberFolder(folder)),
  };
}

function foldersOf({ members, clients }: Roster): readonly string[] {
  return [...members.map(memberFolder), ...clients.map(clientFolder)];
}

function findFolder(word: string, folders: readonly string[]): string {
  const found = [word, `client-${word}`].find((it) => folders.includes(it));
  if (found !== undefined) return found;
  throw new InvocationError(`${word} has no certificate; write one of ${folders.join(', ')}`);
}

/** Adds a client, or changes its path unless that is null. */
function withClient(
  clients: readonly Client[],
  name: string,
  path: string | null,
): readonly Client[] {
  // Such a name needs no escapes in a subject or an ACL, and is no folder's name.
  if (!/^[a-z\d][\w.@-]{0,63}$/i.test(name) || /^(server|client)-/i.test(name)) {
    throw new InvocationError(
      `cannot name a client ${JSON.stringify(name)}; use up to 64 letters, digits and ._@-, without server- or client- at the start`,
    );
  }
  const same = clients.find((it) => it.name.toLowerCase() === name.toLowerCase());
  if (same === undefined) return [...clients, { name, path }];
  if (same.name !== name) {
    throw new InvocationError(`${name} differs only in case from ${same.name}; use another name`);
  }
  return clients.map((it) => (it === same ? { name, path: path ?? it.path } : it));
}

function settingsOf(args: Arguments<typeof secureText>, before: SecureSettings): SecureSettings {
  const plainPort = args['plain-port'] ?? before.plainPort;
  const names = args.name;
  return {
    path: absolutePath(args.path, 'path') ?? before.path,
    dataDir: absolutePath(args['data-dir'], 'data-dir') ?? before.dataDir,
    plainPort: plainPort === 0 ? null : plainPort,
    names: names === null ? before.names : namesIn(names).map(nameOf),
    days: daysOf(args) ?? before.days,
  };
}

function nameOf(text: string): string {
  const wildcard = text.startsWith('*.') ? '*.' : '';
  const host = toHost(text.slice(wildcard.length));
  if (host !== null && (wildcard === '' || toHost(`a.${host}`) !== null)) return wildcard + host;
  throw new InvocationError(`--name ${text}: expected a name or an address, as in zk.example.com`);
}

function daysOf({ days }: { readonly days: number | null }): number | null {
  if (days === null || (days >= 1 && days <= MAX_DAYS)) return days;
  throw new InvocationError(`--days ${days}: expected 1 to ${MAX_DAYS}`);
}

function absolutePath(text: string | null, option: string): string | null {
  if (text === null) return null;
  if (isAbsolute(text) && text === text.trim()) return withSlashes(text).replace(/(.)\/+$/, '$1');
  throw new InvocationError(`--${option} ${text}: expected an absolute path, as in /srv/okapi`);
}
