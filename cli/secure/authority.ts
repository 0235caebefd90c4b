import {
  INTEGER,
  listOf,
  nullable,
  objectOf,
  parseShaped,
  recordOf,
  type Shaped,
  TEXT,
} from '../../lib/json-shape.ts';
import { CommandError } from '../command/exit.ts';

/** Name of the file that has an {@link Authority}, as JSON. */
export const AUTHORITY_FILE = 'authority.json';
/** Version of that file's format. */
export const FORMAT = 1;
/** Name of the client that is the super user. */
export const ADMIN = 'admin';

/** Both in PEM. */
export type KeyAndCertificate = Shaped<typeof PAIR>;
const PAIR = objectOf({ key: TEXT, certificate: TEXT });

export type SecureSettings = Shaped<typeof SETTINGS>;
const SETTINGS = objectOf({
  /** Folder of a member's files on its server; null for the default. */
  path: nullable(TEXT),
  /** Null for the default. */
  dataDir: nullable(TEXT),
  /** Port for clients without TLS; null for none. */
  plainPort: nullable(INTEGER),
  /** Further names and addresses in the certificate of every member. */
  names: listOf(TEXT),
  /** Validity of new certificates. */
  days: INTEGER,
});

export type Member = Shaped<typeof MEMBER>;
const MEMBER = objectOf({
  id: INTEGER,
  host: TEXT,
  /** Distinguishes the members of one machine: 0 for the first. */
  slot: INTEGER,
  securePort: INTEGER,
  peerPort: INTEGER,
  electionPort: INTEGER,
  /** `participant` or `observer`. */
  role: TEXT,
});

export type Client = Shaped<typeof CLIENT>;
const CLIENT = objectOf({
  name: TEXT,
  /** Folder of its files where it runs; null for the place where they are made. */
  path: nullable(TEXT),
});

export type Issued = Shaped<typeof ISSUED>;
const ISSUED = objectOf({
  /** Folder of the member or client, as in `server-1`. */
  folder: TEXT,
  /** In hexadecimal. */
  serial: TEXT,
  /** Its names and addresses; none for a client. */
  hosts: listOf(TEXT),
  /** SHA-256 of the file with key and certificate. */
  hash: TEXT,
  /** Both in ms since 1970. */
  expiresMs: INTEGER,
  revokedMs: nullable(INTEGER),
});

/** All that `okapi secure` knows about an ensemble. Every other file is derived from it. */
export type Authority = Shaped<typeof AUTHORITY>;
const AUTHORITY = objectOf(
  {
    format: INTEGER,
    /** There are two issuers, so that the certificate of a client never admits a member. */
    memberIssuer: PAIR,
    clientIssuer: PAIR,
    token: TEXT,
    settings: SETTINGS,
    members: listOf(MEMBER),
    clients: listOf(CLIENT),
    /** Every certificate that was made, in the order of time. */
    issued: listOf(ISSUED),
    /** By relative path, the SHA-256 of the contents that the command may replace. */
    written: recordOf(listOf(TEXT)),
  },
  // Missing up to 0.3.0, whose members sent no snapshots. A renewal must not change that.
  { allowsBackups: (value): value is true => value === true },
);

/** @throws CommandError if the text is damaged, or has a later format */
export function parseAuthority(text: string, file: string): Authority {
  const format = parseShaped(text, objectOf({ format: INTEGER }))?.format;
  if (format !== undefined && format > FORMAT) {
    throw new CommandError(`cannot read ${file}: it has the format ${format}; use a later Okapi`);
  }
  const authority = parseShaped(text, AUTHORITY);
  if (authority !== null) return authority;
  throw new CommandError(`cannot read ${file}: it is damaged; restore it from a backup`);
}

export function memberFolder({ id }: Pick<Member, 'id'>): string {
  return `server-${id}`;
}

export function clientFolder({ name }: Pick<Client, 'name'>): string {
  return name === ADMIN ? ADMIN : `client-${name}`;
}

export function isMemberFolder(folder: string): boolean {
  return folder.startsWith('server-');
}
