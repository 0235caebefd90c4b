/** What `connect` and `openClient` accept as options. */

import type { ACL } from '../protocol/generated/data.ts';
import { Permission } from '../protocol/permission.ts';
import {
  arrayOf,
  BOOLEAN,
  BYTES,
  type Check,
  expecting,
  FUNCTION,
  isRecord,
  NOT_NEGATIVE,
  objectOf,
  omissible,
  oneOrMany,
  optional,
  optionsOf,
  STRING,
  STRING_OR_BYTES,
  switchOr,
} from './argument-checks.ts';
import { ACL_LIST, SIGNAL } from './request-checks.ts';
import { ZXID_LIKE } from './zxid.ts';

/** The protocol and the timers of Node.js have 32 bits. */
export const MAX_TIMEOUT_MS: number = 0x7fff_ffff;

const GRANTED_TIMEOUT: Check = expecting(
  'a number above 0',
  (value) => typeof value === 'number' && value > 0,
);

const TLS_FIELDS: Check = optionsOf(
  {
    ca: omissible(oneOrMany(STRING_OR_BYTES)),
    allowPartialTrustChain: optional(BOOLEAN),
    trustsAsJava: optional(BOOLEAN),
    allowSha1: optional(BOOLEAN),
    revocation: omissible(
      optionsOf({ lists: omissible(arrayOf(STRING_OR_BYTES)), fetches: optional(BOOLEAN) }),
    ),
    cert: omissible(oneOrMany(STRING_OR_BYTES)),
    // Node.js checks a list of keys.
    key: optional((value, name) => {
      if (!Array.isArray(value)) STRING_OR_BYTES(value, name);
    }),
    passphrase: optional(STRING),
    pfx: omissible(BYTES),
    minVersion: optional(STRING),
    maxVersion: optional(STRING),
    ciphers: optional(STRING),
    ecdhCurve: optional(STRING),
    servername: optional(STRING),
    rejectUnauthorized: optional(BOOLEAN),
    checkServerIdentity: omissible(FUNCTION),
  },
  new Map(['ca', 'cert', 'key'].map((name) => [`${name}File`, name])),
);

const SASL_USER: Check = objectOf({ username: STRING, password: STRING });

const SASL_KERBEROS: Check = optionsOf({
  mechanism: expecting("'GSSAPI'", (value) => value === 'GSSAPI'),
  keytab: optional(STRING),
  principal: optional(STRING),
  ticketCache: optional(
    expecting('a string or true', (value) => typeof value === 'string' || value === true),
  ),
  serverPrincipal: optional(STRING),
  canonicalizeHostNames: optional(BOOLEAN),
  krb5Conf: optional(STRING),
});

const SASL: Check = (value, name) => {
  const has = (key: string): boolean => isRecord(value) && key in value;
  const isGssapi = has('mechanism') && (value as { mechanism: unknown }).mechanism === 'GSSAPI';
  const meansKerberos = !has('username') && ['mechanism', 'keytab', 'principal'].some(has);
  (isGssapi || meansKerberos ? SASL_KERBEROS : SASL_USER)(value, name);
};

const RETRY_FIELDS: Check = optionsOf(
  {
    maxRetries: optional(
      expecting(
        'a whole number of 0 or more, or Infinity',
        (value) => typeof value === 'number' && value >= 0 && Math.floor(value) === value,
      ),
    ),
  },
  new Map(['retries', 'maxTries', 'maxAttempts', 'attempts'].map((name) => [name, 'maxRetries'])),
);

const RETRY: Check = (value, name) => {
  if (isRecord(value)) throw new TypeError(`${name} is for connecting only; use retryPolicy`);
  BOOLEAN(value, name);
};

const SERVERS_TYPE: Check = expecting(
  'a string or an array of strings',
  (value) => typeof value === 'string' || Array.isArray(value),
);

const SERVERS: Check = (value, name) => {
  SERVERS_TYPE(value, name);
  if (Array.isArray(value)) arrayOf(STRING)(value, name);
};

const CREDENTIALS: Check = (value, name) => {
  objectOf({ scheme: STRING })(value, name);
  const isDigest = (value as { readonly scheme: string }).scheme === 'digest';
  const credentials = isDigest ? STRING_OR_BYTES : optional(STRING_OR_BYTES);
  optionsOf({ scheme: STRING, credentials }, new Map([['auth', 'credentials']]))(value, name);
};

const PERMISSIONS: Check = expecting(
  'a combination of the values of Permission',
  (value) => ((value as number) & ~Permission.ALL) === 0,
);

/** Refuses what would otherwise fail each create with INVALIDACL, long after the start. */
const DEFAULT_ACL: Check = (value, name) => {
  ACL_LIST(value, name);
  const acl = value as readonly ACL[];
  if (acl.length === 0) throw new TypeError(`${name} is empty; add an entry, or omit the option`);
  for (const [index, { perms, id }] of acl.entries()) {
    PERMISSIONS(perms, `${name}[${index}].perms`);
    const idName = `${name}[${index}].id.id`;
    if (id.scheme !== 'auth') STRING(id.id, idName);
    if (id.scheme === 'world' && id.id !== 'anyone') {
      throw new TypeError(`${idName} must be 'anyone' for the scheme world`);
    }
    if (id.scheme === 'digest' && !/^[^:]*:[^:]+:*$/.test(id.id ?? '')) {
      throw new TypeError(`${idName} is not a digest id; write digestId(user, password)`);
    }
  }
};

export const CONNECT_OPTIONS: Check = optionsOf(
  {
    servers: SERVERS,
    auth: optional(oneOrMany(CREDENTIALS)),
    tls: omissible(switchOr(TLS_FIELDS)),
    sasl: omissible(SASL),
    defaultAcl: omissible(DEFAULT_ACL),
    sessionTimeoutMs: optional(
      expecting(
        `a number from 0 to ${MAX_TIMEOUT_MS}`,
        (value) => typeof value === 'number' && value >= 0 && value <= MAX_TIMEOUT_MS,
      ),
    ),
    requestTimeoutMs: optional(NOT_NEGATIVE),
    handshakeTimeoutMs: optional(NOT_NEGATIVE),
    maxRefusals: optional(NOT_NEGATIVE),
    reconnectMinMs: optional(NOT_NEGATIVE),
    reconnectMaxMs: optional(NOT_NEGATIVE),
    maxFrameBytes: optional(NOT_NEGATIVE),
    maxReplyBytes: optional(NOT_NEGATIVE),
    maxPendingCount: optional(NOT_NEGATIVE),
    readOnly: optional(BOOLEAN),
    resume: optional(
      objectOf({
        id: ZXID_LIKE,
        password: BYTES,
        lastZxidSeen: ZXID_LIKE,
        minTimeoutMs: omissible(GRANTED_TIMEOUT),
      }),
    ),
    connectTimeoutMs: optional(NOT_NEGATIVE),
    retry: optional(RETRY),
    retryPolicy: optional(switchOr(RETRY_FIELDS)),
    reopenSession: optional(BOOLEAN),
    signal: SIGNAL,
  },
  new Map([
    ['ssl', 'tls'],
    ['acl', 'defaultAcl'],
    ['aclProvider', 'defaultAcl'],
    ['default_acl', 'defaultAcl'],
  ]),
);
