import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Int64, JuteWriter } from 'jute-ts';
import { int64Key, int64ToHex } from '../../../../../protocol/int64.ts';
import { Database } from '../../../../../storage/database.ts';
import { loadSnapshotFile } from '../../../../../storage/snapshot/snapshot-loader.ts';
import type { Txn } from '../../../../../storage/txn/txn-codec.ts';
import { DatabaseState } from '../../../../sim/checkers/database-state.ts';
import type { SimDisk } from '../../../../sim/disk.ts';
import { SIM_GZIP } from '../../../../sim/sim-gzip.ts';
import { encoded, encodeTxn } from '../../../../support/encode-txn.ts';
import { quotaTxns } from '../../../storage/checkpoint-fixtures.ts';
import * as make from '../../../storage/tree-txns.ts';
import { logFileOf } from '../../../storage/txn-log-fixtures.ts';
import { encodedLog } from '../tool-fixtures.ts';
import {
  backUp,
  drive,
  FIRST_MS,
  FOLDER,
  modelAt,
  newDisk,
  runOnSim,
  SOURCE,
  SOURCE_VERSION,
  SourceServer,
  TREE,
} from './backup-fixtures.ts';

/** Loads the only snapshot of a restored directory. */
async function restored(disk: SimDisk, dir: string): Promise<Database> {
  const names = disk.paths.filter((path) => path.startsWith(`${dir}/version-2/snapshot.`));
  assert.equal(names.length, 1, names.join(' '));
  const database = new Database(TREE, 'none');
  const ports = { disk, gzip: SIM_GZIP };
  const { digest } = await drive(
    disk,
    loadSnapshotFile(database, names[0]!, ports, { logsFollow: false }),
  );
  assert.ok(digest.kind === 'equal' || digest.kind === 'none', digest.kind);
  return database;
}

async function scene(
  seed: number,
): Promise<{ disk: SimDisk; server: SourceServer; at: (index: number) => Int64 }> {
  const disk = newDisk(seed);
  const server = new SourceServer(disk, seed);
  server.write(12);
  server.roll();
  server.snapshot();
  server.write(12);
  await backUp(disk);
  return { disk, server, at: (index) => server.history.txns[index]!.txn.header.zxid };
}

async function restoreExact(disk: SimDisk, ...args: readonly string[]): Promise<readonly string[]> {
  const { exitCode, out, errors } = await runOnSim(['restore', ...args, '--exact'], disk);
  assert.deepEqual([exitCode, errors], [0, []], errors.join('\n'));
  return out;
}

test('okapi restore restores the exact state after each txn of a backup', async () => {
  const { disk, server, at } = await scene(21);
  for (let index = 0; index < 24; index++) {
    const dir = `/new-${index}`;
    const zxid = at(index);
    const out = await restoreExact(disk, FOLDER, dir, '--to', `0x${int64ToHex(zxid)}`);
    const time = new Date(FIRST_MS + index * 1000).toISOString();
    assert.ok(out[0]!.startsWith(`restored zxid 0x${int64ToHex(zxid)} of ${time}: `), out[0]);
    assert.equal(out[2], 'the digest matches that in the log');
    const state = new DatabaseState(await restored(disk, dir));
    assert.equal(state.differenceFrom(modelAt(server.history, zxid)), null);
  }
});

test('okapi restore restores the newest state when --to is absent', async () => {
  const { disk, server } = await scene(22);
  const backedUp = server.last;
  server.write(5);
  await restoreExact(disk, FOLDER, '/from-backup');
  await restoreExact(disk, SOURCE, '/from-server');
  const [fromBackup, fromServer] = [
    await restored(disk, '/from-backup'),
    await restored(disk, '/from-server'),
  ];
  assert.equal(
    new DatabaseState(fromBackup).differenceFrom(modelAt(server.history, backedUp)),
    null,
  );
  assert.equal(
    new DatabaseState(fromServer).differenceFrom(modelAt(server.history, server.last)),
    null,
  );
});

test('okapi restore --to with a time selects the last txn before the first later one', async () => {
  const { disk, at } = await scene(23);
  const cases: readonly [to: string, index: number][] = [
    [new Date(FIRST_MS + 7000).toISOString(), 7],
    [new Date(FIRST_MS + 7999).toISOString(), 7],
    [String(FIRST_MS + 8000), 8],
    [String(FIRST_MS + 500_000), 23],
  ];
  for (const [index, [to, expected]] of cases.entries()) {
    const out = await restoreExact(disk, FOLDER, `/at-${index}`, '--to', to);
    const zxid = `0x${int64ToHex(at(expected))}`;
    assert.ok(out[0]!.startsWith(`the last txn up to this time is ${zxid} (`), out[0]);
    assert.ok(out[1]!.startsWith(`restored zxid ${zxid} of `), out[1]);
  }
  const refusals: readonly [to: string, message: RegExp][] = [
    [String(FIRST_MS - 1), /is before the first txn in \/backup, 0x/],
    [
      String(FIRST_MS + 2_000_000),
      /is after the end of the backup \/backup, which is complete until 2023-11-14T22:30:00/,
    ],
  ];
  for (const [to, message] of refusals) {
    const { exitCode, errors } = await runOnSim(['restore', FOLDER, '/no', '--to', to], disk);
    assert.match(errors[0]!, message);
    assert.equal(exitCode, 1);
  }
});

