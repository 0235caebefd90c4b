import assert from 'node:assert/strict';
import { cp, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path/posix';
import { after, test } from 'node:test';
import { FileDisk } from '../../../../../storage/io/file-disk.ts';
import { fingerprintOf } from '../../../../support/fingerprint.ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';
import { runOkapiTool } from '../../../../support/tool-run.ts';
import { readSnapshot } from '../../../storage/snapshot-fixtures.ts';
import { VECTORS } from '../tool-fixtures.ts';

const dir = await makeTempDir('snapshot-export');
after(() => dir.remove());

const at = (...names: string[]): string => path.join(dir.path, ...names);

/** Returns a copy of the data that Apache's server wrote. */
async function apacheData(name: string): Promise<string> {
  const data = at(name);
  await cp(path.join(VECTORS, 'apache-3.9.5/data'), data, { recursive: true });
  return data;
}

test('okapi snapshot export accepts a zoo.cfg with features that Okapi lacks', async () => {
  const data = await apacheData('member');
  const config = at('member.cfg');
  const lines = [`dataDir=${data}`, 'dynamicConfigFile=/etc/zoo.dynamic', 'secureClientPort=2281'];
  const servers = ['server.1=zk1:2888:3888', 'server.2=zk2:2888:3888:observer'];
  await writeFile(config, [...lines, ...servers].join('\n'));
  const { out, errors, exitCode } = await runOkapiTool(['snapshot', 'export', config, at('copy')]);
  assert.deepEqual(errors, []);
  assert.match(out[0]!, /zxid 0x45, 31 znodes/);
  assert.equal(exitCode, 0);
  await writeFile(config, [...lines, 'tickTime=never'].join('\n'));
  const refused = await runOkapiTool(['snapshot', 'export', config, at('none')]);
  assert.match(
    refused.errors.join(' '),
    /the configuration is invalid: .*member\.cfg:4: tickTime=never/,
  );
  assert.equal(refused.exitCode, 2);
});

test('okapi snapshot export writes a data directory with the state that a server would load', async () => {
  const data = await apacheData('whole');
  await writeFile(path.join(data, 'myid'), '3\n');
  await writeFile(path.join(data, 'version-2/currentEpoch'), '0');
  await writeFile(path.join(data, 'version-2/acceptedEpoch'), '1');
  const before = await fingerprintOf(data);
  for (const [kind, name] of [
    ['none', 'snapshot.45'],
    ['gz', 'snapshot.45.gz'],
    ['snappy', 'snapshot.45.snappy'],
  ] as const) {
    const target = at(`export-${kind}`, 'deep');
    const args = ['snapshot', 'export', data, target, '--compression', kind];
    const { out, errors, exitCode } = await runOkapiTool(args);
    assert.deepEqual(errors, []);
    assert.equal(exitCode, 0);
    const file = path.join(target, 'version-2', name);
    const { length } = await readFile(file);
    assert.equal(
      out[0]?.replace(/[\d.]+ k?B$/, '...'),
      `${file}: zxid 0x45, 31 znodes, 6 sessions, ...`,
    );
    assert.deepEqual(out.slice(1), [
      'source: snapshot.45 and 0 txns after it',
      'also copied: myid, acceptedEpoch, currentEpoch',
      `to start a server on it, set dataDir=${target}`,
    ]);
    assert.ok(length > 500);
    assert.deepEqual((await readdir(path.join(target, 'version-2'))).sort(), [
      'acceptedEpoch',
      'currentEpoch',
      name,
    ]);
    assert.equal(await readFile(path.join(target, 'myid'), 'utf8'), '3\n');
    assert.equal(await readFile(path.join(target, 'version-2/acceptedEpoch'), 'utf8'), '1');
    for (const same of [target, file]) {
      const compared = await runOkapiTool(['snapshot', 'compare', data, same]);
      assert.deepEqual(compared.out, ['no difference']);
    }
  }
  assert.deepEqual(await fingerprintOf(data), before);
});

test('okapi snapshot export includes the txns after the snapshot', async () => {
  const data = await apacheData('logs');
  await rm(path.join(data, 'version-2/snapshot.45'));
  const target = at('export-logs');
  const { out } = await runOkapiTool(['snapshot', 'export', data, target, '--json']);
  const facts = JSON.parse(out[0]!) as Record<string, unknown>;
  assert.equal(facts['zxid'], '0x45');
  assert.equal(facts['from'], 'snapshot.0 and 69 txns after it');
  assert.equal(facts['digest'], '0xb1c0051fb');
  const whole = path.join(VECTORS, 'apache-3.9.5/data/version-2/snapshot.45');
  const compared = await runOkapiTool(['snapshot', 'compare', target, whole]);
  assert.deepEqual(compared.out, ['no difference']);
});

test('okapi snapshot export keeps znodes that a server deletes at its start', async () => {
  const data = await apacheData('ttl');
  const config = at('zoo.cfg');
  await writeFile(config, `dataDir=${data}\nclientPort=2181\n`);
  const target = at('export-ttl');
  const { out } = await runOkapiTool(['snapshot', 'export', config, target]);
  assert.equal(
    out[2],
    '3 znodes with a TTL that this configuration does not enable: they never expire, and Apache ZooKeeper would delete them at its start',
  );
  const compared = await runOkapiTool(['snapshot', 'compare', target, data]);
  assert.deepEqual(compared.out, ['no difference']);
});

test('okapi snapshot export --without-digest omits the sections after the znodes', async () => {
  const data = await apacheData('digest');
  const [plain, bare] = [at('export-digest'), at('export-bare')];
  await runOkapiTool(['snapshot', 'export', data, plain]);
  await runOkapiTool(['snapshot', 'export', data, bare, '--without-digest']);
  const trailerOf = async (target: string): Promise<object> =>
    readSnapshot(await readFile(path.join(target, 'version-2/snapshot.45'))).trailer;
  assert.deepEqual(await trailerOf(bare), { digest: null, lastProcessedZxid: null });
  assert.deepEqual(await trailerOf(plain), {
    digest: { zxid: { hi: 0, lo: 0x45 }, version: 2, value: { hi: 0xb, lo: 0x1c0051fb } },
    lastProcessedZxid: { hi: 0, lo: 0x45 },
  });
});

test('okapi snapshot export writes nothing when the target is not empty or the source has no data', async () => {
  const data = await apacheData('refused');
  const full = at('full');
  await mkdir(full);
  await writeFile(path.join(full, 'something'), '');
  await mkdir(at('no-data/version-2'), { recursive: true });
  await writeFile(at('no-data/version-2/log.5'), 'not a log, but of some length');
  const cases: readonly [from: string, target: string, says: RegExp][] = [
    [data, full, /full is not empty \(it contains something\); name a new or empty directory/],
    [data, path.join(full, 'something'), /something is a file; name a new or empty directory/],
    [at('missing'), at('out'), /missing does not exist; name zoo\.cfg/],
    [at('no-data'), at('out'), /log\.5 at offset 0: the header is/],
  ];
  for (const [from, target, says] of cases) {
    const { out, errors, exitCode } = await runOkapiTool(['snapshot', 'export', from, target]);
    assert.deepEqual(out, []);
    assert.match(errors.join('\n'), says);
    assert.equal(exitCode, 1);
  }
  assert.ok(!(await readdir(dir.path)).includes('out'));
  assert.deepEqual(await readdir(full), ['something']);
});

test('okapi snapshot export holds the files of a running server and prints its zxid', async () => {
  const data = await apacheData('running');
  const version = path.join(data, 'version-2');
  const server = new FileDisk();
  await server.lockDirectory(version);
  const reading = new FileDisk();
  const open = reading.openForReading.bind(reading);
  const holdsSeen: string[] = [];
  reading.openForReading = async (file) => {
    if (file.endsWith('snapshot.45')) {
      holdsSeen.push(...(await readdir(version)).filter((name) => name.startsWith('hold.')));
    }
    return open(file);
  };
  const target = at('export-running');
  const { out, exitCode } = await runOkapiTool(['snapshot', 'export', data, target], {
    disk: reading,
  });
  assert.equal(exitCode, 0);
  assert.ok(holdsSeen.length > 0);
  assert.ok(
    out.includes(
      `process ${process.pid} is running on ${data}: the export contains its state at zxid 0x45, and no later changes`,
    ),
  );
  assert.deepEqual((await readdir(version)).sort(), ['log.1', 'snapshot.0', 'snapshot.45']);
  await new Promise<void>((resolve) => server.unlockDirectory(version, () => resolve()));
});
