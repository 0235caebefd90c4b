/**
 * How commands on a server's machine find its admin token. On a local socket, the server names the
 * file of the token and the ports that may receive it. Any process can claim that, so the server
 * signs the offer and the command's random challenge with the token: only a running process that
 * already has the token decides where it goes.
 */
import { createHmac } from 'node:crypto';
import { QuorumConfig } from '../../../election/membership/quorum-config.ts';
import { clientAddressesOf } from '../../../election/membership/server-line.ts';
import {
  LISTENING_PORT,
  type ListeningPort,
  type MemberReport,
} from '../../../health/member-report.ts';
import {
  INTEGER,
  listOf,
  nullable,
  objectOf,
  parseShaped,
  type Shape,
  TEXT,
} from '../../../lib/json-shape.ts';

export type TokenOffer = {
  /** Absolute path. */
  readonly tokenFile: string;
  /**
   * A private file whose random line is a part of the key. Without it, any local user could test
   * guesses of a token that a person has chosen against a signature. Null for a generated token.
   */
  readonly saltFile: string | null;
  /** The client ports on which the server listens now. */
  readonly own: readonly ListeningPort[];
  /**
   * Since when it does, in ms of the machine's monotonic clock. An earlier connection can have
   * reached another user's process, which had the port while the server was stopped.
   */
  readonly sinceMs: number;
  /** The client ports of the members of its ensemble, each with a host. */
  readonly members: readonly ListeningPort[];
};

/** The lines in the files of an offer. */
export type OfferKey = { readonly token: string; readonly salt: string };

/** Beginning of the names of the sockets. The server's own ports follow, each with a dash. */
export const OFFER_PREFIX = 'okapi-token-';

const OFFER: Shape<TokenOffer> = objectOf<TokenOffer>({
  tokenFile: TEXT,
  saltFile: nullable(TEXT),
  own: listOf(LISTENING_PORT),
  sinceMs: INTEGER,
  members: listOf(LISTENING_PORT),
});

/** Returns the answer to a challenge: the signature, a blank, and the offer as JSON. */
export function signOffer(offer: TokenOffer, challenge: string, key: OfferKey): string {
  const json = JSON.stringify(offer);
  return `${signatureOf(json, challenge, key)} ${json}`;
}

/** Returns what an answer claims, and the check of its signature; null if it is malformed. */
export function parseOffer(
  answer: string,
  challenge: string,
): { readonly offer: TokenOffer; isSignedWith(key: OfferKey): boolean } | null {
  const [, signature, json = ''] = /^(\w+) (.*)$/s.exec(answer) ?? [];
  const offer = parseShaped(json, OFFER);
  return offer && { offer, isSignedWith: (key) => signature === signatureOf(json, challenge, key) };
}

/** Returns the client ports that the server lines or the members themselves name. No guesses. */
export function memberPortsOf({ members, addresses }: MemberReport): readonly ListeningPort[] {
  return [...(QuorumConfig.parse(members)?.servers.values() ?? [])].flatMap((line) => {
    const told = addresses.find(({ id }) => id === line.id);
    const ports = [...clientAddressesOf(line), told?.plain ?? [], told?.secure ?? []].flat();
    return ports.flatMap(({ host, port }) =>
      host === null ? line.addresses.map((it) => ({ host: it.host, port })) : { host, port },
    );
  });
}

function signatureOf(json: string, challenge: string, { token, salt }: OfferKey): string {
  return createHmac('sha256', `${salt}\n${token}`)
    .update(`okapi token offer\n${challenge}\n${json}`)
    .digest('hex');
}
