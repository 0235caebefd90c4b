import { randomBytes, X509Certificate } from 'node:crypto';
import { EventEmitter } from 'node:events';
import { hostname } from 'node:os';
import type { AdminTls, Config, HttpConfig } from '../../../config/config-type.ts';
import { possibleClientTls } from '../../../config/secure-port.ts';
import type { FirstRun } from '../../../history/files/first-run.ts';
import type { Horizon } from '../../../history/reader/recent-history.ts';
import { siblingModule } from '../../../lib/io/sibling-module.ts';
import type { Log } from '../../../lib/log.ts';
import { readCertificate } from '../../../security/tls/certificate.ts';
import { loadRevocation, loadTls } from '../../../security/tls/io/load-tls.ts';
import { RevocationCheck } from '../../../security/tls/io/revocation-check.ts';
import type { RevocationSettings, StoreFile } from '../../../security/tls/tls-settings.ts';
import { dataDirectories } from '../../../storage/files/data-directories.ts';
import { memoryBytes } from '../../../storage/io/memory-size.ts';
import { ApiError } from '../../../subtree/api/api-error.ts';
import { schemesOf } from '../../clients/auth/providers.ts';
import { adminTokenFile } from '../../clients/secrets/secret-store.ts';
import { limitedLog } from '../../limited-log.ts';
import type { LogLevelControl } from '../../ops/admin/log-level.ts';
import type { ConsoleParts } from '../../ops/backend/console-parts.ts';
import type { ApiHandlers } from '../../ops/http/api/api-handler.ts';
import type { EnsembleApi } from '../../ops/http/api/ensemble/ensemble-api.ts';
import { parseCredentials } from '../../ops/http/credentials.ts';
import type { HttpBackend } from '../../ops/http/http-backend.ts';
import type { HttpRequest } from '../../ops/http/http-message.ts';
import { HttpRouter } from '../../ops/http/http-router.ts';
import type { TlsFamilies } from '../../ops/prometheus/tls-families.ts';
import { SystemClock } from '../system-clock.ts';
import { consoleFiles } from './console-files.ts';
import { HISTORY_THREAD_TIMES, HistoryThread } from './history-thread.ts';
import { HttpPort, type HttpPortOptions, type RunningRequest } from './http-port.ts';
import type { ServerEnsembleParts } from './server-ensemble.ts';
import { readTokenFile } from './token-file.ts';

/** Heap of the thread that reads the history: an eighth of the memory, within these limits. */
const HISTORY_HEAP_MEGABYTES = { min: 64, max: 512 } as const;
const SECRET_BYTES = 24;
const HOUR_MS = 3_600_000;

/** The HTTP side of a running server. */
export type HttpService = {
  readonly port: HttpPort;
  /**
   * Calls `change`, which changes the configuration, and ends the logins and running requests that
   * lose a right by it. Returns the number of those requests.
   */
  readonly changeAccess: (change: () => void) => number;
};

/**
 * Starts to answer HTTP requests: on connections that the client port hands over, and on the ports
 * that the configuration asks for.
 */
export async function startHttp(
  config: Config,
  http: HttpConfig,
  {
    log,
    control,
    tls,
    whenReported,
  }: Required<Pick<HttpPortOptions, 'log' | 'whenReported'>> & {
    readonly control: LogLevelControl;
    readonly tls: TlsFamilies;
  },
  backend: () => HttpBackend,
  forConsole: Pick<ServerEnsembleParts, 'warnings' | 'clientPort'> & {
    /** Needs the loaded data. */
    readonly parts: () => ConsoleParts;
    /** Needs a server that has begun to serve. */
    readonly firstRun: () => Promise<FirstRun>;
  },
): Promise<HttpService> {
  const clock = new SystemClock();
  // Log for what clients can cause.
  const clientLog = limitedLog(log, clock);
  const history = historyThread(config, clientLog, async () => ({
    sinceMs: clock.wallMs() - http.openHistoryHours * HOUR_MS,
    firstRun: await forConsole.firstRun(),
  }));
  let ensemble: EnsembleApi | null = null;
  let consoleRoutes: ApiHandlers | null = null;
  const router = new HttpRouter({
    config,
    hostNames: {
      own: [
        hostname(),
        ...[config.clientPortAddress, config.secureClient?.address].flatMap((it) => it ?? []),
        ...config.servers.flatMap(({ addresses }) => addresses.map(({ host }) => host)),
      ],
      get allowed() {
        return http.allowedHosts;
      },
    },
    token: () => readToken(adminTokenFile(config), clientLog),
    backend,
    history,
    consoleRoutes: async () => {
      const entry = await import('./console-entry.ts').catch((error: Error) => {
        clientLog.error({ reason: error.message }, 'cannot load the routes of the console');
        const problem = 'the server cannot load the code of its console';
        throw new ApiError('UNAVAILABLE', problem, 'if Okapi was upgraded, restart the server');
      });
      const loaded = (): ConsoleParts | null =>
        backend().api === null ? null : forConsole.parts();
      ensemble ??= entry.serverEnsembleApi({ ...forConsole, config, backend, loaded });
      if (backend().api === null) return ensemble.handlers;
      consoleRoutes ??= entry.serverConsoleRoutes({ ...forConsole.parts(), ensemble, history });
      return consoleRoutes;
    },
    consoleFiles: consoleFiles(),
    clock,
    newSecret: () => randomBytes(SECRET_BYTES).toString('base64url'),
    log: clientLog,
    logLevel: control,
  });
  const { admin, adminTls, metrics } = http;
  const port = new HttpPort({
    answer: async (request, listener) => {
      const isForeign =
        listener === 'admin' && (await hasForeignCertificate(request, config, clientLog));
      return router.answer(isForeign ? { ...request, certificate: null } : request, listener);
    },
    whenReported,
    idleTimeoutMs: http.idleTimeoutMs,
    onTlsContext: (context) => tls.set('admin', context),
    onInsecureAdmin: () => backend().insecureAdminCount.add(1),
    log,
  });
  if (admin !== null) await port.listen('admin', admin, { key: 'admin.serverPort', tls: adminTls });
  if (metrics !== null) {
    await port.listen('metrics', metrics, { key: 'metricsProvider.httpPort', tls: null });
  }
  const changeAccess: HttpService['changeAccess'] = (change) => {
    const rightsOf = ({ request, kind }: RunningRequest) => router.rightsOf(request, kind);
    const before = port.running.map((it) => [it, rightsOf(it)] as const);
    change();
    router.endRefusedLogins();
    const ended = before.filter(([it, rights]) => {
      const kept = new Set(rightsOf(it));
      // A request can have lost its rights earlier, as when the content of the token file changed.
      return kept.size === 0 || !rights.every((right) => kept.has(right));
    });
    for (const [{ end }] of ended) end();
    return ended.length;
  };
  return { port, changeAccess };
}

