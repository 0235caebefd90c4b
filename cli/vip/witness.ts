import { ConfigError } from '../../config/config-error.ts';
import { asAscii } from '../../config/properties.ts';
import { bracketed } from '../../election/membership/server-line.ts';
import { scriptWord, shellWord } from '../../lib/text/shell-word.ts';
import type { StoreFile, TlsSettings } from '../../security/tls/tls-settings.ts';
import { VIP_ROOT } from '../../vip/lease/lease-paths.ts';
import { PEER_PORT } from '../../vip/lease/peer-message.ts';
import { type Arguments, type Declaration, defineCommand } from '../command/command.ts';
import { InvocationError } from '../command/exit.ts';
import type { VipPorts } from '../command/vip-ports.ts';
import { parseClientConfiguration } from '../connect/tls/client-configuration.ts';
import { systemdUnit } from '../run/service/systemd-unit.ts';
import { vipUnit } from '../run/service/vip-unit.ts';
import { DEFAULT_FILE } from './site.ts';
import {
  loginCommands,
  readSecretCommands,
  SASL_LINES,
  SECRET_FILE,
  VIP_CLIENT_FILE,
} from './witness-secret.ts';

const DATA = '/var/lib/okapi';
const ZOO_CFG = '/etc/okapi/zoo.cfg';
const UNITS = '/etc/systemd/system';
const CLIENT_PORT = 2181;
const SECURE_CLIENT_PORT = 2281;
const QUORUM_PORT = 2888;
const ELECTION_PORT = 3888;
/** Two machines, and the witness. */
const HOST_COUNT = 3;

/** Sets up an ensemble for two machines. */
const TEXT = {
  name: 'vip witness',
  description:
    'Prints the shell commands that set up and start an ensemble on two machines and a small ' +
    'third one, the witness. The witness holds no address, but is a full server with data. It ' +
    'has the highest ID, so it usually leads, and losing one of the other two causes no ' +
    'election.\n\n' +
    'Okapi must be installed at the same path on all three. The commands for the first machine ' +
    `create the shared secret ${SECRET_FILE}; copy it to the other two before you set them up. ` +
    'Then run okapi vip install on the two main machines, the backup first. okapi vip and its ' +
    `subcommands log in using ${VIP_CLIENT_FILE}.\n\n` +
    `Firewalls must allow TCP ${QUORUM_PORT} and ${ELECTION_PORT} among the three, and TCP ` +
    `${CLIENT_PORT} (with TLS: ${SECURE_CLIENT_PORT}) from the two main machines to all three. ` +
    `on_ensemble_loss ask_peers needs UDP ${PEER_PORT} between the two.\n\n` +
    'With --client-configuration, all connections use TLS, including those between servers. Each ' +
    'machine needs that file, its own key store with a certificate for its host, and the trust ' +
    'store, all at the same paths. The okapi user must be able to read the stores.',
  operands: {
    host: {
      describe: 'names or addresses of the two machines, followed by the witness',
      isRepeated: true,
    },
  },
  options: {
    for: { value: 'host', describe: 'print the commands for this machine only' },
    'client-configuration': {
      value: 'file',
      describe: 'use TLS with the stores set in this file; default: plaintext with a shared secret',
    },
    open: { describe: 'without TLS, accept any client or server' },
  },
  examples: [
    ['vip witness ka1 ka2 w1', 'see what each machine needs'],
    ['vip witness ka1 ka2 w1 --for ka1 | sudo sh', 'set up ka1'],
    ['vip witness ka1 ka2 w1 --client-configuration /etc/okapi/client.cfg', 'the same with TLS'],
  ],
} as const satisfies Declaration;

/** How all connections are secured. */
type Tls = {
  /** Path of the client configuration. */
  readonly file: string;
  /** Lines of zoo.cfg without their prefix. */
  readonly lines: readonly string[];
  /** Files that the servers read. */
  readonly files: readonly string[];
};

type Setup = {
  readonly hosts: readonly string[];
  readonly program: readonly string[];
  readonly tls: Tls | null;
  /** Whether clients and servers log in by SASL. */
  readonly hasSecret: boolean;
};

