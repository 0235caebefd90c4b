import type { Config } from '../../../config/config-type.ts';
import { wordsAllowed } from '../../../config/four-letter-words.ts';
import { toServerId } from '../../../election/membership/server-id.ts';
import { toPlural } from '../../../lib/text/quantities.ts';
import { CONFIG_PATH, ROOT_PATH } from '../../../protocol/path.ts';
import { Permission } from '../../../protocol/permission.ts';
import type { DataTree } from '../../../storage/tree/data-tree.ts';
import { AccessControl } from '../../clients/auth/access-control.ts';
import { IpProvider } from '../../clients/auth/ip-provider.ts';
import type { HttpListenerKind } from '../admin/access.ts';
import { COMMAND_ROUTES } from '../http/access-table.ts';
import { apiOfferOf, openRoutes } from '../http/open-routes.ts';
import { listeningEndpointsOf, ownLineOf } from './listening-endpoints.ts';

/** The znodes of a server. */
export type AclSource = Pick<DataTree, 'find' | 'acl'>;

/** What a port gives to a client without any secret. */
type OpenPort = {
  /** Null if it depends on an unknown `myid`. */
  readonly port: number | null;
  /** Null for all interfaces. */
  readonly host: string | null;
  readonly offers: readonly string[];
};

const PERMISSION_NAMES = ['READ', 'WRITE', 'CREATE', 'DELETE', 'ADMIN'] as const;
/** An ACL that admits both addresses of a pair is taken to admit all addresses. */
const ADDRESS_PAIRS = [
  ['0.0.0.0', '255.255.255.255'],
  ['::', 'ffff::'],
] as const;
/** Stands for probes, metrics, and the words and commands that show no clients, paths or settings. */
const STATUS = 'status';
const REPLICATION = 'all data, writes';

/**
 * Returns in one line what a server offers to clients without a password, certificate or token, as
 * in `port 2181 (sessions, all rights on /, status), port 3888 (votes)`. Ports that are bound to a
 * loopback address come last, after `on this machine only:`.
 *
 * @param tree null if the data is unknown; the line then says nothing about ACLs
 */
export function openAccessText(config: Config, tree: AclSource | null): string {
  const ports = openPorts(config, tree);
  const textOf = (isLocal: boolean): string => {
    const texts = ports
      .filter(({ host }) => isLoopback(host) === isLocal)
      .map(({ port, offers }) => {
        const name = port === null ? 'the ports of the server line' : `port ${port}`;
        return `${name} (${[...new Set(offers)].join(', ')})`;
      });
    return [...new Set(texts)].join(', ');
  };
  const local = textOf(true);
  return (
    [textOf(false), local && `on this machine only: ${local}`].filter(Boolean).join('; ') ||
    'nothing'
  );
}

/** Returns the ports of `openAccessText` that other machines can reach. */
export function portsOpenToNetwork(config: Config): readonly number[] {
  const reachable = openPorts(config, null).filter(({ host }) => !isLoopback(host));
  return [...new Set(reachable.flatMap(({ port }) => port ?? []))];
}

/** Returns whether only this machine can reach the client ports. */
export function hasOnlyLocalClients({ clientPortAddress, secureClient }: Config): boolean {
  return (
    isLoopback(clientPortAddress) && (secureClient === null || isLoopback(secureClient.address))
  );
}

function openPorts(config: Config, tree: AclSource | null): OpenPort[] {
  const ports = [...clientPorts(config, tree), ...httpPorts(config, tree), ...peerPorts(config)];
  return ports.filter(({ offers }) => offers.length > 0);
}

function clientPorts(config: Config, tree: AclSource | null): OpenPort[] {
  const { clientPort, clientPortAddress, secureClient, clientTls } = config;
  const isListed = (word: string): boolean => config.fourLetterWords.has(word);
  // If a whitelist names them, `stat` lists the clients, and `mntr` has names of znodes.
  const detailed = [
    ...(config.hasWordWhitelist ? ['stat', 'mntr'] : []),
    ...wordsAllowed('if listed'),
  ];
  const words = detailed.filter(isListed);
  const wordsText = words.length === detailed.length ? '*' : words.join(' ');
  const offers = (listener: HttpListenerKind): string[] => [
    ...sessionOffers(config, tree),
    ...(wordsAllowed('by default').some(isListed) ? [STATUS] : []),
    ...(words.length === 0 ? [] : [`four-letter words ${wordsText}`]),
    ...httpOffers(config, listener, tree),
  ];
  const ports: OpenPort[] = [];
  if (clientPort >= 0) {
    ports.push({ port: clientPort, host: clientPortAddress, offers: offers('client') });
  }
  if (secureClient !== null && clientTls?.clientAuth !== 'need') {
    const { port, address: host } = secureClient;
    ports.push({ port, host, offers: offers('secureClient') });
  }
  return ports;
}

