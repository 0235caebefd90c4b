import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { parseEpochIds } from '../../../../election/membership/lineage.ts';
import { encodeCommitRecord } from '../../../../storage/metadata/commit-record.ts';
import { encodeEpochRecord, writeEpochIds } from '../../../../storage/metadata/epoch-files.ts';
import { METADATA } from '../../../../storage/metadata/metadata-names.ts';
import { encodeRepairRecord } from '../../../../storage/metadata/repair-record.ts';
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
const EPOCHS = { accepted: 7, current: 6 };
const REPAIRS = { pending: 'a log', done: [] };
const ALONE = { kind: 'standalone', epoch: 5, id: undefined, previous: 4 } as const;
const RESTORE = { version: 1, request: '/backup', snapshot: 'snapshot.1', history: null } as const;

/** Key, file name, content, value, and the name of the error for other content. */
const FILES = [
  ['acceptedEpoch', 'acceptedEpoch', '7', 7, 'EpochFileError'],
  ['currentEpoch', 'currentEpoch', '6', 6, 'EpochFileError'],
  ['epochs', 'epochs', encodeEpochRecord(EPOCHS), EPOCHS, undefined],
  ['epochIds', 'epochIds', ' 6:794b8b4c  6:0000abcd', '6:0000abcd', undefined],
  ['committed', 'committed', encodeCommitRecord(MEMBER), MEMBER, undefined],
  ['repairs', 'repairs', encodeRepairRecord(REPAIRS), REPAIRS],
  ['standaloneEpoch', 'standaloneEpoch', encodeCommitRecord(ALONE), ALONE, undefined],
  ['pendingRestore', 'restore.pending', formatRestoreRecord(RESTORE), RESTORE, undefined],
  ['completeRestore', 'restore.done', formatRestoreRecord(RESTORE), RESTORE, undefined],
  [
    'witness',
    'witness.1',
    Buffer.concat([blockOf(POSITION), blockOf(POSITION)]),
    POSITION,
    'WitnessFileError',
  ],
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

for (const [key, name, , , errorName] of FILES) {
  test(`a read error in ${name} is damage`, async () => {
    const disk = diskWith(FILES);
    disk.spoil(`${DIR}/${name}`, 0);
    const damaged = (await readMetadata(DIR, disk))[key];
    assert(damaged.kind === 'invalid');
    assert.equal(damaged.error?.name, errorName);
    if (damaged.error !== null) assert(damaged.error.message.startsWith(`${DIR}/${key}`));
  });
}

for (const file of FILES) {
  const [key, name, content, value] = file;
  if (/^(acceptedEpoch|currentEpoch|restore\..*)$/.test(name)) continue;
  test(`no flipped bit or cut gives ${name} another value, or a later format`, async () => {
    const bytes = Buffer.from(content);
    const used = [...bytes.keys()].filter((at) => bytes[at] !== 0);
    const flips = used.flatMap((at) =>
      [0, 1, 2, 3, 4, 5, 6, 7].map((bit) => bytes.with(at, bytes[at]! ^ (1 << bit))),
    );
    const cuts = used.slice(1).map((at) => bytes.subarray(0, at));
    for (const changed of key === 'witness' ? flips : [...flips, ...cuts]) {
      const disk = diskWith([]);
      disk.putFile(`${DIR}/${name}`, Buffer.from(changed));
      const read = storedValue<unknown>((await readMetadata(DIR, disk, [key]))[key]);
      if (read !== null) assert.deepEqual(read, value, `${Buffer.from(changed)}`);
    }
  });
}

test('earlier releases read the same ids and bases after the checksum', async () => {
  for (const text of ['6:0000abcd', '1:00000000 1:00000007 1:0000abcd 2:0000dcba']) {
    const disk = diskWith([]);
    await disk.run(writeEpochIds(DIR, text, disk));
    const [whole, ids] = [`${disk.contentOf(`${DIR}/epochIds`)}`, text].map(parseEpochIds);
    assert.deepEqual([whole, whole?.bases], [ids, ids?.bases]);
  }
});

test('a missing permission is not damage, and is thrown when the value is needed', async () => {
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
    const inside = { snapDir: '<dataDir>/version-2', logDir: '<dataLogDir>/version-2' }[place];
    const dir = inside ?? `<${place}>`;
    return Object.values(names).map((name) => `${dir}/${name.replace(/\.$/, '.*')}`);
  });
  assert.deepEqual(section.match(/(?<=^\| `)[^`]+/gm), paths);
});
