import assert from 'node:assert/strict';
import { chmod, chown, stat, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { systemEnvironment } from '../../../../cli/command/io/system-environment.ts';
import { writeNewFile } from '../../../../cli/run/container/io/container-process.ts';
import { RollingFile } from '../../../../server/io/log/rolling-file.ts';
import { closeFile, createFile } from '../../../../storage/disk/disk-promises.ts';
import { replaceFile } from '../../../../storage/disk/replace-file.ts';
import { makeDirectoryForOther } from '../../../../storage/io/file-access.ts';
import { FileDisk } from '../../../../storage/io/file-disk.ts';
import { keepBeginning } from '../../../../storage/log/truncate-log.ts';
import { needsPosix } from '../../../support/platform.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';

const skip = needsPosix('file modes');

process.umask(0o022);
const modeOf = async (file: string): Promise<number> => (await stat(file)).mode & 0o777;

test('a copy, a replacement, a shortened log and the next log file have the mode of the original', {
  skip,
}, async (t) => {
  const dir = await makeTempDir('access');
  t.after(() => dir.remove());
  const disk = new FileDisk();
  for (const mode of [0o600, 0o640, 0o664, 0o400]) {
    const file = `${dir.path}/${mode}`;
    await writeFile(`${file}.1`, 'text');
    await chmod(`${file}.1`, mode);
    const log = new RollingFile({ file, maxBytes: 9, keptCount: 1 });
    await log.open();
    await log.close();
    await replaceFile(disk, `${file}.bak`, Buffer.from('text'), file);
    await replaceFile(disk, file, Buffer.from('other'));
    await keepBeginning(file, 2, disk);
    assert.deepEqual([await modeOf(file), await modeOf(`${file}.bak`)], [mode, mode]);
  }
});

test('new files with data are private on a private disk, and a new log is closed to others', {
  skip,
}, async (t) => {
  const { path, remove } = await makeTempDir('access');
  t.after(remove);
  const disk = new FileDisk({ isPrivate: true });
  await closeFile(await createFile(disk, `${path}/data`, { synchronous: false }));
  await replaceFile(disk, `${path}/myid`, Buffer.from('1'));
  const log = new RollingFile({ file: `${path}/log`, maxBytes: 9, keptCount: 1 });
  await log.open();
  await log.close();
  const modes = await Promise.all(['data', 'myid', 'log'].map((it) => modeOf(`${path}/${it}`)));
  assert.deepEqual(modes, [0o600, 0o640, 0o640]);
});

test('root retains the owner of a replaced file, and gives a private file to that of its directory', {
  skip: process.getuid?.() !== 0 && 'needs root',
}, async (t) => {
  const { path, remove } = await makeTempDir('access');
  t.after(remove);
  await writeFile(`${path}/old`, '');
  await chown(`${path}/old`, 1234, 2345);
  await chown(path, 3456, 4567);
  const disk = new FileDisk({ isPrivate: true });
  await replaceFile(disk, `${path}/old`, Buffer.from('1'));
  await closeFile(await createFile(disk, `${path}/new`, { synchronous: false }));
  const [replaced, created] = [await stat(`${path}/old`), await stat(`${path}/new`)];
  assert.deepEqual([replaced.uid, replaced.gid, created.uid], [1234, 2345, 3456]);
});

test('under umask 000, only the owner can write to the parents of data and of zoo.cfg', {
  skip,
}, async (t) => {
  const { path, remove } = await makeTempDir('access');
  t.after(remove);
  const umask = process.umask(0);
  t.after(() => void process.umask(umask));
  await makeDirectoryForOther(`${path}/data/a/b`);
  await writeNewFile(`${path}/image/a/zoo.cfg`, '');
  // Writing a file needs neither output nor progress.
  await systemEnvironment(null!, null!).writeNewFile(`${path}/member/a/zoo.cfg`, '');
  for (const top of ['data', 'image', 'member']) {
    const modes = [await modeOf(`${path}/${top}`), await modeOf(`${path}/${top}/a`)];
    assert.deepEqual(modes, [0o755, 0o755], top);
  }
});
