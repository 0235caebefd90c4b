/** Which certificates a server accepts from other members, compared with Apache ZooKeeper. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { type AddressInfo, Server } from 'node:net';
import { type TestContext, test } from 'node:test';
import { createServer } from 'node:tls';
import { parseConfig } from '../../../config/config.ts';
import type { TcpNetwork } from '../../../election/io/tcp-network.ts';
import { openPeerNetwork } from '../../../server/io/open-peer-network.ts';
import {
  AUTHORITY,
  type IssueOptions,
  makeCertificates,
  skipWithoutCertificates,
} from '../../support/certificates.ts';
import { runProgram } from '../../support/program.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { JAVA_CLASSES, javaClasspath, SMALL_JVM, skipWithoutJavaSide } from '../java-side.ts';

type Case = IssueOptions & {
  readonly when: string;
  /** Whether a server connects to the holder of the certificate, and accepts it. */
  readonly expected: readonly [connects: boolean, accepts: boolean];
  /** Host names and addresses in the certificate. */
  readonly hosts?: readonly string[];
  /** The authority that signs it. Defaults to a valid one. */
  readonly by?: 'expired';
  /** What the trust store contains. Defaults to the certificate of that authority. */
  readonly trusts?: 'itself' | 'another';
  /** Whether only Apache ZooKeeper accepts it, as docs/reference/compatibility.md says. */
  readonly isRefusedHere?: boolean;
};

const YES = [true, true] as const;
const NO = [false, false] as const;
const usage = (purpose: string): string => `extendedKeyUsage = ${purpose}\n`;

const CASES: readonly Case[] = [
  { when: 'its authority is trusted', expected: YES },
  { when: 'another authority is trusted', trusts: 'another', expected: NO },
  {
    when: 'it has the name of its authority',
    subject: AUTHORITY,
    hosts: [],
    expected: YES,
    isRefusedHere: true,
  },
  {
    when: 'it has the name of its authority, and has expired',
    ...{ subject: AUTHORITY, hosts: [], validDays: '0', expected: NO },
  },
  {
    when: 'it has the name of another authority',
    ...{ subject: AUTHORITY, hosts: [], trusts: 'another', expected: NO },
  },
  { when: 'it has expired', validDays: '0', expected: NO },
  {
    when: 'it has expired, and is itself trusted',
    ...{ validDays: '0', trusts: 'itself', expected: YES },
  },
  { when: 'its authority has expired', by: 'expired', expected: YES, isRefusedHere: true },
  { when: 'it is for clients', extensions: usage('clientAuth'), expected: [false, true] },
  { when: 'it is for servers', extensions: usage('serverAuth'), expected: [true, false] },
  { when: 'its key may not sign', extensions: 'keyUsage = keyAgreement\n', expected: NO },
];

/** Names of a member that is at localhost, 127.0.0.1: alternative ones, and that of the subject. */
const NAMES: readonly (readonly [hosts: readonly string[], subject?: string])[] = [
  [['localhost']],
  [['127.0.0.1']],
  [['zk9', '10.0.0.1']],
  [[], '/CN=localhost'],
  [[], '/CN=127.0.0.1'],
  [['zk9'], '/CN=localhost'],
  [['10.0.0.1'], '/CN=localhost'],
  [['*']],
  [['LOCAL*']],
  [['*.localhost', 'x*']],
];

const NO_NAMES = 'ssl.quorum.hostnameVerification=false';
/** Okapi keeps the default of 3.9 for reverse look-ups, as docs/reference/compatibility.md says. */
const RULES = [[], ['fips-mode=false', 'ssl.quorum.allowReverseDnsLookup=true']];
/** All combinations of the keys about names. Each of them is true by default. */
const COMBINATIONS = [
  'fips-mode',
  'ssl.quorum.hostnameVerification',
  'ssl.quorum.clientHostnameVerification',
  'ssl.quorum.allowReverseDnsLookup',
].reduce<string[][]>(
  (all, key) => all.flatMap((lines) => [true, false].map((it) => [...lines, `${key}=${it}`])),
  [[]],
);

