import { timingSafeEqual } from 'node:crypto';
import { SaslError } from '../../sasl-error.ts';
import type { SaslIdentity, SaslServer } from '../mechanism.ts';
import { type Directives, parseDirectives, quoted } from './digest-directives.ts';
import { type DigestFacts, digestResponse } from './digest-response.ts';

export type DigestMd5ServerOptions = {
  readonly protocol: string;
  /** Name of the server, which is also the only realm. */
  readonly serverName: string;
  /** Unpredictable text, new for each exchange. */
  readonly nonce: string;
  /** Returns the password of a user; undefined if there is no such user. */
  readonly passwordOf: (user: string) => string | undefined;
};

/** Size above which Java rejects a message. */
const MAX_TOKEN_BYTES = 4096;

/** Directives that must not be repeated. The others have no effect. */
const DIRECTIVES: readonly string[] = [
  ...['username', 'realm', 'nonce', 'cnonce', 'nonce-count', 'qop', 'digest-uri', 'response'],
  ...['maxbuf', 'charset', 'cipher', 'authzid', 'auth-param'],
];

/**
 * The server's side of one exchange of DIGEST-MD5 (RFC 2831), without protection of later messages:
 * a challenge, then the client's response and the server's proof.
 */
export class DigestMd5Server implements SaslServer {
  readonly #options: DigestMd5ServerOptions;
  #next: 'challenge' | 'verify' | 'nothing' = 'challenge';
  #identity: SaslIdentity | null = null;

  constructor(options: DigestMd5ServerOptions) {
    this.#options = options;
  }

  get identity(): SaslIdentity | null {
    return this.#identity;
  }

  reply(token: Buffer): Buffer {
    const step = this.#next;
    this.#next = 'nothing';
    if (token.length > MAX_TOKEN_BYTES) throw new SaslError(`a token has ${token.length} bytes`);
    switch (step) {
      case 'challenge':
        this.#next = 'verify';
        return this.#challenge();
      case 'verify':
        return this.#verify(parseDirectives(token, DIRECTIVES));
      case 'nothing':
        throw new SaslError('the exchange is already over');
    }
  }

  #challenge(): Buffer {
    const { serverName, nonce } = this.#options;
    return Buffer.from(
      `realm=${quoted(serverName)},nonce=${quoted(nonce)},charset=utf-8,algorithm=md5-sess`,
    );
  }

  #verify(given: Directives): Buffer {
    const { protocol, serverName, passwordOf } = this.#options;
    const nonce = Buffer.from(this.#options.nonce);
    const user = required(given, 'username').toString();
    const response = required(given, 'response');
    const uri = required(given, 'digest-uri').toString();
    checkValue(given, 'charset', (value) => value === 'utf-8');
    checkValue(given, 'maxbuf', (value) => /^[+-]?\d+$/.test(value));
    checkValue(given, 'nonce-count', (value) => /^\+?0*1$/.test(value));
    checkValue(given, 'qop', (value) => value === 'auth');
    checkValue(given, 'digest-uri', isSame(`${protocol}/${serverName}`));
    if (required(given, 'realm').toString() !== serverName) throw new SaslError('another realm');
    if (!required(given, 'nonce').equals(nonce)) throw new SaslError('another nonce');
    const password = passwordOf(user);
    const facts: DigestFacts = {
      user,
      // An unknown user takes as long as a wrong password.
      password: password ?? '',
      realm: serverName,
      nonce,
      cnonce: required(given, 'cnonce'),
      uri,
      authzid: given.get('authzid') ?? null,
    };
    const expected = Buffer.from(digestResponse(facts, 'client'));
    const isRight = response.length === expected.length && timingSafeEqual(response, expected);
    if (password === undefined) throw new SaslError(`there is no user ${JSON.stringify(user)}`);
    if (!isRight) throw new SaslError(`wrong password of user ${JSON.stringify(user)}`);
    const asked = facts.authzid?.toString() ?? user;
    if (asked !== user) {
      const why = `user ${JSON.stringify(user)} asks to act as ${JSON.stringify(asked)}`;
      throw new SaslError(`${why}; remove the authorization id (authzid) from the client`);
    }
    this.#identity = { name: user };
    return Buffer.from(`rspauth=${digestResponse(facts, 'server')}`);
  }
}

function required(given: Directives, name: string): Buffer {
  const value = given.get(name);
  if (value === undefined) throw new SaslError(`the directive ${name} is missing`);
  return value;
}

function checkValue(given: Directives, name: string, accepts: (value: string) => boolean): void {
  const value = given.get(name)?.toString();
  if (value === undefined || accepts(value)) return;
  throw new SaslError(`${name}=${JSON.stringify(value)} is not accepted`);
}

function isSame(expected: string): (value: string) => boolean {
  return (value) => value.toLowerCase() === expected.toLowerCase();
}
