import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { encodeCommitRecord } from '../../../../storage/metadata/commit-record.ts';
import { METADATA } from '../../../../storage/metadata/metadata-names.ts';
import { readMetadata } from '../../../../storage/metadata/replica-metadata.ts';
import { formatRestoreRecord } from '../../../../storage/metadata/restore-record.ts';
import { storedValue } from '../../../../storage/metadata/stored.ts';
import { blockOf } from '../../../../storage/metadata/witness-files.ts';
import { SimDisk } from '../../../sim/disk.ts';
import { Random } from '../../../support/random.ts';
import { REPOSITORY } from '../../../support/repository.ts';
import { DIR } from '../txn-log-fixtures.ts';

const POSITION = { epoch: 6, zxid: { hi: 6, lo: 9 } };
const MEMBER = { kind: 'member', id: '0000abcd', ...POSITION } as const;
const ALONE = { kind: 'standalone', epoch: 5, id: undefined, previous: 4 } as const;
const RESTORE = { version: 1, request: '/backup', snapshot: 'snapshot.1', history: null } as const;

/** Key, file name, content, value, and the name of the error for other content. */
const FILES = [
  ['acceptedEpoch', 'acceptedEpoch', '7', 7, 'EpochFileError'],
  ['currentEpoch', 'currentEpoch', '6', 6, 'EpochFileError'],
  ['epochIds', 'epochIds', '6:0000abcd', '6:0000abcd', undefined],
  ['committed', 'committed', encodeCommitRecord(MEMBER), MEMBER, undefined],
  [
    'repairs',
    'repairs',
    '{"format":1,"pending":"a log","done":[]}',
    { pending: 'a log', done: [] },
  ],
  ['standaloneEpoch', 'standaloneEpoch', encodeCommitRecord(ALONE), ALONE, undefined],
  ['pendingRestore', 'restore.pending', formatRestoreRecord(RESTORE), RESTORE, undefined],
  ['completeRestore', 'restore.done', formatRestoreRecord(RESTORE), RESTORE, undefined],
  ['witness', 'witness.1', blockOf(POSITION), POSITION, 'WitnessFileError'],
] as const;

function diskWith(files: readonly (typeof FILES)[number][]): SimDisk {
  const disk = new SimDisk({ random: new Random(1) }, ['', '/data', DIR]);
  for (const [, name, content] of files) disk.putFile(`${DIR}/${name}`, Buffer.from(content));
  return disk;
}

test('everything is absent in an empty directory', async () => {
  assert.deepEqual(
    await readMetadata(DIR, diskWith([])),
    Object.fromEntries(FILES.map(([key]) => [key, { kind: 'absent' }])),
  );
});

for (const [key, name, , , errorName] of FILES) {
  test(`a damaged ${name} is invalid, and the other files are still read`, async () => {
    const disk = diskWith(FILES);
    disk.putFile(`${DIR}/${name}`, Buffer.from('damaged\n'));
    const metadata = await readMetadata(DIR, disk);
    const damaged = metadata[key];
    assert(damaged.kind === 'invalid');
    assert.equal(damaged.error?.name, errorName);
    for (const [other, , , value] of FILES) {
      if (other !== key) assert.deepEqual(storedValue<unknown>(metadata[other]), value);
    }
  });
}

test('an error of the disk is not damage, and is thrown when the value is needed', async () => {
  const disk = diskWith(FILES);
  const error = Object.assign(new Error('permission denied'), { code: 'EACCES' });
  const { committed, currentEpoch } = await readMetadata(DIR, {
    listDirectory: (dir) => disk.listDirectory(dir),
    openForReading: (path) =>
      path.endsWith('/committed') ? Promise.reject(error) : disk.openForReading(path),
  });
  assert.deepEqual(committed, { kind: 'unreadable', error });
  assert.throws(() => storedValue(committed), error);
  assert.equal(storedValue(currentEpoch), 6);
});

test('the manual lists exactly the metadata files', async () => {
  const page = await readFile(`${REPOSITORY}/docs/reference/data-directory.md`, 'utf8');
  const section = page.split(/^#+ /m).find((it) => it.startsWith('Metadata')) ?? '';
  const paths = Object.entries(METADATA).flatMap(([place, names]) => {
    const dir = place === 'snapDir' ? '<dataDir>/version-2' : `<${place}>`;
    return Object.values(names).map((name) => `${dir}/${name.replace(/\.$/, '.*')}`);
  });
  assert.deepEqual(section.match(/(?<=^\| `)[^`]+/gm), paths);
});
