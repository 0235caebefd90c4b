import { deepEqual, equal, ok, rejects } from 'node:assert/strict';
import { mkdir, rmdir, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { DirectoryLock } from '../../../../storage/io/directory-lock.ts';
import { FileDisk, type SyncMethod } from '../../../../storage/io/file-disk.ts';
import type { Done, WritableFile } from '../../../../storage/ports.ts';
import { SimDisk } from '../../../sim/disk.ts';
import { NEEDS_LINKS } from '../../../support/platform.ts';
import { Random } from '../../../support/random.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';
import { type DiskUnderTest, describeDisk } from '../disk-conformance.ts';

async function simDisk(): Promise<DiskUnderTest> {
  const disk = new SimDisk({ random: new Random(1) });
  await disk.run(disk.makeDirectory('/data'));
  return { disk, dir: '/data', run: (promise) => disk.run(promise), remove: async () => {} };
}

async function fileDisk(syncMethod: SyncMethod): Promise<DiskUnderTest> {
  const temp = await makeTempDir('disk');
  const disk = new FileDisk({ syncMethod });
  return { disk, dir: temp.path, run: (promise) => promise, remove: () => temp.remove() };
}

describeDisk('the simulated disk', simDisk);
describeDisk('files, synced by O_DSYNC', () => fileDisk('o_dsync'));
describeDisk('files, synced by fdatasync', () => fileDisk('fdatasync'));

test('the simulated disk is full when the written bytes, without holes, reach its size', async () => {
  const disk = new SimDisk({ random: new Random(1), totalBytes: 100 }, ['/data']);
  const step = (begin: (done: Done) => void): string | undefined => {
    let code: string | undefined;
    begin((error) => {
      code = (error as NodeJS.ErrnoException | null)?.code;
    });
    disk.step();
    return code;
  };
  const files: WritableFile[] = [];
  const create = (name: string): string | undefined =>
    step((done) =>
      disk.createFile(`/data/${name}`, { synchronous: true }, (error, file) => {
        if (file !== null) files.push(file);
        done(error);
      }),
    );
  equal(create('a'), undefined);
  const [file] = files;
  ok(file !== undefined);
  const bytes = Buffer.alloc(70, 7);
  equal(
    step((done) => file.resize(1000, done)),
    undefined,
  );
  deepEqual(await disk.space('/data'), { freeBytes: 100, totalBytes: 100 });
  equal(
    step((done) => file.write(bytes, 0, 70, 0, done)),
    undefined,
  );
  equal(disk.freeBytes, 30);
  equal(
    step((done) => file.write(bytes, 0, 70, 40, done)),
    'ENOSPC',
  );
  equal(disk.freeBytes, 0, 'what found room was written');
  equal(create('b'), 'ENOSPC');
  equal(
    step((done) => file.write(bytes, 0, 70, 30, done)),
    undefined,
    'what is written over needs no room',
  );
  await disk.run(disk.remove('/data/a'));
  equal(disk.freeBytes, 100);
  equal(create('c'), undefined);
});

test('listDirectory returns the kind of the target for a link', {
  skip: NEEDS_LINKS,
}, async (t) => {
  const temp = await makeTempDir('disk');
  t.after(() => temp.remove());
  const at = (name: string): string => path.join(temp.path, name);
  await mkdir(at('elsewhere'));
  await writeFile(at('elsewhere/log.1'), '');
  await symlink(at('elsewhere/log.1'), at('log.1'));
  await symlink(at('elsewhere'), at('linked'));
  await symlink(at('missing'), at('dangling'));
  const entries = await new FileDisk().listDirectory(temp.path);
  const listed = (entries ?? []).map(({ name, kind }) => `${name} ${kind}`).sort();
  deepEqual(listed, ['dangling other', 'elsewhere directory', 'linked directory', 'log.1 file']);
});

test('DirectoryLock.holder returns the process that has the lock without taking it', async (t) => {
  const temp = await makeTempDir('disk');
  t.after(() => temp.remove());
  const disk = new FileDisk();
  equal(await DirectoryLock.holder(temp.path), null);
  equal(await DirectoryLock.holder(path.join(temp.path, 'missing')), null);
  await disk.lockDirectory(temp.path);
  equal(await DirectoryLock.holder(temp.path), `process ${process.pid}`);
  await new Promise<void>((resolve) => disk.unlockDirectory(temp.path, () => resolve()));
  equal(await DirectoryLock.holder(temp.path), null);
});

test('the lock of a removed directory does not lock a new one, which ext4 gives its inode', async (t) => {
  const temp = await makeTempDir('disk');
  t.after(() => temp.remove());
  for (let i = 0; i < 10; i++) {
    const directory = path.join(temp.path, String(i));
    await mkdir(directory);
    equal(await DirectoryLock.holder(directory), null);
    const lock = await DirectoryLock.acquire(directory);
    t.after(() => new Promise<void>((resolve) => lock.release(resolve)));
    await rmdir(directory);
  }
});

test('FileDisk reports a directory that it cannot open for a sync', async (t) => {
  const temp = await makeTempDir('disk');
  t.after(() => temp.remove());
  const synced = new Promise<void>((resolve, reject) => {
    const done: Done = (error) => (error === null ? resolve() : reject(error));
    new FileDisk().syncDirectory(path.join(temp.path, 'missing'), done);
  });
  await rejects(synced, { code: 'ENOENT' });
});