function historyThread(config: Config, log: Log, horizon: () => Promise<Horizon>): HistoryThread {
  const { min, max } = HISTORY_HEAP_MEGABYTES;
  const options = {
    ...HISTORY_THREAD_TIMES,
    horizon,
    entry: siblingModule('./history-worker', import.meta.url),
    heapMegabytes: Math.min(max, Math.max(min, Math.floor(memoryBytes() / 8 / 2 ** 20))),
    workerData: {
      directories: dataDirectories(config),
      diskLowWaterBytes: config.diskLowWaterBytes,
      schemes: schemesOf(config),
      skipAcl: config.skipAcl,
    },
  };
  return new HistoryThread(options, log);
}

/** Returns whether a request authorizes with a certificate that the client ports do not trust. */
async function hasForeignCertificate(
  { certificate, headers }: HttpRequest,
  config: Config,
  log: Log,
): Promise<boolean> {
  const tls = config.http?.adminTls ?? null;
  if (certificate === null || tls === null) return false;
  const credentials = parseCredentials(headers['authorization'] ?? '');
  if (credentials.kind !== 'user' || credentials.scheme !== 'x509') return false;
  try {
    const revocation = possibleClientTls(config)?.settings.revocation;
    return !(await isTrustedAsClient(certificate, tls, revocation));
  } catch (error) {
    log.error({ reason: (error as Error).message }, 'cannot check the certificate of a request');
    return true;
  }
}

/** Reads the token at each request, so that it can be changed without a restart. */
function readToken(file: string, log: Log): string | null {
  const facts = readTokenFile(file);
  if ('token' in facts) return facts.token;
  log.error({ file, reason: facts.problem }, 'cannot use the token file; no token is valid');
  return null;
}

/**
 * Returns whether a certificate that the port of the AdminServer has verified with the trust store
 * of the members is also that of a client. Only then is its subject an identity of the scheme
 * `x509`, as in Apache's `X509AuthenticationProvider`. Reads both trust stores, and the revocation
 * lists of clients. With such lists, the issuer itself must be in the trust store of clients.
 *
 * @param certificate in DER
 * @throws KeyStoreError
 */
export async function isTrustedAsClient(
  certificate: Uint8Array,
  tls: AdminTls,
  clientRevocation?: RevocationSettings,
): Promise<boolean> {
  const { settings, clientTrustStore } = tls;
  if (clientTrustStore === null) return true;
  const read = async (trustStore: StoreFile | null): Promise<readonly X509Certificate[]> => {
    const { ca = [] } = await loadTls({ ...settings, keyStore: null, trustStore });
    return ca.map((pem) => new X509Certificate(pem));
  };
  const [ofMembers, ofClients] = await Promise.all([
    read(settings.trustStore),
    read(clientTrustStore),
  ]);
  const isListed = ({ raw }: X509Certificate): boolean =>
    ofClients.some((it) => it.raw.equals(raw));
  const own = new X509Certificate(certificate);
  const isIssuer = (it: X509Certificate): boolean =>
    it.ca && own.checkIssued(it) && own.verify(it.publicKey);
  const issuer = ofClients.find(isIssuer);
  const path = isListed(own) ? [own] : issuer && [own, issuer];
  if (clientRevocation === undefined) {
    // The handshake has verified the chain up to one of `ofMembers`.
    return path !== undefined || (ofMembers.length > 0 && ofMembers.every(isListed));
  }
  if (path === undefined) return false;
  const lists = await loadRevocation(clientRevocation);
  const distrust = await new RevocationCheck({ ...lists, allowSha1: settings.allowSha1 }).check({
    // There is no connection to watch, as each request is checked.
    socket: Object.assign(new EventEmitter(), { destroyed: true }),
    path: path.map(({ raw }) => readCertificate(raw)),
    onRevoked: () => {},
  });
  return distrust === null;
}
