import assert from 'node:assert/strict';
import { der, Tag } from '../../../../security/der.ts';
import { KerberosAcceptor } from '../../../../security/kerberos/acceptor.ts';
import {
  type ApRequest,
  decodeApRequest,
  encodeApRequest,
} from '../../../../security/kerberos/ap-messages.ts';
import { decrypt, encrypt, KeyUsage } from '../../../../security/kerberos/encryption.ts';
import { NameRules } from '../../../../security/kerberos/rules/name-rules.ts';
import { decodeTicket } from '../../../../security/kerberos/ticket.ts';
import { TicketError } from '../../../../security/kerberos/ticket-error.ts';
import {
  decodeContextToken,
  encodeContextToken,
  MAX_GSS_TOKEN_BYTES,
  TokenId,
} from '../../../../security/sasl/gssapi/context-token.ts';
import { GssapiServer } from '../../../../security/sasl/gssapi/gssapi-server.ts';
import { MAX_WRAP_TOKEN_BYTES, wrap } from '../../../../security/sasl/gssapi/wrap-token.ts';
import {
  choiceToken,
  encodeTicket,
  keytabEntry,
  makeLogin,
  REALM,
} from '../../../support/kerberos-tickets.ts';
import { Random } from '../../../support/random.ts';
import { accepts, type Entry, type Target } from '../target.ts';

const NOW_MS = Date.UTC(2030, 0, 1);
const TYPES = [20, 19, 18, 17];
const KEYS = TYPES.map((type) => keytabEntry('zookeeper/zk1', { type }));
const RULES = new NameRules('RULE:[2:$1@$0](.*@\\QOKAPI.TEST\\E)s/@.*// DEFAULT', REALM);
const zeros = (count: number): Buffer => Buffer.alloc(count);

/** The acceptor. Inputs for the parts behind a key are encrypted or signed after their mutation. */
export function kerberosTarget(): Target {
  const common = {
    nowMs: NOW_MS,
    client: 'alice/host',
    ticket: { authorizationData: der(Tag.SEQUENCE) },
  };
  const logins = KEYS.map((entry, seed) =>
    makeLogin({ ...common, entry, random: new Random(seed), isMutual: seed % 2 === 1 }),
  );
  const tokens = logins.map((it) => it.request);
  const messages = tokens.map((it) => decodeContextToken(it).message);
  const { request: first, sessionKey, context } = logins[0]!;
  const { key } = KEYS[0]!;
  const request = decodeApRequest(messages[0]!);
  const { service, encrypted } = decodeTicket(request.ticket);
  const last = choiceToken(context);
  const choice = Buffer.from(`\x01\0\0\0alice/host@${REALM}`);
  const sealedHeader = Buffer.from(last.subarray(0, 16)).fill(2, 2, 3).fill(0, 4, 6);
  const toToken = (message: Buffer) => encodeContextToken({ id: TokenId.AP_REQ, message });
  const changed = (change: Partial<ApRequest>) =>
    exchange(toToken(encodeApRequest({ ...request, ...change })), last);
  const inFirst = { format: 'der', maxBytes: MAX_GSS_TOKEN_BYTES - 1024 } as const;
  const inLast = { format: 'bytes', maxBytes: MAX_WRAP_TOKEN_BYTES } as const;
  const entries: Entry[] = [
    { ...inFirst, name: 'first token', maxBytes: 2 ** 20, seeds: tokens, run: exchange },
    {
      ...inFirst,
      name: 'AP-REQ',
      seeds: messages,
      async run(input) {
        const acceptor = newAcceptor();
        const admits = (token: Buffer) =>
          accepts(TicketError, () => newServer(acceptor).reply(token));
        if (!(await admits(toToken(input)))) return false;
        const originals = await Promise.all(tokens.map(admits));
        assert(originals.includes(false), 'a changed request is a replay of its original');
        return true;
      },
    },
    {
      ...inFirst,
      name: 'plain ticket',
      seeds: [decrypt(key, KeyUsage.TICKET, encrypted.cipher)!],
      run(input) {
        const cipher = encrypt(key, KeyUsage.TICKET, input, zeros);
        return changed({ ticket: encodeTicket({ service, encrypted: { ...encrypted, cipher } }) });
      },
    },
    {
      ...inFirst,
      name: 'plain authenticator',
      seeds: [decrypt(sessionKey, KeyUsage.AP_REQ_AUTHENTICATOR, request.authenticator.cipher)!],
      run(input) {
        const cipher = encrypt(sessionKey, KeyUsage.AP_REQ_AUTHENTICATOR, input, zeros);
        return changed({ authenticator: { ...request.authenticator, cipher } });
      },
    },
    {
      name: 'name of the client',
      format: 'bytes',
      maxBytes: MAX_GSS_TOKEN_BYTES / 2 - 1024,
      seeds: [Buffer.from(`${REALM} alice host`), Buffer.from('OTHER WELLKNOWN bob')],
      run(input) {
        const [realm = '', ...components] = input.toString().split(' ', 100);
        const ticket = { client: { realm, components } };
        const login = makeLogin({ ...common, entry: KEYS[0]!, random: new Random(0), ticket });
        return exchange(login.request, choiceToken(login.context));
      },
    },
    { ...inLast, name: 'last token', seeds: [last], run: (input) => exchange(first, input) },
    {
      ...inLast,
      name: 'signed choice',
      seeds: [choice],
      run: (input) => exchange(first, wrap(context, input)),
    },
    {
      ...inLast,
      name: 'sealed choice',
      seeds: [Buffer.concat([choice, sealedHeader])],
      run(input) {
        const cipher = encrypt(context.key, KeyUsage.INITIATOR_SEAL, input, zeros);
        return exchange(first, Buffer.concat([input.subarray(-16), cipher]));
      },
    },
  ];
  return {
    sources: /^security\/(sasl\/gssapi\/|kerberos\/(a|encryption|fields|s|ticket))/,
    entries,
  };
}

function exchange(...tokens: Buffer[]): Promise<boolean> {
  const server = newServer(newAcceptor());
  return accepts(TicketError, () => tokens.map((token) => server.reply(token)));
}

function newAcceptor(): KerberosAcceptor {
  return new KerberosAcceptor({
    principal: KEYS[0]!.principal,
    keytab: { path: 'zk.keytab', entries: () => KEYS },
    permittedEnctypes: TYPES,
    clockSkewMs: 300_000,
  });
}

function newServer(acceptor: KerberosAcceptor): GssapiServer {
  return new GssapiServer({
    acceptor,
    wallMs: () => NOW_MS,
    random: zeros,
    authorize: (client) => RULES.shortNameOf(client) ?? '',
  });
}
