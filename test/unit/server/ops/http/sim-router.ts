import { randomUUID } from 'node:crypto';
import { parseConfig } from '../../../../../config/config.ts';
import type { Config } from '../../../../../config/config-type.ts';
import type { ACL } from '../../../../../protocol/generated/data.ts';
import { INT64_ZERO } from '../../../../../protocol/int64.ts';
import { OPEN_ACL_UNSAFE } from '../../../../../protocol/permission.ts';
import { AccessControl } from '../../../../../server/clients/auth/access-control.ts';
import { authenticationProviders } from '../../../../../server/clients/auth/providers.ts';
import { ServerMetrics } from '../../../../../server/metrics/server-metrics.ts';
import { type LogLevel, toLogLevel } from '../../../../../server/ops/admin/log-level.ts';
import type { ApiBackend, HistoryRunner } from '../../../../../server/ops/http/api/api-backend.ts';
import type { ApiHandlers } from '../../../../../server/ops/http/api/api-handler.ts';
import type { HttpBackend } from '../../../../../server/ops/http/http-backend.ts';
import { HttpRouter, type HttpRouterOptions } from '../../../../../server/ops/http/http-router.ts';
import { SimClock } from '../../../../sim/clock.ts';
import { SimLog } from '../../../../sim/in-process-server.ts';
import { SimCommandHost } from './sim-command-host.ts';

/** The admin token. */
export const TOKEN = 'token-of-the-operator';

export type SimRouterOptions = {
  /** Lines of zoo.cfg. */
  readonly lines?: readonly string[];
  readonly rootAcl?: readonly ACL[];
  readonly backend?: Partial<HttpBackend>;
  readonly history?: HistoryRunner;
  readonly log?: SimLog;
  /** Handlers of the console. */
  readonly routes?: ApiHandlers;
  readonly clock?: SimClock;
};

/** A server that serves, and has given no tickets. */
export const SIM_API: ApiBackend = {
  idsOfTicket: () => null,
  isMemoryLow: false,
  authorsWritten: async () => {},
  committed: async () => INT64_ZERO,
  presentRights: (_ids, paths) => new Uint8Array(paths.length),
};

export const EMPTY_HISTORY: HistoryRunner = {
  async *run() {
    yield Buffer.from('{}\n');
  },
};

const SIM_FILES = new Map(
  ['index.html', 'start-0123abcd.js', 'start-0123abcd.js.gz'].map((it) => [it, Buffer.from(it)]),
);

/** Returns what a router needs for the console. */
export function consolePorts(
  routes: ApiHandlers = {},
  clock: SimClock = new SimClock(),
): Pick<HttpRouterOptions, 'consoleRoutes' | 'consoleFiles' | 'clock' | 'newSecret'> {
  return {
    consoleRoutes: async () => routes,
    consoleFiles: async () => SIM_FILES,
    clock,
    newSecret: () => randomUUID(),
  };
}

/** Returns the configuration of a standalone server with further lines. */
export function configWith(lines: readonly string[]): Config {
  // HTTPS of the AdminServer needs stores; nothing reads them.
  const stores = ['keyStore', 'trustStore'].map((name) => `ssl.quorum.${name}.location=/${name}`);
  const text = ['dataDir=/data', 'clientPort=2181', ...stores, ...lines].join('\n');
  return parseConfig(text, { file: 'zoo.cfg', systemProperties: new Map() }).config;
}

/** Returns a router with the real schemes of authentication, before a server with a fixed state. */
export function simRouter(options: SimRouterOptions = {}): HttpRouter {
  const { lines = [], rootAcl = OPEN_ACL_UNSAFE, log = new SimLog() } = options;
  const config = configWith(lines);
  const access = new AccessControl(config, authenticationProviders(config, new ServerMetrics()));
  const backend: HttpBackend = {
    readiness: () => [],
    metrics: { contentType: 'text/plain; version=0.0.4', render: async () => 'uptime 1\n' },
    insecureAdminCount: { add: () => {} },
    commands: new SimCommandHost(),
    vitals: { word: () => '', wallMs: () => 0, loaded: null },
    blame: null,
    backups: null,
    authorization: { access, rootAcl: () => rootAcl },
    api: SIM_API,
    ...options.backend,
  };
  let level: LogLevel = 'info';
  return new HttpRouter({
    config,
    hostNames: { own: [], allowed: config.http?.allowedHosts ?? [] },
    token: () => TOKEN,
    backend: () => backend,
    ...consolePorts(options.routes, options.clock),
    history: options.history ?? EMPTY_HISTORY,
    log,
    logLevel: {
      get level() {
        return level;
      },
      setLevel: (name) => {
        level = toLogLevel(name);
      },
    },
  });
}
