/** Real servers with a console, for tests and for the demo. */
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import {
  type ACL,
  connect,
  digestId,
  type OkapiClient,
  OPEN_ACL_UNSAFE,
  Permission,
} from '../../../client/index.ts';
import type { ApiLoginRequest } from '../../../subtree/api/api-types.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { makeFolder } from '../../support/temp-dir.ts';

/** Content of `http.tokenFile`. */
export const TOKEN = 'token-of-the-operator';
/** Password of the user `super`. */
export const SUPER_PASSWORD = 'password-of-super';

/** Logins for pages. A password alone gives no access to znodes that are open to everyone. */
export const OPERATOR: ApiLoginRequest = { token: TOKEN };
export const ANN = { user: 'ann', password: 'secret' } as const;
export const ANN_AS_OPERATOR: ApiLoginRequest = { ...ANN, ...OPERATOR };
/** Open to all clients, and to {@link ANN} in the console too. */
export const OPEN_TO_ANN: readonly ACL[] = [
  ...OPEN_ACL_UNSAFE,
  { perms: Permission.ALL, id: { scheme: 'digest', id: digestId(ANN.user, ANN.password) } },
];

export type ConsoleServers = {
  readonly ensemble: Ensemble;
  /** Returns the address of a view, such as `#/data?path=/app`, on a member; by default on 1. */
  url(view?: string, sid?: number): string;
  /** Opens a session, with a digest login such as `ann:secret` if one is given. */
  connect(login?: string, sid?: number, defaultAcl?: readonly ACL[]): Promise<OkapiClient>;
  /** Resolves when a member, by default 1, has applied all writes that any has confirmed. */
  sync(sid?: number): Promise<void>;
  /** Closes the sessions, ends the servers, and removes their files. */
  stop(): Promise<void>;
};

/**
 * Starts an ensemble with a token and a super user. All four-letter words are allowed, unless
 * `config` has a whitelist.
 */
export async function startServers(
  config: Readonly<Record<string, string>> = {},
  memberCount = 3,
): Promise<ConsoleServers> {
  const tokenFile = path.join(makeFolder('console'), 'token');
  await writeFile(tokenFile, TOKEN, { mode: 0o600 });
  const sids = Array.from({ length: memberCount }, (_, index) => index + 1);
  const ensemble = await Ensemble.make(
    Object.fromEntries(sids.map((sid) => [sid, { kind: 'okapi' }])),
    {
      config: {
        'http.tokenFile': tokenFile,
        'DigestAuthenticationProvider.superDigest': digestId('super', SUPER_PASSWORD),
        ...config,
      },
    },
  );
  await ensemble.startAll();
  const clients: OkapiClient[] = [];
  const readers = new Map<number, OkapiClient>();
  const servers: ConsoleServers = {
    ensemble,
    url: (view = '', sid = 1) => `http://${ensemble.member(sid).address}/ui/${view}`,
    connect: async (login, sid, defaultAcl) => {
      const hosts = sid === undefined ? ensemble.connectString : ensemble.member(sid).address;
      const client = await connect({ servers: hosts, connectTimeoutMs: 60_000, defaultAcl });
      clients.push(client);
      if (login !== undefined) await client.addAuth('digest', login);
      return client;
    },
    sync: async (sid = 1) => {
      if (!readers.has(sid)) readers.set(sid, await servers.connect(undefined, sid));
      await readers.get(sid)!.sync('/');
    },
    stop: async () => {
      await Promise.allSettled(clients.map((client) => client.close()));
      await ensemble.remove();
    },
  };
  return servers;
}

/** Returns the login with the token that a server without `http.tokenFile` has generated. */
export async function generatedLogin(dataDir: string): Promise<ApiLoginRequest> {
  return { token: (await readFile(path.join(dataDir, 'admin.token'), 'utf8')).trim() };
}
