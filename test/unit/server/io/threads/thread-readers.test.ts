import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { TreeMessage } from '../../../../../server/io/threads/socket-thread-messages.ts';
import { ThreadReaders } from '../../../../../server/io/threads/thread-readers.ts';
import { Database } from '../../../../../storage/database.ts';
import { TreeView } from '../../../../../storage/tree/tree-view.ts';
import { encoded } from '../../../../support/encode-txn.ts';
import * as make from '../../../storage/tree-txns.ts';

const OPTIONS = { digestEnabled: true, extendedTypesEnabled: true, emulate353TtlNodes: false };

/** A database that is shared with one thread, whose ring can be full. */
function share() {
  const database = new Database(OPTIONS);
  const readers = new ThreadReaders();
  const messages: TreeMessage[] = [];
  const thread = {
    isCongested: false,
    readUntil: () => {},
    tell: (message: TreeMessage) => messages.push(message),
  };
  readers.add(thread);
  let zxid = 0;
  const apply = (): void => {
    zxid += 1;
    database.apply(encoded(make.txn(zxid, make.create(`/node-${zxid}`))));
  };
  const flushed: number[] = [];
  readers.start(database, () => flushed.push(zxid));
  const view = (): TreeView => {
    const first = messages.find((message) => message.kind === 'tree' && message.tree !== null);
    assert.ok(first?.kind === 'tree' && first.tree !== null);
    return new TreeView(first.tree);
  };
  return { readers, thread, apply, flushed, view: view() };
}

test('ThreadReaders lets threads read only when the events of the last change are sent', async () => {
  const { apply, flushed, view } = share();
  assert.equal(view.begin(), false);
  await nextTurn();
  assert.ok(view.begin());
  apply();
  apply();
  assert.equal(view.begin(), false);
  await nextTurn();
  assert.ok(view.begin());
  assert.equal(flushed.at(-1), 2);
  assert.equal(view.zxidLo, 2);
});

test('ThreadReaders sends the events of changes that were made while a thread was congested', async () => {
  const { readers, thread, apply, flushed, view } = share();
  await nextTurn();
  thread.isCongested = true;
  apply();
  await nextTurn();
  assert.equal(view.begin(), false);
  apply();
  thread.isCongested = false;
  readers.onSpace();
  assert.ok(view.begin());
  assert.equal(flushed.at(-1), 2);
});

test('ThreadReaders lets no thread read after `stop`', async () => {
  const { readers, apply, view } = share();
  await nextTurn();
  readers.stop();
  apply();
  readers.onSpace();
  await nextTurn();
  assert.equal(view.begin(), false);
});
