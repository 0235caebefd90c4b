import assert from 'node:assert/strict';
import { copyFile, mkdir, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import path from 'node:path';
import { after, test } from 'node:test';
import { JuteWriter } from 'jute-ts';
import type { DiskPorts } from '../../../../../cli/command/disk-ports.ts';
import { NodeMachine } from '../../../../../cli/files/io/node-machine.ts';
import { FileDisk } from '../../../../../storage/io/file-disk.ts';
import { encodeTxn } from '../../../../support/encode-txn.ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';
import { runOkapiTool } from '../../../../support/tool-run.ts';
import { KnownNetwork } from '../../../server/ops/startup/known-network.ts';
import { readSnapshot, writeSnapshot } from '../../../storage/snapshot-fixtures.ts';
import { create, txn } from '../../../storage/tree-txns.ts';
import { logFileOf } from '../../../storage/txn-log-fixtures.ts';
import { apacheData, type Examination, examine, start, writeConfig } from './doctor-fixtures.ts';

const dir = await makeTempDir('doctor');
after(() => dir.remove());

const at = (...names: string[]): string => path.join(dir.path, ...names);

/** Returns the lines of the findings, without the facts above them. */
function findings({ lines }: Examination): readonly string[] {
  const first = lines.findIndex((line) => /^(error|warning|note) /.test(line));
  return first < 0 ? [] : lines.slice(first, -2);
}

test('okapi doctor prints the state and the needs of a server when the data is intact', async () => {
  const data = at('whole');
  await apacheData(data);
  await writeFile(path.join(data, 'myid'), '3\n');
  await writeFile(path.join(data, 'version-2/currentEpoch'), '1');
  await writeFile(path.join(data, 'version-2/acceptedEpoch'), '2');
  const examination = await examine(data, data);
  const lines = examination.lines.map((line) => line.replace(/[\d.]+ [kMGT]?B free/, '... free'));
  assert.deepEqual(
    lines.map((line) => line.replace(/about [\d.]+ s$/, 'about ...')),
    [
      'data    version-2, ... free',
      'myid    3',
      'start   snapshot.45 and 0 txns after it; about ...',
      'state   zxid 0x45: 31 znodes (4 ephemerals, 1 container, 3 with a TTL), 6 sessions, 4 ACL lists, 401 B',
      'digest  0xb1c0051fb; no difference from the logged digests',
      'epochs  accepted 2, current 1',
      'memory  about 86 MB',
      'disk    9.7 kB in use; about 201 MB with checkpoint, snapshots and their logs',
      'reach   history back to 2026-11-22T11:02:19.201Z',
      '',
      'okapi server would start: no problems found',
    ],
  );
  assert.equal(examination.exitCode, 0);
  const { zxid, znodes, ephemerals, containers, ttls, sessions, starts } = examination.total;
  assert.deepEqual(
    { zxid, znodes, ephemerals, containers, ttls, sessions, starts },
    { zxid: '0x45', znodes: 31, ephemerals: 4, containers: 1, ttls: 3, sessions: 6, starts: true },
  );
});

test("okapi doctor reads the checkpoint of Okapi's directories and changes no file", async () => {
  const data = at('checkpoint');
  await apacheData(data);
  await start(data, { withCheckpoint: true });
  const { total, exitCode } = await examine(data, data);
  assert.equal(total['from'], 'the checkpoint of zxid 0x45 and 0 txns after it');
  assert.equal(total['znodes'], 31);
  assert.equal(exitCode, 0);
});

test('okapi doctor suggests zoo.cfg when the logs of a checkpoint are missing', async () => {
  const data = at('logs-elsewhere');
  await apacheData(data);
  await start(data, { withCheckpoint: true });
  for (const name of ['log.1', 'snapshot.0', 'snapshot.45']) {
    await rm(path.join(data, 'version-2', name));
  }
  const named = findings(await examine(data, data)).join('\n');
  assert.match(named, /files are missing; if the logs are in .* name zoo\.cfg instead; otherwise /);
  const config = await writeConfig(at('config-logs-elsewhere', 'zoo.cfg'), data);
  assert.doesNotMatch(findings(await examine(config, data)).join('\n'), /name zoo\.cfg/);
});

/** This machine, with a network on which all ports are free. */
function quietMachine(): NodeMachine {
  const network = new KnownNetwork();
  return Object.assign(new NodeMachine(), {
    resolve: (host: string) => network.resolve(host),
    tryListening: (host: string | null, port: number) => network.tryListening(host, port),
  });
}

type Case = {
  readonly name: string;
  /** Further lines of zoo.cfg. */
  readonly config?: readonly string[];
  change?(version: string, data: string): Promise<void>;
  readonly ports?: Partial<DiskPorts>;
  /** The expected findings, in their order. */
  readonly says: readonly RegExp[];
  readonly verdict: RegExp;
};

const flip = async (file: string, offset: number): Promise<void> => {
  const bytes = await readFile(file);
  bytes[offset]! ^= 0x10;
  await writeFile(file, bytes);
};

/** Adds two snapshots with any content to snapshot.0 and snapshot.45. */
const olderSnapshots = async (version: string): Promise<void> => {
  for (const name of ['snapshot.20', 'snapshot.30']) {
    await copyFile(path.join(version, 'snapshot.45'), path.join(version, name));
  }
};

const ENSEMBLE = [
  'server.1=127.0.0.1:2888:3888',
  'server.2=127.0.0.2:2888:3888',
  'initLimit=10',
  'syncLimit=5',
];

const START = /^okapi server would start: /;
const NO_START = /^okapi server would not start: /;
const BUT = /^okapi server would start, but fix the errors first: /;

const CASES: readonly Case[] = [
  {
    name: 'unusual lines of zoo.cfg',
    config: ['snapshot.trust.empty=true', 'autopurge.snapRetainCont=5'],
    says: [
      /^warning {2}configuration: .*zoo\.cfg:5: autopurge\.snapRetainCont/,
      /^warning {2}configuration: snapshot\.trust\.empty=true: the logs count as the whole.*; remove this key after/,
    ],
    verdict: /would start: 2 warnings$/,
  },
  {
    name: 'invalid lines of zoo.cfg',
    config: ['tickTime=never'],
    says: [/^error {4}configuration: .*zoo\.cfg:4: tickTime=never/],
    verdict: /would not start: 1 error$/,
  },
  {
    name: 'no problems of an intact member of an ensemble',
    config: ENSEMBLE,
    change: (_, data) => writeFile(path.join(data, 'myid'), '2'),
    says: [],
    verdict: /would start: no problems found$/,
  },
  {
    name: 'a missing myid, and problems of the data',
    config: ENSEMBLE,
    change: (version) => writeFile(path.join(version, 'log.46'), ''),
    says: [
      /^error {4}configuration: myid: there is no such file; write into it which server line is/,
      /^note {5}logs: version-2\/log\.46 contains no complete txn/,
    ],
    verdict: /would not start: 1 error$/,
  },
  {
    name: 'an ensemble with TLS and no certificate',
    config: [
      ...ENSEMBLE,
      'sslQuorum=true',
      'peerType=observer',
      'ssl.quorum.trustStore.location=/ca',
    ],
    change: (_, data) => writeFile(path.join(data, 'myid'), '1'),
    says: [
      /^error {4}configuration: .*zoo\.cfg:8: ssl\.quorum\.keyStore\.location is missing, and sslQuorum needs it/,
      /^warning {2}configuration: .*zoo\.cfg: peerType=observer but server\.1 is a line of a participant/,
      /^error {4}TLS: for other servers: cannot read \/ca /,
    ],
    verdict: /would not start: 2 errors, 1 warning$/,
  },
  {
    name: 'a myid that is not a number of a standalone server',
    change: (_, data) => writeFile(path.join(data, 'myid'), 'three'),
    says: [/^warning {2}configuration: myid: "three" is not a number, and a standalone/],
    verdict: START,
  },
  {
    name: 'missing directories',
    change: (_, data) => rm(path.join(data, 'version-2'), { recursive: true }),
    says: [/^note {5}directories: version-2 will be created/, /^note {5}start: there is no data/],
    verdict: /would start: no problems found$/,
  },
  {
    name: 'missing directories with datadir.autocreate=false',
    config: ['datadir.autocreate=false', 'db.autocreate=false'],
    change: (_, data) => rm(path.join(data, 'version-2'), { recursive: true }),
    says: [
      /^error {4}directories: version-2 does not exist, and datadir\.autocreate is false.*; create the directory, or mount/,
      /^warning {2}start: there is no data, and db\.autocreate is false: a disk may be missing.*; mount the missing disk/,
    ],
    verdict: /would not start: 1 error, 1 warning$/,
  },
  {
    name: 'a damaged snapshot that a start can skip',
    change: (version) => flip(path.join(version, 'snapshot.45'), 300),
    says: [
      /^warning {2}start: version-2\/snapshot\.45( at offset \d+)?: the snapshot is damaged: .*; it is skipped without loss of data.*; check the disk/,
    ],
    verdict: /would start: 1 warning$/,
  },
  {
    name: 'an incomplete snapshot',
    change: (version) => truncate(path.join(version, 'snapshot.45'), 700),
    says: [
      /^note {5}start: version-2\/snapshot\.45: .*not written completely.*; it can be removed/,
    ],
    verdict: START,
  },
  {
    name: 'a damaged snapshot that a start needs',
    change: async (version) => {
      await flip(path.join(version, 'snapshot.45'), 300);
      await rm(path.join(version, 'log.1'));
    },
    says: [/^error {4}data: version-2\/snapshot\.45.*the snapshot is damaged.*; /],
    verdict: NO_START,
  },
  {
    name: 'a log with damage in the middle',
    change: async (version) => {
      await rm(path.join(version, 'snapshot.45'));
      await flip(path.join(version, 'log.1'), 2000);
    },
    says: [/^error {4}data: version-2\/log\.1 at offset \d+: the checksum of the entry is.*; /],
    verdict: NO_START,
  },
  {
    name: 'a log with an incomplete end',
    change: async (version) => {
      await rm(path.join(version, 'snapshot.45'));
      await truncate(path.join(version, 'log.1'), 6046 - 3);
    },
    says: [
      /^note {5}logs: version-2\/log\.1 ends with an incomplete write at offset \d+.*a start truncates \d+ bytes/,
    ],
    verdict: /would start: no problems found$/,
  },
  {
    name: 'an empty log',
    change: (version) => writeFile(path.join(version, 'log.46'), ''),
    says: [/^note {5}logs: version-2\/log\.46 contains no complete txn; a start removes it/],
    verdict: START,
  },
  {
    name: 'files that a start ignores',
    change: async (version, data) => {
      await writeFile(path.join(version, 'snapshot.5.bak'), '');
      await writeFile(path.join(version, 'new.snapshot.50'), '');
      await mkdir(path.join(version, 'checkpoint.damaged'));
      await writeFile(path.join(data, 'initialize'), '');
    },
    says: [
      /^note {5}files: version-2\/checkpoint\.damaged was moved aside.*; remove it when you no longer need it/,
      /^note {5}files: version-2\/new\.snapshot\.50 is an unfinished file/,
      /^warning {2}files: version-2\/snapshot\.5\.bak is ignored .* Apache ZooKeeper would read it.*; move it away/,
      /^note {5}files: initialize allows a start with an empty database/,
    ],
    verdict: START,
  },
  {
    name: 'old files that a first start moves',
    config: ['history.retainHours=0'],
    change: olderSnapshots,
    says: [
      /^warning {2}retention: a start moves 1 snapshot \(\d+ B\) to unneeded-<time>.*; to keep them, set autopurge\.purgeInterval=0/,
    ],
    verdict: START,
  },
  {
    name: 'no old files when the history begins with them',
    change: olderSnapshots,
    says: [],
    verdict: START,
  },
  {
    name: 'no old files when autopurge is off',
    config: ['autopurge.purgeInterval=0'],
    change: olderSnapshots,
    says: [],
    verdict: START,
  },
  {
    name: 'inconsistent epochs',
    change: async (version) => {
      await writeFile(path.join(version, 'acceptedEpoch'), '4');
      await writeFile(path.join(version, 'currentEpoch'), '5');
    },
    says: [
      /^warning {2}epochs: acceptedEpoch is 4, below currentEpoch 5.*; write 5 to acceptedEpoch/,
    ],
    verdict: START,
  },
  {
    name: 'an epoch that is not a number',
    change: (version) => writeFile(path.join(version, 'currentEpoch'), 'x'),
    says: [/^warning {2}epochs: version-2\/currentEpoch: expected a decimal number, found "x"/],
    verdict: START,
  },
  {
    name: 'znodes with a TTL without extendedTypesEnabled',
    config: ['extendedTypesEnabled=false'],
    says: [
      /^error {4}znodes: 3 znodes with a TTL that this configuration does not enable: they never expire.*; set extendedTypesEnabled=true/,
    ],
    verdict: BUT,
  },
  {
    name: 'znodes that clients cannot read',
    config: ['jute.maxbuffer=120'],
    says: [
      /^warning {2}configuration: .*jute\.maxbuffer works here, but Apache ZooKeeper reads it from -D/,
      /^warning {2}limits: the reply to getData exceeds 120 B, .*: \/zookeeper\/quota\/quota\/zookeeper_limits \(140 B\); raise jute\.maxbuffer on the clients/,
      /^note {5}limits: the reply to getData of \/zookeeper\/quota\/quota\/zookeeper_stats is at 85 % of jute/,
      /^warning {2}limits: the reply to getChildren exceeds 120 B, .*: \/ \(193 B\), \/a \(174 B\), .* \(127 B\); raise jute\.maxbuffer on the clients, or spread the children/,
      /^note {5}limits: the reply to getChildren of/,
    ],
    verdict: START,
  },
  {
    name: 'a znode that the server would not write again',
    config: ['jute.maxbuffer=110'],
    says: [
      /^warning {2}configuration: .*jute\.maxbuffer works here/,
      /^error {4}limits: with jute\.maxbuffer=110, this server would refuse to write these znodes again: \S+_limits \(111 B\); set jute\.maxbuffer in the zoo\.cfg of all servers to at least 111$/,
      ...Array<RegExp>(4).fill(/the reply to get/),
    ],
    verdict: BUT,
  },
  {
    name: 'lists of children above the limit of the operator',
    config: ['maxChildrenReplyBytes=130'],
    says: [
      /^warning {2}limits: creates below these znodes fail, .* exceed maxChildrenReplyBytes=130: \/ \(193 B\), \/a \(174 B\).*; raise maxChildrenReplyBytes, or remove it/,
      /^note {5}limits: the reply to getChildren of .* is at 97 % of maxChildrenReplyBytes/,
    ],
    verdict: START,
  },
  {
    name: 'a digest that differs from that of the log',
    change: async (version) => {
      const file = path.join(version, 'snapshot.45');
      const { facts, ...snapshot } = readSnapshot(await readFile(file));
      const nodes = snapshot.nodes.map((it) => (it.path === '/a' ? { ...it, data: null } : it));
      assert.equal(facts.nodeCount, nodes.length);
      await writeFile(file, writeSnapshot({ ...snapshot, nodes }));
    },
    says: [
      /^error {4}digest: the digest of the tree differs from the logged digest.*; find the correct data/,
    ],
    verdict: BUT,
  },
  {
    name: 'a disk below the low-water mark',
    config: ['diskLowWaterInKb=1000'],
    ports: {
      disk: Object.assign(new FileDisk(), {
        space: async () => ({ freeBytes: 1e6, totalBytes: 1e9 }),
      }),
    },
    says: [
      /^error {4}disk: version-2: 1\.0 MB free, below the low-water mark of 1\.0 MB \(diskLowWaterInKb\), so this server refuses new data.*; free disk space/,
    ],
    verdict: BUT,
  },
  {
    name: 'a disk just above the low-water mark',
    config: ['diskLowWaterInKb=1000'],
    ports: {
      disk: Object.assign(new FileDisk(), {
        space: async () => ({ freeBytes: 1.1e6, totalBytes: 1e9 }),
      }),
    },
    says: [
      /^warning +disk: version-2: 1\.1 MB free; .* rejects new data until 1\.3 MB are free.*; free disk space/,
    ],
    verdict: START,
  },
  {
    name: 'too little disk space and missing permissions',
    ports: {
      machine: Object.assign(quietMachine(), {
        inspect: async () => ({
          kind: 'directory',
          isReadable: true,
          isWritable: false,
          isOnReadOnlyDisk: false,
          owner: 7,
        }),
      }),
      disk: Object.assign(new FileDisk(), {
        space: async () => ({ freeBytes: 100e6, totalBytes: 1e9 }),
      }),
    },
    says: [
      /^error {4}directories: version-2 is not writable by this user.*; change the owner to the user of the server/,
      /^warning {2}disk: version-2: 100 MB free, but a running server needs about 201 MB more.*; free disk space/,
    ],
    verdict: NO_START,
  },
];

for (const [index, { name, config = [], change, ports, says, verdict }] of CASES.entries()) {
  test(`okapi doctor changes nothing and reports ${name}`, async () => {
    const data = at(`case-${index}`);
    await apacheData(data);
    await change?.(path.join(data, 'version-2'), data);
    const file = await writeConfig(at(`config-${index}`, 'zoo.cfg'), data, config);
    const examination = await examine(file, data, { machine: quietMachine(), ...ports });
    const found = findings(examination);
    const text = examination.lines.join('\n');
    assert.equal(found.length, says.length, text);
    for (const [i, expected] of says.entries()) assert.match(found[i]!, expected);
    assert.match(examination.lines.at(-1)!, verdict, text);
    const isError = found.some((line) => line.startsWith('error'));
    assert.equal(examination.exitCode, isError ? 1 : 0);
  });
}

test('okapi doctor warns when the counter of sequential nodes approaches its limit', async () => {
  const data = at('sequential');
  const ops = [create('/q'), create('/q/n-2099999999', { parentCVersion: 2_100_000_000 })];
  const txns = ops.map((op, index) => {
    const writer = new JuteWriter().reset(Buffer.alloc(4096));
    encodeTxn(writer, txn(index + 1, op), null);
    return writer.buffer.subarray(0, writer.offset);
  });
  await mkdir(path.join(data, 'version-2'), { recursive: true });
  await writeFile(path.join(data, 'version-2/log.1'), logFileOf(txns));
  const found = findings(await examine(data, data)).join('\n');
  assert.match(
    found,
    /^warning {2}limits: the numbers of sequential nodes approach .*: \/q \(2,100,000,000\); /m,
  );
});

test('okapi doctor reports a machine with too little memory', async () => {
  const data = at('memory');
  await apacheData(data);
  const machine = new NodeMachine();
  Object.defineProperty(machine, 'memoryBytes', { value: 100e6 });
  const examination = await examine(data, data, { machine });
  assert.match(
    findings(examination)[0]!,
    /^warning {2}memory: a server needs about 86 MB, but this machine has 100 MB/,
  );
});

test('okapi doctor reports a running server', async () => {
  const data = at('running');
  await apacheData(data);
  const version = path.join(data, 'version-2');
  const running = new FileDisk();
  await running.lockDirectory(version);
  const listening = createServer((socket) => {
    socket.resume();
    socket.end('Zookeeper version: 3.9.5\nMode: standalone\n');
  });
  await new Promise<void>((resolve) => listening.listen(0, '127.0.0.1', resolve));
  const { port } = listening.address() as { port: number };
  const config = await writeConfig(at('config-running', 'zoo.cfg'), data);
  await writeFile(config, (await readFile(config, 'utf8')).replace('Port=0', `Port=${port}`));
  const locked = await examine(config, data);
  assert.match(
    findings(locked)[0]!,
    new RegExp(
      `^note {5}running server: an Okapi server uses version-2 \\(process ${process.pid}\\)`,
    ),
  );
  assert.equal(locked.exitCode, 0);
  await new Promise<void>((resolve) => running.unlockDirectory(version, () => resolve()));
  const unlocked = await examine(config, data);
  assert.match(
    findings(unlocked)[0]!,
    /^warning {2}running server: a server answers at 127\.0\.0\.1:\d+ \(Mode: standalone\): Apache/,
  );
  assert.match(findings(unlocked)[1]!, /^error {4}Apache ZooKeeper: cannot see all its JVM flags/);
  await new Promise((resolve) => listening.close(resolve));
});

test('okapi doctor names the expected arguments when a path has no data of a server', async () => {
  await writeFile(at('notes.txt'), 'the third server has a new disk\n');
  const notes = await runOkapiTool(['doctor', at('notes.txt')]);
  assert.match(notes.errors.join('\n'), /notes\.txt is not a zoo\.cfg; name zoo\.cfg/);
  const { errors, exitCode } = await runOkapiTool(['doctor', at('missing')]);
  assert.match(errors.join('\n'), /missing does not exist; name zoo\.cfg/);
  assert.equal(exitCode, 1);
});

test('okapi doctor says that port 8080 is closed, unless the configuration decides it', async () => {
  const says = async (line: string): Promise<boolean> => {
    await writeFile(at('admin.cfg'), `dataDir=${at('admin')}\nclientPort=0\n${line}`);
    const { lines } = await examine(at('admin.cfg'), dir.path);
    return lines.some((it) => it.includes('port 8080 is closed'));
  };
  assert.equal(await says(''), true);
  assert.equal(await says('admin.enableServer=false'), false);
  assert.equal(await says('admin.serverPort=0'), false);
});
