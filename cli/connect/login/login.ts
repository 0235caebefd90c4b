import type { SaslKerberos, SaslOptions, SaslUser } from '../../../client/sasl-options.ts';
import { NOT_UTF8, undecodableLine } from '../../../lib/decode-text.ts';
import {
  DIGEST_MODULE,
  JaasError,
  type LoginModule,
  parseJaasFile,
} from '../../../security/jaas-file.ts';
import { isKerberosModule, loginOptionsOf } from '../../../security/kerberos/login-options.ts';
import { InvocationError } from '../../command/exit.ts';
import { KERBEROS_KEYS, type LoginDefaults } from '../login-defaults.ts';

/** Credentials of a command. The certificate of TLS is not among them. */
export type Login = {
  /** Option `sasl` of a client; null without SASL. */
  readonly sasl: SaslOptions | null;
  /** Arguments of `addAuth`; null if there are none. */
  readonly identity: Identity | null;
  /**
   * Returns the value of the HTTP header Authorization; null without credentials for HTTP.
   *
   * @throws InvocationError
   */
  authorization(): Promise<string | null>;
  /** Returns the token for HTTP; null if there is none. @throws InvocationError */
  token(): Promise<string | null>;
};

export type Identity = { readonly scheme: string; readonly id: string };

/** The places where a command finds its credentials, in the order of their precedence. */
export type LoginSources = {
  /** Returns the value of an option; null if it is absent. */
  option(name: 'auth' | 'auth-file' | 'keytab' | 'token-file'): string | null;
  /** `-D` properties of the command line. */
  readonly systemProperties: ReadonlyMap<string, string>;
  variable(name: string): string | undefined;
  /** What the client configuration says. */
  readonly defaults: LoginDefaults;
};

export type LoginPorts = {
  /** Returns the text of a small file. @throws Error, whose message is the reason */
  readText(path: string): Promise<string>;
  /** Asks on the terminal without echo. Resolves with null if there is no terminal. */
  askPassword(prompt: string): Promise<string | null>;
};

export const AUTH_VARIABLE = 'OKAPI_AUTH';
export const TOKEN_VARIABLE = 'OKAPI_TOKEN';

const JAAS_PROPERTY = 'java.security.auth.login.config';
const DEFAULT_SECTION = 'Client';
/** Scheme of `--auth`, whose id is a principal or empty. */
const KERBEROS = 'kerberos';

/** A secret, or the file that has it. `origin` names the option, variable or key for messages. */
type Secret = { readonly origin: string } & ({ readonly text: string } | { readonly file: string });

/** What the command line, the environment, or the client configuration says. */
type Level = { readonly auth: Secret | null; readonly token: Secret | null };

/**
 * Returns the credentials of a command. The command line has precedence over the environment, and
 * the environment over the client configuration. A JAAS file adds a user for SASL, unless `auth`
 * names one. No message contains a secret.
 *
 * @throws InvocationError
 */
export async function resolveLogin(sources: LoginSources, ports: LoginPorts): Promise<Login> {
  const levels = levelsOf(sources);
  const source = levels.find(({ auth }) => auth !== null)?.auth ?? null;
  const auth = source === null ? null : await readAuth(source, ports);
  const isSasl = auth?.scheme === 'sasl' || auth?.scheme === KERBEROS;
  const identity = isSasl ? null : auth;
  return {
    sasl: await readSasl(auth, sources, ports),
    identity,
    token: async () => {
      const secret = levels.find(({ token }) => token !== null)?.token ?? null;
      return secret === null ? null : readToken(secret, ports);
    },
    authorization: async () => {
      for (const level of levels) {
        if (level.token !== null) return `Bearer ${await readToken(level.token, ports)}`;
        if (level.auth === source && identity !== null) return headerOf(identity);
      }
      // The server could not use the password, which SASL never sends.
      if (isSasl && sources.option('auth') !== null) {
        throw new InvocationError(
          `--auth ${auth.scheme} is not possible with this command, which uses HTTP; use --auth digest:super or --token-file`,
        );
      }
      return null;
    },
  };
}