export const vipWitness = defineCommand(TEXT, async (args, context) => {
  const ports = await context.openVip(args);
  const { out, program } = ports;
  const hosts = args.host;
  const only = args.for;
  if (hosts.length !== HOST_COUNT || new Set(hosts).size !== HOST_COUNT) {
    throw new InvocationError(
      'name two machines and the witness, as in okapi vip witness ka1 ka2 w1',
    );
  }
  const invalid = hosts.find((host) => !/^[\w.:-]+$/.test(host));
  if (invalid !== undefined) throw new InvocationError(`${invalid} is not a host`);
  if (only !== null && !hosts.includes(only)) {
    throw new InvocationError(`--for ${only}: write one of ${hosts.join(', ')}`);
  }
  const tls = await readTls(args, ports);
  if (tls !== null && args.open) {
    throw new InvocationError('--open and TLS exclude each other; remove --open');
  }
  const setup = { hosts, program, tls, hasSecret: tls === null && !args.open };
  const texts = (only === null ? hosts : [only]).map((it) => commandsFor(hosts.indexOf(it), setup));
  out.line(texts.join('\n\n'));
  return 0;
});

/**
 * Reads the client configuration. Returns null if connections use plain text.
 *
 * Ignores $OKAPI_CLIENT_CONFIGURATION: that says how this machine connects, not what to set up.
 */
async function readTls(args: Arguments<typeof TEXT>, { files }: VipPorts): Promise<Tls | null> {
  const file = args['client-configuration'];
  if (!file) return null;
  const content = await files.read(file);
  if (content.kind !== 'text') {
    const reason = content.kind === 'unreadable' ? content.reason : 'there is no such file';
    throw new InvocationError(`cannot read ${file}: ${reason}`);
  }
  const settings = settingsIn(content.text, file);
  if (settings === null) return null;
  const { keyStore, trustStore, clientKeyStore, revocation, allowSha1 } = settings;
  if (keyStore === null || trustStore === null) {
    throw new InvocationError(
      `${file} must name a key store and a trust store, with which the servers check each other`,
    );
  }
  const paths = [keyStore, trustStore, clientKeyStore]
    .flatMap((store) => [store?.path, store?.passwordPath])
    .concat(revocation?.path ?? [])
    .filter((path) => path !== undefined);
  const relative = [file, ...paths].find((path) => !path.startsWith('/'));
  if (relative !== undefined) {
    throw new InvocationError(`${relative}: write the whole path, which counts on all machines`);
  }
  const lines = [
    ...storeLines('keyStore', keyStore),
    ...storeLines('trustStore', trustStore),
    ...(clientKeyStore ? storeLines('client.keyStore', clientKeyStore) : []),
    ...(revocation?.fetches === true ? ['crl=true'] : []),
    ...(revocation?.path ? [`crl.location=${asAscii(revocation.path)}`] : []),
    ...(allowSha1 === true ? ['allowSha1=true'] : []),
  ];
  return { file, lines, files: paths };
}

function settingsIn(text: string, file: string): TlsSettings | null {
  try {
    return parseClientConfiguration(text, file).tls;
  } catch (error) {
    throw error instanceof ConfigError ? new InvocationError(error.message) : error;
  }
}

function storeLines(
  name: 'keyStore' | 'client.keyStore' | 'trustStore',
  { path, type, password, passwordPath }: StoreFile,
): readonly string[] {
  const values = { location: path, type, password: password || null, passwordPath };
  return Object.entries(values).flatMap(([key, value]) =>
    value === null || value === undefined ? [] : [`${name}.${key}=${asAscii(value)}`],
  );
}

