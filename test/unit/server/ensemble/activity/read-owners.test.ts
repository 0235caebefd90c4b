import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type LockReader,
  readOwners,
} from '../../../../../server/ensemble/activity/read-owners.ts';

const DENIAL = new Error('denied');

/** Returns a reader of /lock, whose children have these sessions, or fail with these errors. */
function readerOf(children: Readonly<Record<string, string | null | Error>>): LockReader {
  return {
    childNames: async (path) => (path === '/lock' ? Object.keys(children) : []),
    ownership: async (path) => {
      const session = children[path.slice('/lock/'.length)] ?? null;
      if (session instanceof Error) throw session;
      return { session, ctimeMs: 1, mtimeMs: 1, mzxid: '0x1', childCount: 0 };
    },
    isDenial: (error) => error === DENIAL,
  };
}

async function ownersOf(reader: LockReader, path: string): Promise<string[]> {
  const { owners } = await readOwners(reader, path);
  return owners.map((it) => `${it.session} ${it.state} ${it.path}`);
}

test('the znode of a contender is shown in its queue, and other ephemerals after it', async () => {
  const reader = readerOf({
    worker: '0x3',
    note: null,
    'lock-0000000002': '0x2',
    'lock-0000000001': '0x1',
  });
  assert.deepEqual(await ownersOf(reader, '/lock/lock-0000000002'), [
    '0x1 holds /lock/lock-0000000001',
    '0x2 waits /lock/lock-0000000002',
    '0x3 owns /lock/worker',
  ]);
});

test('an unreadable contender keeps its place; another failure is not hidden', async () => {
  const withFirst = (error: Error) =>
    ownersOf(readerOf({ 'lock-0000000001': error, 'lock-0000000002': '0x2' }), '/lock');
  assert.deepEqual(await withFirst(DENIAL), [
    'null holds /lock/lock-0000000001',
    '0x2 waits /lock/lock-0000000002',
  ]);
  await assert.rejects(withFirst(new Error('connection lost')), /connection lost/);
});
