import { isSrvName, parseConnectString } from '../../../client/connect-string.ts';
import type { OkapiClient } from '../../../client/okapi-client.ts';
import type { ApiClient } from '../../command/api-client.ts';
import {
  DEFAULT_SERVER,
  SERVER_VARIABLE,
  type Target,
  type TargetArguments,
  type TargetOptions,
} from '../../command/context.ts';
import { InvocationError } from '../../command/exit.ts';
import { chosenServers } from '../login/chosen-servers.ts';
import { findLogin } from '../login/io/find-login.ts';
import type { Login } from '../login/login.ts';
import { systemEnsemblePorts } from '../members/io/system-ensemble-ports.ts';
import { findServerAccess } from '../tls/io/find-server-access.ts';
import type { ServerAccess } from '../tls/io/server-access.ts';
import { openSession } from './open-session.ts';

/** A target with what a command needs to start clients of its own. */
export type SystemTarget = Target & {
  readonly access: ServerAccess;
  readonly login: Login;
  /** Opens a session with other servers, as `connect` does. */
  connectTo(servers: string): Promise<OkapiClient>;
};

const REQUEST_TIMEOUT_MS = 30_000;
/** A server writes a whole snapshot to its disk before it sends the first byte. */
const DOWNLOAD_TIMEOUT_MS = 30 * 60_000;

/**
 * Finds servers, TLS settings and credentials in the options, the environment and the client
 * configuration.
 *
 * @param onSession receives each session that is opened, and has to close it
 * @param givenAccess replaces the client configuration
 * @throws InvocationError
 */
export async function openTarget(
  args: TargetArguments,
  options: TargetOptions,
  onSession: (session: OkapiClient) => void,
  givenAccess?: ServerAccess,
): Promise<SystemTarget> {
  const { isOneServer = false, requestTimeoutMs = REQUEST_TIMEOUT_MS } = options;
  const access = givenAccess ?? (await findServerAccess(args['client-configuration']));
  const login = await findLogin(args, access, options.ignoredAuth);
  const listed = access.defaults?.servers ?? null;
  const variable = process.env[SERVER_VARIABLE]?.trim() || null;
  const preset = variable ?? listed;
  if (
    isOneServer &&
    args.server === null &&
    preset !== null &&
    (preset.includes(',') || isSrvName(preset))
  ) {
    const source = variable === null ? 'the client configuration' : SERVER_VARIABLE;
    throw new InvocationError(
      `${source} lists several servers (${preset}); name one with --server`,
    );
  }
  const connectString = options.servers ?? chosenServers(args.server ?? variable, listed);
  const servers = connectString ?? DEFAULT_SERVER;
  const { identity } = login;
  const connect = async (to: string): Promise<OkapiClient> => {
    const settings = { ...options.sessionOptions, servers: to, tls: access.tls, requestTimeoutMs };
    const session = await openSession(settings, login);
    onSession(session);
    return session;
  };
  const httpClient = () => import('../http/io/http-client.ts');
  const openApi = async (session: OkapiClient): Promise<ApiClient> =>
    (await import('../http/io/open-api.ts')).openApi(session, { login, access });
  return {
    access,
    login,
    connectString,
    auth: identity === null ? args.auth : `${identity.scheme}:${identity.id}`,
    connect: () => connect(servers),
    connectTo: connect,
    openApi: async (session) => openApi(session ?? (await connect(servers))),
    openApiOf: async (server) => openApi(await connect(server)),
    http: async (method, path, server = servers) =>
      (await httpClient()).askOverHttp(server, { method, path, access, login }),
    download: async (path, server, read) => {
      const question = { method: 'GET', path, access, login, timeoutMs: DOWNLOAD_TIMEOUT_MS };
      return (await httpClient()).readOverHttp(server, question, read);
    },
    openLinks: async () => {
      await login.authorization();
      const { serverLinks } = await import('../http/io/server-links.ts');
      const ports = { login, access: access.renewed ?? (async () => access) };
      return serverLinks(parseConnectString(servers).endpoints, ports);
    },
    servers: systemEnsemblePorts(access),
  };
}