function levelsOf({ option, variable, defaults }: LoginSources): readonly Level[] {
  const text = (origin: string, value: string | null | undefined): Secret | null =>
    value ? { origin, text: value } : null;
  const file = (origin: string, path: string | null): Secret | null =>
    path === null ? null : { origin, file: path };
  if (option('auth') !== null && option('auth-file') !== null) {
    throw new InvocationError('--auth and --auth-file exclude each other; remove one of them');
  }
  return [
    {
      auth: text('--auth', option('auth')) ?? file('--auth-file', option('auth-file')),
      token: file('--token-file', option('token-file')),
    },
    {
      auth: text(`$${AUTH_VARIABLE}`, variable(AUTH_VARIABLE)),
      token: text(`$${TOKEN_VARIABLE}`, variable(TOKEN_VARIABLE)),
    },
    {
      auth: file('okapi.authFile', defaults.authFile),
      token: file('okapi.tokenFile', defaults.tokenFile),
    },
  ];
}

/** Reads `scheme:id`, and asks for the password if the id has only a user. */
async function readAuth(source: Secret, ports: LoginPorts): Promise<Identity> {
  const where = 'file' in source ? `${source.file} (${source.origin})` : source.origin;
  // Blanks can be a part of a password.
  const text =
    'file' in source ? (await readSecret(source, ports)).replace(/[\r\n]+$/, '') : source.text;
  if (text === KERBEROS) return { scheme: KERBEROS, id: '' };
  const [, scheme, id] = /^([^:]+):(.*)$/s.exec(text) ?? [];
  if (scheme === undefined || id === undefined || ('file' in source && /[\r\n]/.test(text))) {
    const form = 'file' in source ? 'in one line, as in digest:user:password' : 'as in digest:user';
    throw new InvocationError(`${where} needs a scheme and an id, ${form}`);
  }
  const lacksPassword = (scheme === 'digest' || scheme === 'sasl') && /^[^:]+$/.test(id);
  // Only the command line is echoed: the rest of a file or a variable may be a lone password.
  const prompt = source.origin === '--auth' ? `Password of ${id}: ` : 'Password: ';
  const password = lacksPassword ? await ports.askPassword(prompt) : null;
  if (password !== null) return { scheme, id: `${id}:${password}` };
  // The scheme digest accepts an id without a colon, but after --auth that is a user's name.
  if ((scheme === 'sasl' && id.indexOf(':') < 1) || (lacksPassword && source.origin === '--auth')) {
    throw new InvocationError(
      `${where} ${scheme} needs a user and a password; write ${scheme}:user:password to a file, and name it with --auth-file`,
    );
  }
  return { scheme, id };
}

/** Returns the option `sasl`: from `auth` and `--keytab`, or else from a JAAS file. */
async function readSasl(
  auth: Identity | null,
  sources: LoginSources,
  ports: LoginPorts,
): Promise<SaslOptions | null> {
  const keytab = sources.option('keytab');
  if (auth?.scheme === 'sasl' && keytab === null) return saslUserOf(auth.id);
  if (auth?.scheme !== KERBEROS && keytab === null) return readJaasUser(sources, ports);
  if (auth?.scheme === 'sasl' && sources.option('auth') !== null) {
    throw new InvocationError('--auth sasl and --keytab exclude each other; remove one of them');
  }
  const principal = auth?.scheme === KERBEROS ? auth.id : '';
  return kerberosOptions(
    { ...(keytab === null ? {} : { keytab }), ...(principal === '' ? {} : { principal }) },
    sources,
  );
}

function saslUserOf(id: string): SaslUser {
  const colon = id.indexOf(':');
  return { username: id.slice(0, colon), password: id.slice(colon + 1) };
}

async function readToken(source: Secret, ports: LoginPorts): Promise<string> {
  const token = ('file' in source ? await readSecret(source, ports) : source.text).trim();
  if (token !== '' && !/[\r\n]/.test(token)) return token;
  const where = 'file' in source ? `${source.file} (${source.origin})` : source.origin;
  throw new InvocationError(
    `${where} is not a token: it must have one line; copy what okapi token prints on a member’s machine`,
  );
}