/** Returns the commands that set up the machine with the position `at`. */
function commandsFor(at: number, { hosts, program, tls, hasSecret }: Setup): string {
  const [first, second, witness] = hosts;
  const isWitness = at === HOST_COUNT - 1;
  const access = tls === null ? '' : ` --client-configuration ${shellWord(tls.file)}`;
  const server = systemdUnit({
    command: [...program, 'server', ZOO_CFG],
    user: 'okapi',
    dataDirectories: [DATA],
    workingDirectory: null,
  });
  return [
    `# ${hosts[at]}${isWitness ? ', the witness' : ''}`,
    ...firewallLines(hosts, at, tls),
    'set -e',
    ...(hasSecret ? readSecretCommands(hosts[at]!, first!) : []),
    'id okapi >/dev/null 2>&1 || useradd --system okapi',
    `mkdir -p /etc/okapi ${DATA}`,
    `echo ${at + 1} > ${DATA}/myid`,
    `chown -R okapi ${DATA}`,
    ...(tls === null ? [] : secureCommands(tls)),
    ...(hasSecret ? loginCommands() : [`rm -f ${VIP_CLIENT_FILE}`]),
    file(
      ZOO_CFG,
      `# The ensemble of the virtual addresses of ${first} and ${second}, with the witness ${witness}.
# A leader that has vanished is replaced within a second, while the leases last.
tickTime=200
initLimit=50
syncLimit=5
dataDir=${DATA}
${clientLines(tls)}${hasSecret ? `\n${SASL_LINES}` : ''}
# For an audit log, use both lines. Without the second, the renewals of the leases fill it.
#audit.enable=true
#audit.excludeSetData=${VIP_ROOT}
${hosts.map((host, index) => `server.${index + 1}=${bracketed(host)}:${QUORUM_PORT}:${ELECTION_PORT}`).join('\n')}
`,
    ),
    file(`${UNITS}/okapi.service`, server),
    ...(isWitness ? [] : agentCommands(hosts, program, tls)),
    'systemctl daemon-reload',
    'systemctl enable --now okapi',
    // keepalived must hold the address until there is a quorum.
    ...(isWitness ? [] : [`# When all three servers run: okapi vip install${access}`]),
  ].join('\n');
}

/** Returns comments with the ports that the firewall of the machine at `at` must open. */
function firewallLines(hosts: readonly string[], at: number, tls: Tls | null): readonly string[] {
  const others = hosts.filter((_, index) => index !== at);
  const agents = others.filter((host) => host !== hosts[HOST_COUNT - 1]).join(' and ');
  const peers = `#   UDP ${PEER_PORT} from ${agents}, only for on_ensemble_loss ask_peers`;
  return [
    '# The firewall of this machine must admit:',
    `#   TCP ${QUORUM_PORT} and ${ELECTION_PORT} from ${others.join(' and ')}`,
    `#   TCP ${tls === null ? CLIENT_PORT : SECURE_CLIENT_PORT} from ${agents}`,
    ...(at === HOST_COUNT - 1 ? [] : [peers]),
  ];
}

/** Lines of zoo.cfg for clients, and for TLS between the servers. */
function clientLines(tls: Tls | null): string {
  if (tls === null) return `clientPort=${CLIENT_PORT}`;
  const stores = ['ssl.', 'ssl.quorum.'].flatMap((prefix) =>
    tls.lines.map((line) => prefix + line),
  );
  return [`secureClientPort=${SECURE_CLIENT_PORT}`, 'sslQuorum=true', ...stores].join('\n');
}

/** Checks that the server can read its files, and keeps zoo.cfg with their passwords secret. */
function secureCommands({ files }: Tls): readonly string[] {
  return [
    `for file in ${files.map(scriptWord).join(' ')}; do`,
    '  runuser -u okapi -- test -r "$file" || { echo "okapi cannot read $file" >&2; exit 1; }',
    'done',
    `install -m 640 -g okapi /dev/null ${ZOO_CFG}`,
  ];
}

function agentCommands(
  hosts: readonly string[],
  program: readonly string[],
  tls: Tls | null,
): readonly string[] {
  const port = tls === null ? CLIENT_PORT : SECURE_CLIENT_PORT;
  const ensemble = hosts.map((host) => `${bracketed(host)}:${port}`).join();
  const access = tls === null ? [] : ['--client-configuration', tls.file];
  return [
    file(`${UNITS}/okapi-vip.service`, vipUnit([...program, 'vip', ...access], null)),
    '# keepalived skips this line.',
    `grep -q '^@okapi ensemble' ${DEFAULT_FILE} || sed -i '1i @okapi ensemble ${ensemble}' ${DEFAULT_FILE}`,
  ];
}

function file(path: string, text: string): string {
  return `cat > ${path} <<'END'\n${text}END`;
}