function sessionOffers(config: Config, tree: AclSource | null): string[] {
  const { enforceAuth, ensemble, skipAcl, reconfigEnabled } = config;
  const own = ownLineOf(config);
  if (own !== null && ensemble?.witnesses.has(toServerId(own.id)) === true) return [];
  // Every connection has the scheme ip, and the scheme digest accepts every password.
  const isFree = !enforceAuth.enabled || enforceAuth.schemes.includes('ip');
  if (!isFree && !enforceAuth.schemes.includes('digest')) return [];
  const offers = [isFree ? 'sessions' : 'sessions with any digest password'];
  const ofRoot = openPermissions(config, tree, ROOT_PATH);
  if (skipAcl) offers.push('all znodes because of skipACL');
  else if (ofRoot.length === PERMISSION_NAMES.length) offers.push('all rights on /');
  else if (ofRoot.length > 0) offers.push(`${ofRoot.join(' ')} on /`);
  const ofConfig = openPermissions(config, tree, CONFIG_PATH);
  const mayReconfig = ofConfig.includes('write') || ofConfig.includes('admin');
  return reconfigEnabled && ensemble !== null && mayReconfig ? [...offers, 'reconfig'] : offers;
}

/** Returns the permissions that every client has on a znode, as far as they are known. */
function openPermissions({ skipAcl }: Config, tree: AclSource | null, path: string): string[] {
  const node = tree?.find(path) ?? -1;
  if (!skipAcl && node < 0) return [];
  const acl = tree === null || node < 0 ? [] : tree.acl(node);
  const access = new AccessControl({ skipAcl }, [new IpProvider()]);
  return PERMISSION_NAMES.filter((name) =>
    ADDRESS_PAIRS.some((pair) =>
      pair.every((id) => access.permits(acl, Permission[name], [{ scheme: 'ip', id }])),
    ),
  ).map((name) => name.toLowerCase());
}

function httpPorts(config: Config, tree: AclSource | null): OpenPort[] {
  return (['admin', 'metrics'] as const).flatMap((listener) => {
    const address = config.http?.[listener] ?? null;
    if (address === null) return [];
    return [{ port: address.port, host: address.host, offers: httpOffers(config, listener, tree) }];
  });
}

function httpOffers(config: Config, listener: HttpListenerKind, tree: AclSource | null): string[] {
  const routes = openRoutes(config).find((it) => it.listener === listener && !it.needsCertificate);
  if (routes === undefined) return [];
  const http = config.http!;
  const commands = COMMAND_ROUTES.filter(
    ({ name, access }) =>
      !access.isStatus && routes.commands.includes(`${http.commandUrl}/${name}`),
  );
  const commandCount = new Set(commands.map(({ name }) => name)).size;
  const hasSessions = sessionOffers(config, tree).length > 0;
  const api = routes.api
    .filter(({ topic }) => topic !== 'status' && topic !== 'login')
    .filter(({ access }) => hasSessions || access[listener] !== 'ACLs');
  return [
    STATUS,
    ...(commandCount === 0 ? [] : [toPlural(commandCount, 'admin command')]),
    ...api.map((route) => apiOfferOf(route, http)),
  ];
}

function peerPorts(config: Config): OpenPort[] {
  const { tls, sasl } = config.ensemble ?? {};
  const needsCertificate = tls?.clientAuth === 'need' && !tls.acceptsPlainText;
  if (config.ensemble === null || needsCertificate || sasl?.isRequired === true) return [];
  if (ownLineOf(config) === null)
    return [{ port: null, host: null, offers: ['votes', REPLICATION] }];
  return listeningEndpointsOf(config).flatMap(({ role, host, port }) =>
    role === 'clients'
      ? []
      : [{ port, host, offers: [role === 'elections' ? 'votes' : REPLICATION] }],
  );
}

/** Other names are not resolved, and count as reachable. */
function isLoopback(host: string | null): boolean {
  return /^(localhost|127(\.\d+){3}|\[?(::|(0:){7})1\]?)$/i.test(host ?? '');
}