/** Returns the user of the section for clients, as Apache's client finds it; null without one. */
async function readJaasUser(sources: LoginSources, ports: LoginPorts): Promise<SaslOptions | null> {
  const { systemProperties, defaults } = sources;
  const flags = propertiesOf(sources.variable('CLIENT_JVMFLAGS') ?? '');
  const setting = (name: string, ofFile: string | null): string | null =>
    systemProperties.get(name) ?? ofFile ?? flags.get(name) ?? null;
  const path = setting(JAAS_PROPERTY, defaults.jaasFile);
  const isOff = setting('zookeeper.sasl.client', defaults.saslClient)?.toLowerCase() === 'false';
  if (!path || isOff) return null;
  const section = setting('zookeeper.sasl.clientconfig', defaults.jaasSection) ?? DEFAULT_SECTION;
  // To Java, a second equals sign means that no other file is read.
  const file = path.replace(/^=/, '').replace(/^file:(\/\/)?/, '');
  const text = await readFile({ origin: JAAS_PROPERTY, file }, ports);
  const example = `${section} { ${DIGEST_MODULE} username="bob" password="password"; };`;
  try {
    const [module] = parseJaasFile(text).get(section) ?? [];
    // The flags are meant for zkCli.sh, which then connects without SASL.
    if (module === undefined && path === flags.get(JAAS_PROPERTY)) return null;
    if (module !== undefined && isKerberosModule(module)) {
      const credentials = credentialsOfModule(module, `${file}: the section ${section}`);
      return kerberosOptions(credentials, sources);
    }
    const username = module?.options.get('username');
    const password = module?.options.get('password');
    if (username !== undefined && password !== undefined) return { username, password };
    const why = module === undefined ? 'is missing' : 'has no username and password';
    throw new InvocationError(`${file}: the section ${section} ${why}; write ${example}`);
  } catch (error) {
    if (!(error instanceof JaasError)) throw error;
    throw new InvocationError(`${file}:${error.line}: ${error.message}`);
  }
}

/** Returns the `-Dkey=value` among flags of the JVM. */
function propertiesOf(flags: string): ReadonlyMap<string, string> {
  return new Map([...flags.matchAll(/(?:^|\s)-D([^=\s]+)=(\S*)/g)].map((it) => [it[1]!, it[2]!]));
}

type NamedFile = { readonly origin: string; readonly file: string };

async function readSecret(source: NamedFile, ports: LoginPorts): Promise<string> {
  const text = await readFile(source, ports);
  const line = undecodableLine(text);
  if (line === null) return text;
  throw new InvocationError(`${source.file}:${line} (${source.origin}): the secret ${NOT_UTF8}`);
}

function readFile({ origin, file }: NamedFile, ports: LoginPorts): Promise<string> {
  return ports.readText(file).catch((error: Error) => {
    throw new InvocationError(
      `cannot read ${file} (${origin}): ${error.message}; check its path and its permissions`,
    );
  });
}

/** A header has only Latin-1, so any other password is encoded. */
function headerOf({ scheme, id }: Identity): string {
  const isEncoded = scheme === 'digest' && /[\u0100-\uffff]/.test(id);
  return isEncoded ? `Basic ${Buffer.from(id).toString('base64')}` : `${scheme} ${id}`;
}

type Credentials = Pick<SaslKerberos, 'keytab' | 'principal' | 'ticketCache'>;

/** Returns the option `sasl` of a client, with the properties that Apache's client would find. */
function kerberosOptions(credentials: Credentials, sources: LoginSources): SaslKerberos {
  const { systemProperties, defaults } = sources;
  const flags = propertiesOf(sources.variable('CLIENT_JVMFLAGS') ?? '');
  const setting = (name: string): string | null =>
    (systemProperties.get(name) ?? defaults.kerberos.get(name) ?? flags.get(name)) || null;
  const service = setting(KERBEROS_KEYS.serviceName) ?? 'zookeeper';
  const name = setting(KERBEROS_KEYS.serverPrincipal) ?? `${service}/_HOST`;
  const realm = setting(KERBEROS_KEYS.serverRealm);
  const krb5Conf = setting(KERBEROS_KEYS.krb5Conf);
  return {
    mechanism: 'GSSAPI',
    ...credentials,
    serverPrincipal: realm === null || name.includes('@') ? name : `${name}@${realm}`,
    canonicalizeHostNames: (setting(KERBEROS_KEYS.canonicalize) ?? 'true').toLowerCase() === 'true',
    ...(krb5Conf === null ? {} : { krb5Conf }),
  };
}

/**
 * Returns the credentials that a `Krb5LoginModule` names.
 *
 * @param place the file and the section, for messages
 * @throws InvocationError if it names neither a keytab nor a ticket cache
 */
function credentialsOfModule(module: LoginModule, place: string): Credentials {
  const { principal, usesKeytab, keytab, usesTicketCache, ticketCache } = loginOptionsOf(module);
  if (!usesTicketCache && !(usesKeytab && keytab !== null)) {
    throw new InvocationError(
      `${place} names no keytab and no ticket cache; write useKeyTab=true keyTab="<file>", or useTicketCache=true`,
    );
  }
  return {
    ...(principal === null ? {} : { principal }),
    ...(usesKeytab && keytab !== null ? { keytab } : {}),
    ...(usesTicketCache ? { ticketCache: ticketCache ?? true } : {}),
  };
}