test('a server accepts no certificate of another server that Apache ZooKeeper refuses', {
  skip: skipWithoutCertificates('pem') || skipWithoutJavaSide(),
}, async (t) => {
  const temp = await makeTempDir('peer-certificates');
  t.after(() => temp.remove());
  const [valid, expired, other] = await Promise.all(
    ['2', '0', '2'].map((authorityDays, at) =>
      makeCertificates(`${temp.path}/${at}`, { formats: 'pem', authorityDays }),
    ),
  );
  const meetings: { when: string; input: string; found: string; known: Case | undefined }[] = [];
  const meet = async (
    when: string,
    member: OtherMember,
    host: string,
    keys: readonly string[],
    known?: Case,
  ): Promise<void> => {
    const lines = [...storesOf(valid!.server.pem, valid!.ca.pem), ...keys];
    const us = await networkOf(lines);
    const found = `${await connects(us, host, member.port)} ${await accepts(us, member.network)}`;
    const input = [host, member.port, member.callBackPort, ...lines].join(' ');
    meetings.push({ when, input, found, known });
  };
  for (const [at, each] of CASES.entries()) {
    const { hosts, by, trusts, when, expected: _, isRefusedHere: __, ...options } = each;
    const authority = by === 'expired' ? expired! : valid!;
    const holder = await authority.issue(`case-${at}`, hosts, options);
    const stores = { itself: holder.certificate, another: other!.ca.pem };
    const trustStore = trusts === undefined ? authority.ca.pem : stores[trusts];
    const keys = [NO_NAMES, `ssl.quorum.trustStore.location=${trustStore}`];
    await meet(when, await startOther(t, holder.pem, valid!.ca.pem), 'localhost', keys, each);
  }
  for (const [at, [hosts, subject = '/CN=member']] of NAMES.entries()) {
    const holder = await valid!.issue(`names-${at}`, hosts, { subject });
    const member = await startOther(t, holder.pem, valid!.ca.pem);
    const tries = [
      ...RULES.flatMap((keys) => ['localhost', '127.0.0.1'].map((host) => ({ keys, host }))),
      // Only a reverse look-up admits the first certificate here, so each key matters.
      ...(at === 0 ? COMBINATIONS.map((keys) => ({ keys, host: '127.0.0.1' })) : []),
    ];
    for (const { keys, host } of tries)
      await meet(`${subject} for [${hosts}] at ${host} with [${keys}]`, member, host, keys);
  }
  const { stdout, stderr } = await runProgram({
    command: 'java',
    args: [...SMALL_JVM, '-cp', javaClasspath(), 'okapi.PeerTlsMain'],
    input: meetings.map(({ input }) => input).join('\n'),
    timeoutMs: 60_000,
  });
  const apache = [...stdout.matchAll(/^checked (.*)$/gm)].map(([, answer]) => answer);
  assert.equal(apache.length, meetings.length, `${JAVA_CLASSES}: ${stdout}${stderr}`);
  for (const [at, { when, found, known }] of meetings.entries()) {
    if (known !== undefined) assert.equal(apache[at], known.expected.join(' '), when);
    const expected = known?.isRefusedHere === true ? NO.join(' ') : apache[at];
    assert.equal(`${when}: ${found}`, `${when}: ${expected}`);
  }
});

type OtherMember = {
  readonly network: TcpNetwork;
  readonly port: number;
  /** It connects to the port whose number it receives here. */
  readonly callBackPort: number;
};

async function startOther(
  t: TestContext,
  keyStore: string,
  trustStore: string,
): Promise<OtherMember> {
  const own = await readFile(keyStore);
  const network = await networkOf([...storesOf(keyStore, trustStore), NO_NAMES]);
  const portOf = async (server: Server): Promise<number> => {
    t.after(() => server.close());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return (server.address() as AddressInfo).port;
  };
  const callBack = (port: Buffer): void => {
    const events = { onOpen: ignore, onData: ignore, onClosed: ignore };
    network.dial({ host: '127.0.0.1', port: Number(`${port}`) }, 10_000, events);
  };
  return {
    network,
    port: await portOf(
      createServer({ key: own, cert: own }, (it) => it.on('error', ignore).resume()),
    ),
    callBackPort: await portOf(new Server((it) => it.on('error', ignore).on('data', callBack))),
  };
}

function storesOf(keyStore: string, trustStore: string): readonly string[] {
  return Object.entries({ keyStore, trustStore }).flatMap(([store, file]) => [
    `ssl.quorum.${store}.location=${file}`,
    `ssl.quorum.${store}.type=PEM`,
  ]);
}

/** Returns the network of a server with these lines, which does not know the other as a member. */
async function networkOf(lines: readonly string[]): Promise<TcpNetwork> {
  const members = [1, 2, 3].map((sid) => `server.${sid}=127.0.0.${sid}:2888:3888`);
  const text = [
    'dataDir=/data',
    'clientPort=2181',
    'initLimit=5',
    'syncLimit=2',
    'sslQuorum=true',
    ...members,
    ...lines,
  ].join('\n');
  const { config } = parseConfig(text, { file: 'zoo.cfg', systemProperties: new Map() });
  const log = { debug: ignore, info: ignore, warn: ignore, error: ignore };
  return (await openPeerNetwork(config.ensemble, log))!;
}

function ignore(): void {}

/** Resolves with whether a server considers a connection usable. */
function connects(network: TcpNetwork, host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const link = network.dial({ host, port }, 10_000, {
      onOpen: () => {
        link.destroy();
        resolve(true);
      },
      onData: () => {},
      onClosed: () => resolve(false),
    });
  });
}

/** Resolves with whether the port of `us` passes on a connection of `them`. */
function accepts(us: TcpNetwork, them: TcpNetwork): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const finish = (isAccepted: boolean): void => {
      listener.close();
      resolve(isAccepted);
    };
    const listener = us.listen([{ host: '127.0.0.1', port: 0 }], {
      onListening: (port) => {
        them.dial({ host: '127.0.0.1', port }, 10_000, {
          onOpen: () => {},
          onData: () => {},
          onClosed: () => finish(false),
        });
      },
      onFailed: (reason) => reject(new Error(reason)),
      onLink: (link) => {
        link.destroy();
        finish(true);
        return { onData: () => {}, onClosed: () => {} };
      },
    });
  });
}
