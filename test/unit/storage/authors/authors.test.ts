import { deepEqual, equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { purgeAuthors } from '../../../../storage/authors/author-purge.ts';
import { AuthorWriter } from '../../../../storage/authors/author-writer.ts';
import { AuthorReader, clientLine, findAuthorFiles } from '../../../../storage/authors/authors.ts';
import { diskError, SimDisk } from '../../../sim/disk.ts';
import { Random } from '../../../support/random.ts';
import { ManualClock, NotedLog } from '../txn-log-fixtures.ts';

const DIR = '/data/version-2';
const AUTHORS = `${DIR}/authors`;
const SESSION = { hi: 0, lo: 7 };
const at = (lo: number) => ({ hi: 0, lo });

/** Version 1, which every later release must read. */
const FILE = `["okapi-authors",1]
["client","7","2",1000,"10.0.0.1",4000,["digest:alice","x509:CN=a:b"]]
["through","3"]
["client","7","4",2000,"10.0.0.2",0,["sasl:bob"]]
["through","5"]
["unknown","7","6"]
["through","8"]
`;
const ADDRESSES = [null, null, '10.0.0.1', '10.0.0.1', '10.0.0.2', '10.0.0.2', null, null, null];

function diskWith(files: Readonly<Record<string, string | Buffer>>): SimDisk {
  const disk = new SimDisk({ random: new Random(1) }, ['', '/data', DIR, AUTHORS]);
  for (const [name, text] of Object.entries(files)) {
    disk.putFile(`${AUTHORS}/${name}`, Buffer.from(text));
  }
  return disk;
}

async function addressesIn(disk: SimDisk): Promise<(string | null)[]> {
  const reader = new AuthorReader(DIR, disk);
  const authors = await Promise.all(ADDRESSES.map((_, lo) => reader.authorOf(SESSION, at(lo))));
  return authors.map((author) => author?.address ?? null);
}

test('a file of version 1 names the client of each transaction', async () => {
  const disk = diskWith({ 'authors.1.2': FILE });
  deepEqual(await addressesIn(disk), ADDRESSES);
  deepEqual((await new AuthorReader(DIR, disk).authorOf(SESSION, at(3)))?.users, [
    { scheme: 'digest', name: 'alice', isClaim: true },
    { scheme: 'x509', name: 'CN=a:b', isClaim: false },
  ]);
  const later = diskWith({ 'authors.1.2': FILE.replace(',1]', ',2]') });
  deepEqual(new Set(await addressesIn(later)), new Set([null]));
});

test('a truncated file, or one with a hole, never names the wrong client', async () => {
  const random = new Random(1);
  for (let end = 0; end < FILE.length; end++) {
    const holed = Buffer.from(FILE).fill(0, end, Math.min(FILE.length, end + 1 + random.below(80)));
    for (const content of [FILE.slice(0, end), holed]) {
      const found = await addressesIn(diskWith({ 'authors.1.2': content }));
      ok(
        found.every((address, lo) => address === null || address === ADDRESSES[lo]),
        `${end}`,
      );
    }
  }
});

test('a later file replaces an earlier one from its first zxid on', async () => {
  const disk = diskWith({ 'authors.9.2': FILE, 'authors.10.3': '["okapi-authors",1]\n' });
  deepEqual((await addressesIn(disk)).slice(2, 5), ['10.0.0.1', null, null]);
});

test('a purge removes the files before the oldest log, and the oldest above the limit', async () => {
  const left = async (first: number, maxBytes: number): Promise<number[]> => {
    const disk = diskWith({
      'authors.1.2': FILE,
      'authors.2.10': 'torn',
      'authors.3.ff': 'of a replaced history',
      'authors.4.20': FILE.replace('"8"', '"28"'),
    });
    disk.spoil(`${AUTHORS}/authors.2.10`, 0);
    await disk.run(purgeAuthors(AUTHORS, { firstZxid: at(first), maxBytes, openPath: null }, disk));
    return (await findAuthorFiles(AUTHORS, disk)).map(({ number }) => number);
  };
  deepEqual(await left(8, Infinity), [1, 2, 4]);
  deepEqual(await left(9, Infinity), [2, 4]);
  deepEqual(await left(0x20, Infinity), [4]);
  deepEqual(await left(0x29, Infinity), []);
  deepEqual(await left(0, 1), [4]);
});

function writerOn(disk: SimDisk) {
  const [clock, log] = [new ManualClock(), new NotedLog()];
  const writer = new AuthorWriter({ snapDir: DIR, logDir: DIR }, { disk, clock, log });
  const record = (lo: number, user: string): boolean => {
    if (!writer.isOpen && !writer.begin(at(lo))) return false;
    writer.add(clientLine(SESSION, at(lo), 1, { address: '::1', port: 1, users: [user] }));
    writer.confirm(at(lo));
    return true;
  };
  const nameAt = async (lo: number) =>
    (await new AuthorReader(DIR, disk).authorOf(SESSION, at(lo)))?.users[0]?.name;
  return { writer, clock, record, nameAt };
}

test('a name cannot add lines, and recording resumes after an error of the disk', async () => {
  const disk = diskWith({});
  const { writer, clock, record, nameAt } = writerOn(disk);
  const hostile = '"]]\n["through","ff"]\n\u001b\ud800';
  record(1, `digest:${hostile}`);
  await disk.run(writer.flush());
  disk.failAt(disk.steps, diskError('EIO', 'write'));
  record(2, 'digest:b');
  await disk.run(writer.flush());
  equal(record(3, 'digest:c'), false);
  clock.advance(10_000);
  record(4, 'digest:d');
  await disk.run(writer.stop());
  deepEqual([await nameAt(1), await nameAt(3), await nameAt(4)], [hostile, undefined, 'd']);
});

test('the lines that wait for a disk that hangs are limited', () => {
  const { record } = writerOn(diskWith({}));
  const user = `digest:${'x'.repeat(1 << 20)}`;
  const accepted = Array.from({ length: 20 }, (_, index) => record(index + 1, user));
  equal(accepted.filter(Boolean).length, 12);
});

test('an entry with a field of the wrong type names no client, nor an earlier one', async () => {
  const expected = ADDRESSES.map((address) => (address === '10.0.0.2' ? null : address));
  for (const [right, wrong] of [
    ['2000', '"2000"'],
    ['"10.0.0.2",0', '"10.0.0.2",null'],
    ['"10.0.0.2"', '5'],
    ['["sasl:bob"]', '"sasl:bob"'],
    ['["sasl:bob"]', '[1]'],
  ] as const) {
    const found = await addressesIn(diskWith({ 'authors.1.2': FILE.replace(right, wrong) }));
    deepEqual(found.slice(4), expected.slice(4), wrong);
  }
});

test('a file that is purged during a query names no client', async () => {
  const disk = diskWith({ 'authors.1.2': FILE });
  const reader = new AuthorReader(DIR, disk);
  equal(await reader.authorOf(SESSION, at(1)), null);
  await disk.run(disk.remove(`${AUTHORS}/authors.1.2`));
  equal(await reader.authorOf(SESSION, at(3)), null);
});
