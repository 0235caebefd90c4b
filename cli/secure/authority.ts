import {
  INTEGER,
  listOf,
  nullable,
  objectOf,
  parseShaped,
  recordOf,
  type Shape,
  TEXT,
} from '../../lib/json-shape.ts';
import { CommandError } from '../command/exit.ts';

/** Name of the file that has an {@link Authority}, as JSON. */
export const AUTHORITY_FILE = 'authority.json';
/** Version of that file's format. */
export const FORMAT = 1;
/** Name of the client that is the super user. */
export const ADMIN = 'admin';

/** All that `okapi secure` knows about an ensemble. Every other file is derived from it. */
export type Authority = {
  readonly format: number;
  /** There are two issuers, so that the certificate of a client never admits a member. */
  readonly memberIssuer: KeyAndCertificate;
  readonly clientIssuer: KeyAndCertificate;
  readonly token: string;
  /** Missing up to 0.3.0, whose members sent no snapshots. A renewal must not change that. */
  readonly allowsBackups?: true;
  readonly settings: SecureSettings;
  readonly members: readonly Member[];
  readonly clients: readonly Client[];
  /** Every certificate that was made, in the order of time. */
  readonly issued: readonly Issued[];
  /** By relative path, the SHA-256 of the contents that the command may replace. */
  readonly written: Readonly<Record<string, readonly string[]>>;
};

/** Both in PEM. */
export type KeyAndCertificate = { readonly key: string; readonly certificate: string };

export type SecureSettings = {
  /** Folder of a member's files on its server; null for the default. */
  readonly path: string | null;
  /** Null for the default. */
  readonly dataDir: string | null;
  /** Port for clients without TLS; null for none. */
  readonly plainPort: number | null;
  /** Further names and addresses in the certificate of every member. */
  readonly names: readonly string[];
  /** Validity of new certificates. */
  readonly days: number;
};

export type Member = {
  readonly id: number;
  readonly host: string;
  /** Distinguishes the members of one machine: 0 for the first. */
  readonly slot: number;
  readonly securePort: number;
  readonly peerPort: number;
  readonly electionPort: number;
  /** `participant` or `observer`. */
  readonly role: string;
};

export type Client = {
  readonly name: string;
  /** Folder of its files where it runs; null for the place where they are made. */
  readonly path: string | null;
};

export type Issued = {
  /** Folder of the member or client, as in `server-1`. */
  readonly folder: string;
  /** In hexadecimal. */
  readonly serial: string;
  /** Its names and addresses; none for a client. */
  readonly hosts: readonly string[];
  /** SHA-256 of the file with key and certificate. */
  readonly hash: string;
  /** Both in ms since 1970. */
  readonly expiresMs: number;
  readonly revokedMs: number | null;
};

const PAIR = objectOf<KeyAndCertificate>({ key: TEXT, certificate: TEXT });
const SHAPE: Shape<Authority> = objectOf<Authority>({
  format: INTEGER,
  memberIssuer: PAIR,
  clientIssuer: PAIR,
  token: TEXT,
  allowsBackups: (value) => value === undefined || value === true,
  settings: objectOf<SecureSettings>({
    path: nullable(TEXT),
    dataDir: nullable(TEXT),
    plainPort: nullable(INTEGER),
    names: listOf(TEXT),
    days: INTEGER,
  }),
  members: listOf(
    objectOf<Member>({
      id: INTEGER,
      host: TEXT,
      slot: INTEGER,
      securePort: INTEGER,
      peerPort: INTEGER,
      electionPort: INTEGER,
      role: TEXT,
    }),
  ),
  clients: listOf(objectOf<Client>({ name: TEXT, path: nullable(TEXT) })),
  issued: listOf(
    objectOf<Issued>({
      folder: TEXT,
      serial: TEXT,
      hosts: listOf(TEXT),
      hash: TEXT,
      expiresMs: INTEGER,
      revokedMs: nullable(INTEGER),
    }),
  ),
  written: recordOf(listOf(TEXT)),
});

/** @throws CommandError if the text is damaged, or has a later format */
export function parseAuthority(text: string, file: string): Authority {
  const format = parseShaped(text, objectOf<{ format: number }>({ format: INTEGER }))?.format;
  if (format !== undefined && format > FORMAT) {
    throw new CommandError(`cannot read ${file}: it has the format ${format}; use a later Okapi`);
  }
  const authority = parseShaped(text, SHAPE);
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
