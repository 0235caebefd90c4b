import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseArguments } from '../../../../../cli/command/io/yargs-parser.ts';
import { backup } from '../../../../../cli/files/backup/backup.ts';
import { compareInt64, int64ToHex } from '../../../../../protocol/int64.ts';
import { Random } from '../../../../support/random.ts';
import {
  assertRestores,
  FOLDER,
  manifestOf,
  newDisk,
  runBackupTool,
  SOURCE,
  SourceServer,
} from './backup-fixtures.ts';

/** Set the variable for more seeds. */
const SEEDS = Number(process.env['OKAPI_BACKUP_SEEDS'] ?? 25);

test('okapi restore restores every zxid of a backup after random changes of the server', async () => {
  let gaps = 0;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const random = new Random(seed);
    const disk = newDisk(seed);
    const server = new SourceServer(disk, seed);
    const keep = random.chance(30) ? ['--keep', String(random.between(1, 3))] : [];
    const args = parseArguments([SOURCE, FOLDER, ...keep], backup);
    server.write(random.between(1, 5));
    for (let action = 0; action < 25; action++) {
      const what = random.weighted([
        [5, 'write'],
        [2, 'roll'],
        [2, 'snapshot'],
        [1, 'purge'],
        [3, 'backup'],
      ] as const);
      if (what === 'write') server.write(random.between(1, 12));
      else if (what === 'roll') server.roll();
      else if (what === 'snapshot') server.rollAndSnapshot();
      else if (what === 'purge') await server.purge(random.between(1, 3));
      else {
        const { exitCode, errors } = await runBackupTool(disk, args);
        assert.equal(exitCode, 0, `seed ${seed}: ${errors.join('\n')}`);
      }
    }
    await runBackupTool(disk, args);
    const { pieces } = manifestOf(disk)!;
    gaps += pieces.length - 1;
    assert.deepEqual(pieces.at(-1)?.toZxid, server.last, `seed ${seed}`);
    const restorable = server.history.txns
      .map(({ txn }) => txn.header.zxid)
      .filter((zxid) =>
        pieces.some(
          ({ fromZxid, toZxid }) =>
            compareInt64(fromZxid, zxid) <= 0 && compareInt64(zxid, toZxid) <= 0,
        ),
      );
    const samples = [restorable[0]!, server.last];
    for (let i = 0; i < 6; i++) samples.push(random.pick(restorable));
    for (const zxid of samples) {
      await assertRestores(disk, FOLDER, server.history, zxid).catch((cause: unknown) => {
        throw new Error(`seed ${seed}, zxid ${int64ToHex(zxid)}`, { cause });
      });
    }
    const verified = parseArguments([FOLDER, '--verify'], backup);
    const { exitCode, out } = await runBackupTool(disk, verified);
    assert.equal(exitCode, 0, `seed ${seed}: ${out.join('\n')}`);
  }
  assert.ok(gaps > 0, 'some seeds have gaps');
});
