import assert from 'node:assert/strict';
import { mkdir, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path/posix';
import { after, test } from 'node:test';
import { type Config, parseConfig, withMyid } from '../../../../../config/config.ts';
import { MS_PER_DAY } from '../../../../../security/tls/deadlines.ts';
import type { Finding } from '../../../../../server/ops/startup/finding.ts';
import { checkStart } from '../../../../../server/ops/startup/start-checks.ts';
import type {
  PathAccess,
  PathFacts,
  StartMachine,
  TlsFacts,
} from '../../../../../server/ops/startup/start-machine.ts';
import { FileDisk } from '../../../../../storage/io/file-disk.ts';
import {
  extensions,
  type Holder,
  type IssueOptions,
  issue,
  keyStoreOf,
  listOf,
} from '../../../../support/pki.ts';
import { NEEDS_LINKS } from '../../../../support/platform.ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';
import { KnownNetwork, type NetworkFacts } from './known-network.ts';

const dir = await makeTempDir('start-checks');
after(() => dir.remove());

type Case = {
  readonly name: string;
  /**
   * Lines of zoo.cfg; `%` is a folder of the case. Default: an existing dataDir, and
   * clientPort=2181.
   */
  readonly text?: string;
  readonly myid?: string;
  /** Existing files, folders (`name/`) and links (`name -> target`). */
  readonly files?: readonly string[];
  readonly network?: NetworkFacts;
  readonly machine?: Partial<StartMachine>;
  readonly isRunning?: boolean;
  /**
   * `severity topic: what; remedy`, with `!` before findings that prevent a start, and `~` before
   * those that can disappear.
   */
  readonly says: readonly RegExp[];
};

const STANDALONE = 'dataDir=%/data\nclientPort=2181\n';
const MEMBER = `${STANDALONE}initLimit=10
syncLimit=5
server.1=10.0.0.1:2888:3888
server.2=10.0.0.2:2888:3888
server.3=10.0.0.3:2888:3888
`;
const HERE: NetworkFacts = { addresses: ['10.0.0.1'] };
const DATA = 'data/version-2/log.5';

const owned = (facts: Partial<PathAccess>) => ({
  inspect: async (): Promise<PathFacts> => ({
    kind: 'directory',
    isReadable: true,
    isWritable: true,
    isOnReadOnlyDisk: false,
    owner: 1000,
    ...facts,
  }),
});

/** A machine on which the paths that match have other facts. */
function where(pattern: RegExp, facts: PathFacts): Partial<StartMachine> {
  const machine = new KnownNetwork();
  return { inspect: async (name) => (pattern.test(name) ? facts : machine.inspect(name)) };
}

const CLOSED = { isReadable: true, isWritable: false, isOnReadOnlyDisk: false, owner: 0 };
const RECONFIG = { text: `${MEMBER}reconfigEnabled=true`, myid: '1', network: HERE };

const CONFIG_FILES: readonly Case[] = [
  {
    name: 'a zoo.cfg that reconfig cannot replace in a closed directory',
    ...RECONFIG,
    machine: where(/^\.$/, { kind: 'directory', ...CLOSED }),
    says: [/^warning configuration: zoo.cfg cannot be replaced, because its directory is not wr/],
  },
  {
    name: 'a zoo.cfg that reconfig cannot replace on a read-only file system',
    ...RECONFIG,
    machine: where(/^\.$/, { kind: 'directory', ...CLOSED, isOnReadOnlyDisk: true }),
    says: [/^warning configuration: zoo.cfg cannot be replaced, because .* read-only file system/],
  },
];

const WITNESSES: readonly Case[] = [
  {
    name: 'a witness',
    text: `${MEMBER}witness=1\n`,
    myid: '1',
    files: [DATA],
    network: HERE,
    says: [/^note witness: this server votes without data, and has no clients$/],
  },
  {
    name: 'a server with data on the directory of a witness',
    text: MEMBER,
    myid: '1',
    files: [DATA, 'data/version-2/witness.1'],
    network: HERE,
    says: [/^!error witness: .*witness.1 shows that this server was a witness.*; add its id to/],
  },
];

const DIRECTORIES: readonly Case[] = [
  { name: 'directories that are in order', files: [DATA], says: [] },
  {
    name: 'a missing directory',
    says: [/^note directories: .*data\/version-2 will be created$/],
  },
  {
    name: 'a missing directory with datadir.autocreate=false',
    text: `${STANDALONE}datadir.autocreate=false`,
    says: [
      /^!error directories: .*version-2 does not exist, and datadir.autocreate is false; create/,
    ],
  },
  {
    name: 'a link to a disk that is not mounted',
    files: ['data -> %/mnt/zk'],
    says: [
      /^!error directories: .*data is a link to .*mnt\/zk, which does not exist; mount the disk/,
    ],
  },
  {
    name: 'a file instead of a directory',
    files: ['data'],
    says: [/^!error directories: .*data is a file, but a directory is needed; name another/],
  },
  {
    name: 'a directory of another user',
    machine: { ...owned({ isWritable: false }), userId: 1001 },
    says: [
      /^!error directories: .* is not writable by this user \(1001\); it belongs to user 1000; change the owner/,
    ],
  },
  {
    name: 'a read-only file system',
    machine: owned({ isWritable: false, isOnReadOnlyDisk: true }),
    says: [/^!error directories: .* is on a read-only file system; mount it for writing; if/],
  },
  {
    name: 'a missing directory that this user cannot create',
    machine: where(/\/data$/, { kind: 'directory', ...CLOSED }),
    says: [/^!error directories: .* does not exist, and this user cannot create it in .*data; cr/],
  },
  {
    name: 'a missing directory on a read-only file system',
    machine: where(/\/data$/, { kind: 'directory', ...CLOSED, isOnReadOnlyDisk: true }),
    says: [/^!error directories: .* does not exist, and .*data is on a read-only file system; mo/],
  },
  {
    name: 'a directory that this user cannot reach',
    machine: where(/version-2$/, { kind: 'hidden' }),
    says: [/^!error directories: .*version-2 is not accessible by this user; change the owner/],
  },
  {
    name: 'data files of another user',
    files: [DATA, 'data/version-2/log.6', 'data/version-2/snapshot.4'],
    machine: where(/\/log\.\d$/, { kind: 'hidden' }),
    says: [/^error directories: .*log\.\d and 1 more: this user cannot read and write it; change/],
  },
  {
    name: 'root on the directory of a service',
    machine: { ...owned({}), userId: 0 },
    says: [
      /^warning directories: .* belongs to user 1000, but this process is root, .*; run the server as user 1000$/,
    ],
  },
];

const DATA_PLACES: readonly Case[] = [
  {
    name: 'a dataDir that is a version-2 itself',
    text: STANDALONE.replace('%/data', '%/data/version-2'),
    files: [DATA],
    says: [
      /^note directories/,
      /^!error data: .*version-2\/log\.5 is ignored, .*; write dataDir=.*\/data; or, for an empty server, create the file .*initialize$/,
    ],
  },
  {
    name: 'data files in the dataDir itself',
    files: ['data/snapshot.7'],
    says: [
      /^note directories/,
      /^!error data: .*snapshot\.7 is ignored, .*; move it to .*data\/version-2; or/,
    ],
  },
  {
    name: 'data one level below',
    files: ['data/zk/version-2/log.5'],
    says: [
      /^note directories/,
      /^!error data: there is no data in .*data, but there is in .*data\/zk; write/,
    ],
  },
  {
    name: 'nothing about data one level below when the file initialize exists',
    files: ['data/zk/version-2/log.5', 'data/initialize'],
    says: [/^note directories/],
  },
  {
    name: 'data one level above',
    files: ['version-2/log.5'],
    says: [
      /^note directories/,
      /^warning data: there is no data in .*data, but there is in .*; write dataDir=/,
    ],
  },
  {
    name: 'snapshots without the disk of the logs',
    text: `${STANDALONE}dataLogDir=%/logs`,
    files: ['data/version-2/snapshot.7'],
    says: [
      /^note directories/,
      /^!error data: .*data has snapshots, but dataLogDir=.*logs does not exist: .*; mount/,
    ],
  },
  {
    name: 'snapshots and an empty directory of logs',
    text: `${STANDALONE}dataLogDir=%/logs`,
    files: ['data/version-2/snapshot.7', 'logs/version-2/'],
    says: [/^warning data: .*data has snapshots, but dataLogDir=.*logs has no logs; check that/],
  },
  {
    name: 'the first snapshot without the disk of the logs',
    text: `${STANDALONE}dataLogDir=%/logs`,
    files: ['data/version-2/snapshot.0'],
    says: [/^note directories/, /^!error data: .*has snapshots, but dataLogDir=.* does not exist/],
  },
  {
    name: 'a forgotten dataLogDir',
    files: ['data/version-2/snapshot.0', 'logs/version-2/log.1'],
    says: [/^!error data: .*data has no transaction logs, but .*logs has: .*; write dataLogDir=/],
  },
  {
    name: 'a changed dataLogDir',
    text: `${STANDALONE}dataLogDir=%/new`,
    files: ['data/version-2/snapshot.7', 'data/logs/version-2/log.8', 'new/version-2/'],
    says: [/^!error data: .*new has no transaction logs, but .*data\/logs has: /],
  },
  {
    name: 'logs nearby that can belong to another server',
    files: ['data/version-2/snapshot.0', 'data2/version-2/snapshot.0', 'logs2/version-2/log.1'],
    says: [/^warning data: .*logs2 has; write dataLogDir=.* if they are those of this server$/],
  },
  {
    name: 'nothing about another server with snapshots and logs in one directory',
    files: ['data/version-2/snapshot.0', 'data2/version-2/snapshot.0', 'data2/version-2/log.1'],
    says: [],
  },
  {
    name: 'a new server with a directory of logs',
    text: `${STANDALONE}dataLogDir=%/logs`,
    files: ['data/version-2/snapshot.0', 'logs/version-2/'],
    says: [],
  },
];

/** A port for TLS that asks for no certificate. */
const SECURE = 'secureClientPort=2281\nssl.clientAuth=none\n';
const NETWORK: readonly Case[] = [
  { name: 'a member that is in order', text: MEMBER, myid: '1', network: HERE, says: [] },
  {
    name: 'the myid of another server',
    text: MEMBER,
    myid: '2',
    network: HERE,
    says: [
      /^!~error server lines: server\.2 is this server, by .*data\/myid, but this machine does not have its address 10\.0\.0\.2; write 1 to myid, because this machine has the address of server\.1; or, .* set quorumListenOnAllIPs=true$/,
    ],
  },
  {
    name: 'an address that is forwarded',
    text: MEMBER,
    myid: '1',
    says: [
      /^!~error server lines: .* 10\.0\.0\.1; write the number of this server to myid; or, if the/,
    ],
  },
  {
    name: 'an address that is forwarded, to a server that listens everywhere',
    text: `${MEMBER}quorumListenOnAllIPs=true`,
    myid: '1',
    says: [],
  },
  {
    name: 'names that cannot be resolved',
    text: MEMBER.replaceAll('10.0.0.', 'zk'),
    myid: '1',
    network: { ...HERE, names: { zk2: ['10.0.0.2'] } },
    says: [
      /^!~error server lines: server\.1 is this server, but its name zk1 cannot be resolved here; check/,
      /^warning server lines: names of other servers cannot be resolved here: zk3; check/,
    ],
  },
  {
    name: 'names of servers that are not declared',
    text: `${MEMBER.replaceAll('10.0.0.', 'zk')}declaredSize=2\nquorumListenOnAllIPs=true`,
    myid: '1',
    network: HERE,
    says: [/^warning server lines: names of other servers cannot be resolved here: zk2;/],
  },
  {
    name: 'a second address of another machine',
    text: MEMBER.replace('10.0.0.1:2888:3888', '10.0.0.1:2888:3888|zk1:2888:3888'),
    myid: '1',
    network: HERE,
    says: [/^warning server lines: server\.1 is this server, but its name zk1 cannot/],
  },
  {
    name: 'an own name that resolves to a loopback address',
    text: MEMBER.replace('10.0.0.1', 'zk1'),
    myid: '1',
    network: { names: { zk1: ['127.0.1.1'] } },
    says: [
      /^warning server lines: .* zk1 resolves to 127\.0\.1\.1 here, which other machines cannot reach; map/,
    ],
  },
  {
    name: 'the key that keeps the passwords of Apache ZooKeeper',
    text: `${MEMBER}apacheSessionPasswords=true`,
    myid: '1',
    network: HERE,
    says: [/^warning sessions: with apacheSessionPasswords=true, any client .*; remove the key/],
  },
  {
    name: 'ports that are in use',
    text: `${MEMBER}observerMasterPort=2191`,
    myid: '1',
    network: { ...HERE, ports: { 2181: 'in use', 2888: 'in use', 3888: 'in use', 2191: 'in use' } },
    says: [
      /^!error ports: port 2181 for clients \(clientPort\) is in use by another process; stop that process, or set another clientPort$/,
      /^!~error ports: port 3888 at 10\.0\.0\.1 for elections \(server\.1\) is in use .*; check myid, stop that process, or set another port/,
      /^!~error ports: port 2888 at 10\.0\.0\.1 for followers/,
      /^warning ports: port 2191 at 10\.0\.0\.1 for observers \(observerMasterPort\) is in use/,
    ],
  },
  {
    name: 'nothing about ports of the running server',
    text: MEMBER,
    myid: '1',
    network: { ...HERE, ports: { 2181: 'in use', 2888: 'in use', 3888: 'in use' } },
    isRunning: true,
    says: [],
  },
  {
    name: 'nothing about the port for followers of an observer',
    text: MEMBER.replace('2888:3888', '2888:3888:observer'),
    myid: '1',
    network: { ...HERE, ports: { 2888: 'in use' } },
    says: [],
  },
  {
    name: 'one port for two purposes',
    text: MEMBER.replace('clientPort=2181', 'clientPort=2888'),
    myid: '1',
    network: HERE,
    says: [
      /^!error ports: port 2888 is for clients \(clientPort\) and for followers \(server\.1\); set/,
    ],
  },
  {
    name: 'a client address of another machine',
    text: `${STANDALONE}clientPortAddress=10.0.0.9`,
    says: [
      /^!error ports: port 2181 at 10\.0\.0\.9 for clients .* the address belongs to another machine; correct/,
    ],
  },
  {
    name: 'a client address that cannot be resolved',
    text: `${STANDALONE}clientPortAddress=zk9`,
    says: [
      /^!error ports: port 2181 at zk9 for clients .* the name of the address cannot be resolved; correct/,
    ],
  },
  {
    name: 'a port below 1024',
    network: { ports: { 2181: 'not permitted' } },
    says: [
      /^!error ports: .* is not permitted for this user; set another clientPort, at least 1024; or/,
    ],
  },
  {
    name: 'few open files',
    machine: { openFileLimit: 256 },
    says: [/^warning open files: .* 256 files .* about 156 clients; raise the limit/],
  },
  {
    name: 'fewer open files than connections',
    text: `${STANDALONE}maxCnxns=5000`,
    machine: { openFileLimit: 4096 },
    says: [/^warning open files: .* about 3996 clients/],
  },
  {
    name: 'a missing key store',
    text: `${STANDALONE}${SECURE}ssl.keyStore.location=/none/server.p12`,
    says: [
      /^!error TLS: for clients: cannot read \/none\/server\.p12 \(keyStore\.location\): ENOENT.*; check/,
    ],
  },
  {
    name: 'a certificate that has expired',
    text: `${STANDALONE}${SECURE}ssl.keyStore.location=/tls/old.p12`,
    machine: { readTls: async () => tlsFacts({ days: -0.5 }) },
    says: [
      /^warning TLS: the certificate for clients in \/tls\/old\.p12 has expired \(CN=zk1\); renew it/,
    ],
  },
  {
    name: 'a certificate that expires soon',
    text: `${STANDALONE}${SECURE}ssl.keyStore.location=/tls/old.p12`,
    machine: { readTls: async () => tlsFacts({ days: 23.7 }) },
    says: [/^warning TLS: .* expires in 23 days \(CN=zk1\); renew it/],
  },
  {
    name: 'a key store with two keys',
    text: `${STANDALONE}${SECURE}ssl.keyStore.location=/tls/two.p12`,
    machine: { readTls: async () => ({ ...tlsFacts({ days: 40 }), keyCount: 2 }) },
    says: [/^note TLS: of the 2 certificates .* shows CN=zk1, valid until 1970-02-10/],
  },
  {
    name: 'a revocation list in its last quarter',
    text: `${STANDALONE}${SECURE}ssl.keyStore.location=/a\nssl.trustStore.location=/b\nssl.crl.location=/crl`,
    machine: { readTls: async () => tlsFacts({ days: 40, listDays: 1.5 }) },
    says: [/^warning TLS: a revocation list for clients in \/crl expires in 1 days; issue/],
  },
  {
    name: 'a missing key store of the AdminServer',
    text: `${STANDALONE}admin.forceHttps=true\nadmin.serverPort=0\nssl.quorum.keyStore.location=/none/a.p12`,
    says: [/^!error TLS: for the AdminServer: cannot read \/none\/a\.p12/],
  },
];

const authority = issue({ name: 'members', isAuthority: true });
const expired = issue({ name: 'members', isAuthority: true, key: authority.key, days: [-9, -1] });

type MemberOptions = Partial<IssueOptions> & {
  readonly lines?: string;
  /** The host in its server line. */
  readonly line?: string;
  readonly trusts?: readonly Holder[];
  readonly isRevoked?: boolean;
  readonly network?: NetworkFacts;
};

async function memberWith(
  name: string,
  options: MemberOptions,
  ...says: readonly RegExp[]
): Promise<Case> {
  const { lines = '', line = 'zk1', trusts = [authority] } = options;
  const file = path.join(dir.path, name);
  const by = name === 'self-signed' ? {} : { by: authority };
  const holder = issue({ name: 'a', host: ['zk1', '10.0.0.1'], ...by, ...options });
  await writeFile(file, keyStoreOf(holder));
  await writeFile(`${file}.ca`, trusts.map(({ pem }) => pem).join(''));
  await writeFile(`${file}.crl`, listOf(authority, { revoked: options.isRevoked ? [holder] : [] }));
  const text = `${MEMBER.replace('10.0.0.1', line)}sslQuorum=true
ssl.quorum.keyStore.location=${file}
ssl.quorum.trustStore.location=${file}.ca
ssl.quorum.crl.location=${file}.crl
${lines.replaceAll('FILE', file)}`;
  const network = { ...HERE, names: { zk1: ['10.0.0.1'] }, ...options.network };
  return { name: `a member with the certificate ${name}`, text, myid: '1', network, says };
}

const TWO_ADDRESSES = { network: { addresses: ['10.9.9.9', '10.0.0.1'] } };
const CERTIFICATES: readonly Case[] = await Promise.all([
  memberWith('own', {}),
  memberWith('self-signed', {}),
  memberWith(
    'of-zk2',
    { host: 'zk2' },
    /^error TLS: .* will refuse .*of-zk2: its certificate is for DNS:zk2, not for zk1; use/,
  ),
  memberWith('unchecked', { host: 'zk2', lines: 'ssl.quorum.hostnameVerification=false' }),
  memberWith('name-only', { host: 'zk1' }, /^note TLS: .* lacks the address 10.0.0.1: .*Apache/),
  memberWith(
    'no-look-up',
    { host: 'zk1', lines: 'ssl.quorum.allowReverseDnsLookup=false' },
    /^error TLS: .* at 10.0.0.1: /,
  ),
  memberWith('address-only', { host: '10.0.0.1' }, /^error TLS: .* not for zk1; use/),
  memberWith('reverse', { host: 'zk1', line: '10.0.0.1' }, /^error TLS: .* not for 10.0.0.1; use/),
  memberWith('reverse-allowed', { host: 'zk1', line: '10.0.0.1', lines: 'fips-mode=false' }),
  memberWith('wildcard-line', { host: 'zk1', line: '0.0.0.0' }, /^note TLS: .* lacks the address/),
  memberWith(
    'wildcard-line-other',
    { host: 'wiki', line: '0.0.0.0' },
    /^warning TLS: .* at 10.0.0.1: .* DNS:wiki/,
  ),
  memberWith(
    'other-source',
    TWO_ADDRESSES,
    /^warning TLS: .* at 10.9.9.9: .*allowAnyMemberAddress/,
  ),
  memberWith('any-source', { ...TWO_ADDRESSES, lines: 'ssl.quorum.allowAnyMemberAddress=true' }),
  memberWith(
    'foreign',
    { by: issue({ name: 'members', isAuthority: true }) },
    /^error TLS: .* will refuse .*foreign: no chain leads from its certificate to .*\.ca; use/,
  ),
  memberWith(
    'for-servers',
    { extensions: [extensions.purpose('server')] },
    /^error TLS: .* as a client: CN=a lacks the extended key usage clientAuth; issue/,
  ),
  memberWith('for-servers-unasked', {
    extensions: [extensions.purpose('server')],
    lines: 'ssl.quorum.clientAuth=none',
  }),
  memberWith(
    'for-clients',
    {
      extensions: [extensions.purpose('client')],
      lines: 'secureClientPort=2281\nssl.clientAuth=none\nssl.keyStore.location=FILE',
    },
    /^warning TLS: clients can refuse .* serverAuth/,
    /^error TLS: members .* serverAuth/,
  ),
  memberWith('early', { days: [1, 100] }, /will refuse .* is valid from .*; compare the clocks/),
  memberWith(
    'no-list',
    {
      lines: `ssl.quorum.crl.location=\ncom.sun.net.ssl.checkRevocation=true
secureClientPort=2281\nssl.keyStore.location=FILE\nssl.trustStore.location=FILE.ca`,
    },
    /^warning TLS: for clients: certificates like .* names no distribution point/,
    /^error TLS: .* will refuse .* names no distribution point/,
  ),
  memberWith('list-elsewhere', {
    listUrl: 'http://127.0.0.1:1/list',
    lines: 'ssl.quorum.crl.location=\nssl.quorum.crl=true',
  }),
  memberWith('revoked', { isRevoked: true }, /will refuse .* is revoked; issue/),
  memberWith(
    'namesake',
    { name: 'members' },
    /will refuse .* same subject as its authority.*; issue/,
  ),
  memberWith(
    'old-authority',
    { trusts: [expired] },
    /^warning TLS: of the authorities .*, CN=members has expired; /,
    /will refuse .*: the trusted authority CN=members has expired at/,
  ),
  memberWith('renewed-authority', { trusts: [expired, authority] }),
  memberWith(
    'other-suites',
    { lines: 'ssl.quorum.ciphersuites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256' },
    /^warning TLS: .* a handshake with .* fails .* type of key/,
  ),
]);

/** @param listDays days that are left of a list for a week */
function tlsFacts({ days, listDays }: { days: number; listDays?: number }): TlsFacts {
  const certificates = [{ subject: 'CN=zk1', endMs: days * MS_PER_DAY }];
  const endMs = (listDays ?? 0) * MS_PER_DAY;
  const list = listDays === undefined ? null : { startMs: endMs - 7 * MS_PER_DAY, endMs };
  return {
    kind: 'usable',
    deadlines: { certificates, authorities: [], list },
    keyCount: 1,
    nowMs: 0,
  };
}

function textOf({ severity, topic, what, remedy, preventsStart, mayPass }: Finding): string {
  const marks = `${preventsStart ? '!' : ''}${mayPass ? '~' : ''}`;
  return `${marks}${severity} ${topic}: ${what}${remedy === null ? '' : `; ${remedy}`}`;
}

async function make(folder: string, files: readonly string[]): Promise<void> {
  for (const file of files) {
    const [name = '', target] = file.replaceAll('%', folder).split(' -> ');
    const place = path.join(folder, name);
    await mkdir(name.endsWith('/') ? place : path.dirname(place), { recursive: true });
    if (target !== undefined) await symlink(target, place);
    else if (!name.endsWith('/')) await writeFile(place, '');
  }
}

function configOf(text: string, myid: string | undefined): Config {
  const options = { file: 'zoo.cfg', systemProperties: new Map<string, string>() };
  return withMyid(parseConfig(text, options).config, myid ?? null);
}

const CASES = [
  ...DIRECTORIES,
  ...DATA_PLACES,
  ...NETWORK,
  ...WITNESSES,
  ...CERTIFICATES,
  ...CONFIG_FILES,
];
for (const [index, each] of CASES.entries()) {
  const skip = each.files?.some((it) => it.includes(' -> ')) === true && NEEDS_LINKS;
  test(`checkStart reports ${each.name}`, { skip }, async () => {
    const { text = STANDALONE, myid, network, machine = {}, isRunning = false, says } = each;
    const folder = path.join(dir.path, String(index));
    await mkdir(folder);
    // The directories exist unless they are the subject.
    const files = each.files ?? (DIRECTORIES.includes(each) ? [] : [DATA]);
    await make(folder, files);
    const config = configOf(text.replaceAll('%', folder), myid);
    const known = new KnownNetwork(network);
    for (const [name, value] of Object.entries({ openFileLimit: 4096, ...machine })) {
      Object.defineProperty(known, name, { value });
    }
    const { dataDir, dataLogDir } = config;
    const subject = { dataDir, dataLogDir, config, isRunning };
    const found = await checkStart(subject, { machine: known, disk: new FileDisk() });
    const texts = found.map(textOf);
    assert.equal(texts.length, says.length, texts.join('\n'));
    for (const [i, expected] of says.entries()) assert.match(texts[i]!, expected);
  });
}
