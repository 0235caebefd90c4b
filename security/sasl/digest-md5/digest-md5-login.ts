import { SaslError } from '../../sasl-error.ts';
import type { SaslClient, SaslLogin } from '../mechanism.ts';
import { parseDirectives, quoted } from './digest-directives.ts';
import { type DigestFacts, digestResponse } from './digest-response.ts';

/**
 * Returns a login with a password.
 *
 * @param options `rejection` is the message for a server's refusal
 * @param newNonce returns an unpredictable text, never the same twice
 */
export function digestMd5Login(
  options: Omit<DigestMd5ClientOptions, 'cnonce'> & { readonly rejection: string },
  newNonce: () => string,
): SaslLogin {
  return {
    begin: () => ({
      client: new DigestMd5Client({ ...options, cnonce: newNonce() }),
      ticket: null,
      accepted: () => {},
      rejected: () => options.rejection,
    }),
  };
}

type DigestMd5ClientOptions = {
  readonly protocol: string;
  readonly serverName: string;
  readonly user: string;
  readonly password: string;
  /** Unpredictable text, new for each exchange. */
  readonly cnonce: string;
};

/** The client's side of one exchange of DIGEST-MD5 (RFC 2831). */
export class DigestMd5Client implements SaslClient {
  readonly #options: DigestMd5ClientOptions;
  #proof: string | null = null;

  constructor(options: DigestMd5ClientOptions) {
    this.#options = options;
  }

  get awaitsOutcome(): boolean {
    return this.#proof !== null;
  }

  start(): Buffer {
    return Buffer.alloc(0);
  }

  respond(challenge: Buffer): Buffer {
    const { protocol, serverName, user, password, cnonce } = this.#options;
    const given = parseDirectives(challenge, ['nonce', 'algorithm']);
    const nonce = given.get('nonce');
    if (nonce === undefined || this.#proof !== null) throw new SaslError('not a challenge');
    const facts: DigestFacts = {
      ...{ user, password, realm: serverName, nonce, cnonce: Buffer.from(cnonce) },
      ...{ uri: `${protocol}/${serverName}`, authzid: null },
    };
    this.#proof = `rspauth=${digestResponse(facts, 'server')}`;
    const directives = [
      ...['charset=utf-8', `username=${quoted(user)}`, `realm=${quoted(serverName)}`],
      ...[`nonce=${quoted(nonce.toString())}`, 'nc=00000001', `cnonce=${quoted(cnonce)}`],
      ...[`digest-uri=${quoted(facts.uri)}`, 'maxbuf=65536'],
      ...[`response=${digestResponse(facts, 'client')}`, 'qop=auth'],
    ];
    return Buffer.from(directives.join(','));
  }

  finish(proof: Buffer | null): void {
    if (this.#proof === null || proof?.toString() !== this.#proof) {
      throw new SaslError('the server does not know the password');
    }
  }
}
