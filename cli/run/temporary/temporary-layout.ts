import path from 'node:path';
import { digestId } from '../../../client/digest-id.ts';
import { asAscii } from '../../../config/properties.ts';

/** Temporary servers listen on this address only. */
export const LOOPBACK = '127.0.0.1';
export const MAX_MEMBERS = 9;

/** Ports of one server: for clients, for data between members, and for elections. */
export type ServerPorts = Readonly<Record<'client' | 'quorum' | 'election', number>>;

/** A server of a temporary ensemble. */
export type TemporaryServer = {
  readonly id: number;
  /** `host:port` for clients. */
  readonly address: string;
  /** Its server line without a role, as `okapi member add` takes it. */
  readonly line: string;
  readonly configFile: string;
  readonly logFile: string;
};

/** Where everything of a temporary ensemble is. */
export type TemporaryLayout = {
  readonly directory: string;
  /** The servers that are started, by ascending id. */
  readonly members: readonly TemporaryServer[];
  /** A server whose files are prepared for `okapi member add`; null beside a standalone server. */
  readonly spare: TemporaryServer | null;
  readonly connectString: string;
  /** Client configuration with the members and the login of the super user. */
  readonly clientConfiguration: string;
  /** The login of the super user, as in `digest:super:password`. */
  readonly auth: string;
  /** The text of each file, by path. */
  readonly files: ReadonlyMap<string, string>;
};

/**
 * Lays out a temporary ensemble in a directory.
 *
 * @param ports of each member and then of the spare server; a single entry is a standalone server
 * @param password of the super user
 * @param settings values of `zoo.cfg` by key, which replace the defaults
 */
export function temporaryLayout(
  directory: string,
  ports: readonly ServerPorts[],
  password: string,
  settings: ReadonlyMap<string, string> = new Map(),
): TemporaryLayout {
  const files = new Map<string, string>();
  const isStandalone = ports.length === 1;
  const memberCount = isStandalone ? 1 : ports.length - 1;
  const lineOf = (index: number, role: string = ''): string => {
    const { client, quorum, election } = ports[index]!;
    return `server.${index + 1}=${LOOPBACK}:${quorum}:${election}${role};${LOOPBACK}:${client}`;
  };
  const ensembleKeys = [
    'initLimit=10',
    'syncLimit=5',
    'reconfigEnabled=true',
    'standaloneEnabled=false',
    ...ports.slice(0, memberCount).map((_, index) => lineOf(index)),
  ];
  const servers = ports.map(({ client }, index): TemporaryServer => {
    const id = index + 1;
    // `okapi member add` gives further servers directories of this form.
    const dataDir = path.join(directory, `okapi-${id}`);
    const configFile = path.join(dataDir, 'zoo.cfg');
    const keys = [
      `dataDir=${asAscii(dataDir)}`,
      'tickTime=2000',
      'maxClientCnxns=0',
      // Tests run many servers side by side, each with little load.
      'socketThreads=0',
      '4lw.commands.whitelist=*',
      `DigestAuthenticationProvider.superDigest=${digestId('super', password)}`,
      ...(isStandalone ? [`clientPortAddress=${LOOPBACK}`, `clientPort=${client}`] : ensembleKeys),
      ...(index < memberCount ? [] : [lineOf(index, ':observer')]),
    ].filter((line) => !settings.has(line.slice(0, line.indexOf('='))));
    for (const [key, value] of settings) keys.push(`${key}=${asAscii(value)}`);
    files.set(configFile, `${keys.join('\n')}\n`);
    if (!isStandalone) files.set(path.join(dataDir, 'myid'), `${id}\n`);
    // `okapi start` appends to this file, too.
    const logFile = path.join(dataDir, 'zookeeper_server.out');
    return { id, address: `${LOOPBACK}:${client}`, line: lineOf(index), configFile, logFile };
  });
  const members = servers.slice(0, memberCount);
  const connectString = members.map(({ address }) => address).join();
  const clientConfiguration = path.join(directory, 'client.cfg');
  const auth = `digest:super:${password}`;
  files.set(path.join(directory, 'auth'), `${auth}\n`);
  files.set(clientConfiguration, `okapi.servers=${connectString}\nokapi.authFile=auth\n`);
  const spare = servers[memberCount] ?? null;
  return { directory, members, spare, connectString, clientConfiguration, auth, files };
}