function timed(zxid: number, ms: number): Txn {
  const txn = make.txn(zxid, make.create(`/n${zxid}`));
  return { ...txn, header: { ...txn.header, time: { hi: Math.floor(ms / 2 ** 32), lo: ms | 0 } } };
}

test('okapi restore --to refuses a time that a wrong clock has made ambiguous, and lists zxids', async () => {
  const disk = newDisk();
  const times = [1000, 2000, 9000, 3000, 4000, 10_000].map((ms) => FIRST_MS + ms);
  disk.putFile(`${SOURCE_VERSION}/log.1`, encodedLog(times.map((ms, i) => timed(i + 1, ms))));
  const { exitCode, errors } = await runOnSim(
    ['restore', SOURCE, '/new', '--to', String(FIRST_MS + 5000)],
    disk,
  );
  assert.match(errors[0]!, /clock was wrong.* 0x2 \(.*, or 0x5 \(.*; name a zxid/);
  assert.equal(exitCode, 1);
  await restoreExact(disk, SOURCE, '/new', '--to', '0x5');
  assert.deepEqual((await restored(disk, '/new')).lastProcessedZxid, { hi: 0, lo: 5 });
});

test('okapi restore --path restores only the subtree, with its ACLs, Stats, sessions and quotas', async () => {
  const disk = newDisk();
  const session = { hi: 1, lo: 5 };
  const acl = [{ perms: 1, id: { scheme: 'ip', id: '10.0.0.1' } }];
  const ops: Txn[] = [
    make.txn(1, { type: -10, body: { timeOut: 4000 } }, session),
    make.txn(2, make.create('/app', { data: Buffer.from('app') })),
    make.txn(3, make.create('/app/part', { data: Buffer.from('part'), acl })),
    make.txn(4, make.create('/app/part/a', { data: Buffer.from('aaa') })),
    make.txn(5, make.create('/app/part/e', { ephemeral: true }), session),
    make.txn(6, make.create('/app/partial', {})),
    make.txn(7, make.create('/other', {})),
    make.txn(8, make.create('/other/e', { ephemeral: true }), session),
    ...quotaTxns('/app', 9),
  ];
  ops.push(make.txn(ops.length + 1, make.create('/zookeeper/quota/app/part')));
  for (const name of ['zookeeper_limits', 'zookeeper_stats']) {
    const data = Buffer.from('count=10,bytes=100');
    ops.push(make.txn(ops.length + 1, make.create(`/zookeeper/quota/app/part/${name}`, { data })));
  }
  disk.putFile(`${SOURCE_VERSION}/log.1`, encodedLog(ops));
  const model = new Database(TREE);
  for (const txn of ops) model.apply(encoded(txn));
  await restoreExact(disk, SOURCE, '/part', '--path', '/app/part');
  const part = await restored(disk, '/part');
  const paths = (database: Database): string[] =>
    new DatabaseState(database).lines
      .filter((line) => line.startsWith('/'))
      .map((line) => line.split(' ')[0]!);
  assert.deepEqual(
    paths(part).filter((path) => !path.startsWith('/zookeeper')),
    ['/', '/app', '/app/part', '/app/part/a', '/app/part/e'],
  );
  assert.deepEqual(
    paths(part).filter((path) => path.startsWith('/zookeeper/quota')),
    [
      '/zookeeper/quota',
      '/zookeeper/quota/app',
      '/zookeeper/quota/app/part',
      '/zookeeper/quota/app/part/zookeeper_limits',
      '/zookeeper/quota/app/part/zookeeper_stats',
    ],
  );
  for (const path of paths(part)) {
    const [node, original] = [part.tree.find(path), model.tree.find(path)];
    assert.deepEqual(part.tree.statPersisted(node), model.tree.statPersisted(original), path);
    assert.deepEqual(part.tree.acl(node), model.tree.acl(original), path);
    assert.deepEqual(part.tree.data(node), model.tree.data(original), path);
  }
  assert.equal(part.tree.quotaPrefix('/app/part/a'), '/app/part');
  assert.equal(part.tree.quotaPrefix('/app'), null);
  assert.deepEqual([...part.sessions.keys()], [int64Key(session)]);

  await restoreExact(disk, SOURCE, '/bare', '--path', '/app/part', '--without-ephemerals');
  const bare = await restored(disk, '/bare');
  assert.equal(bare.sessions.size, 0);
  assert.equal(bare.tree.ephemeralCount, 0);
  assert.equal(bare.tree.find('/app/part/e'), -1);
  assert.notEqual(bare.tree.find('/app/part/a'), -1);

  const missing = await runOnSim(['restore', SOURCE, '/no', '--path', '/app/part/x/y'], disk);
  assert.match(
    missing.errors[0]!,
    /\/app\/part\/x\/y does not exist at zxid 0x.*: its nearest ancestor is \/app\/part, with 2 children/,
  );
});

test('okapi restore copies epochs and myid, and creates a separate dataLogDir', async () => {
  const disk = newDisk();
  const server = new SourceServer(disk, 24);
  server.write(3);
  disk.putFile(`${SOURCE}/myid`, Buffer.from('2'));
  disk.putFile(`${SOURCE_VERSION}/acceptedEpoch`, Buffer.from('7'));
  await backUp(disk);
  const out = await restoreExact(disk, FOLDER, '/new', '--data-log-dir', '/new-logs');
  assert.ok(out.includes('also copied: myid, acceptedEpoch'), out.join('\n'));
  assert.equal(out.at(-1), 'to start a server on it, set dataDir=/new and dataLogDir=/new-logs');
  assert.equal(disk.contentOf('/new/myid')?.toString(), '2');
  assert.equal(disk.contentOf('/new/version-2/acceptedEpoch')?.toString(), '7');
  assert.deepEqual(await disk.listDirectory('/new-logs/version-2'), []);
});

test('okapi restore writes nothing when the txn does not exist or the arguments are invalid', async () => {
  const { disk, server } = await scene(25);
  const last = int64ToHex(server.last);
  const beyond = int64ToHex({ hi: server.last.hi, lo: server.last.lo + 7 });
  await drive(disk, disk.makeDirectory('/full/version-2/checkpoint'));
  const cases: readonly [args: string, exitCode: number, message: RegExp][] = [
    [
      `${FOLDER} /new --to ${beyond}`,
      1,
      new RegExp(
        `0x${beyond} is not in the backup /backup; restorable: every zxid from 0x0 to 0x${last}`,
      ),
    ],
    [
      `${SOURCE} /new --to 0x${beyond}`,
      1,
      new RegExp(`/server has no txn 0x${beyond}; the last one before it is 0x${last}`),
    ],
    [`${FOLDER} /new --to noon`, 2, /--to noon: expected a zxid or a time/],
    [`${FOLDER} /new --path app`, 2, /a path begins with a slash/],
    [
      `${FOLDER} /full`,
      1,
      /into \/full: it has data .*\(mv .\/full\/version-2. .\/full\/version-2.old.\)/,
    ],
    [`${FOLDER} /new --data-log-dir /full`, 1, /it has data \(\/full\/version-2\/checkpoint\)/],
    [`${FOLDER} /new/version-2`, 1, /name the directory that zoo.cfg names/],
    [`${FOLDER} /new --myid two`, 2, /--myid/],
    [`${FOLDER} /new --exact --after-epoch 5`, 2, /omit one of them/],
    [`${FOLDER} /new --after-epoch 2147300000`, 1, /too few epochs are left/],
    ['/nowhere /new', 1, /\/nowhere does not exist/],
  ];
  const before = disk.paths;
  for (const [args, exitCode, message] of cases) {
    const run = await runOnSim(['restore', ...args.split(' ')], disk);
    assert.match(run.errors.join('\n'), message, args);
    assert.equal(run.exitCode, exitCode, args);
  }
  assert.deepEqual(disk.paths, before);
});

test('okapi restore writes nothing when the digest differs from that in the log', async () => {
  const disk = newDisk();
  const writer = new JuteWriter().reset(Buffer.alloc(4096));
  encodeTxn(writer, make.txn(1, make.create('/a')), { hi: 1, lo: 2 });
  const bytes = Buffer.from(writer.buffer.subarray(0, writer.offset));
  disk.putFile(`${SOURCE_VERSION}/log.1`, logFileOf([bytes]));
  const before = disk.paths;
  const { exitCode, errors } = await runOnSim(['restore', SOURCE, '/new'], disk);
  assert.match(errors.join('\n'), /its digest differs from that in the log.*Nothing was written/);
  assert.equal(exitCode, 1);
  assert.deepEqual(disk.paths, before);
});
