import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OpCode } from '../../../../../../protocol/op-code.ts';
import { encodePath } from '../../../../../../protocol/path-bytes.ts';
import { Session } from '../../../../../../server/clients/request/request.ts';
import type { Txn } from '../../../../../../storage/txn/txn-codec.ts';
import {
  create,
  multi,
  type Operation,
  remove,
  setData,
} from '../../../../../support/vectors/requests.ts';
import { create as txnCreate } from '../../../../storage/tree-txns.ts';
import { type Asker, CLIENT, PrepareFixture } from './prepare-fixture.ts';

const CLOSE: Operation = { op: OpCode.closeSession, write: () => {} };
const OTHER: Asker = { ...CLIENT, session: new Session({ hi: 0x0100_0000, lo: 8 }, 1) };
const EPHEMERAL = { flags: 1 };

function deletedBy(prepared: Txn): readonly (string | null)[] | null {
  assert(prepared.type === OpCode.closeSession);
  return prepared.body?.paths2Delete ?? null;
}

function fixture(closeSessionTxnEnabled = true): PrepareFixture {
  return new PrepareFixture({ closeSessionTxnEnabled }, (f) => {
    f.make(txnCreate('/p'));
    f.make(txnCreate('/p/mine', { ephemeral: true }));
    f.make(txnCreate('/mine', { ephemeral: true }));
    f.make(txnCreate('/theirs', { ephemeral: true }), OTHER.session!.id);
  });
}

test('the txn of createSession contains the timeout and changes no node', () => {
  const f = fixture();
  const digest = f.pending.digest;
  const operation: Operation = { op: OpCode.createSession, write: (w) => w.writeInt(30_000) };
  const prepared = f.prepare(operation);
  assert.deepEqual(prepared.type === OpCode.createSession && prepared.body, { timeOut: 30_000 });
  assert.deepEqual(prepared.header.clientId, CLIENT.session!.id);
  assert.deepEqual(f.pending.digest, digest);
});

test('the txn of closeSession lists only the ephemerals of the session', () => {
  const f = fixture();
  assert.deepEqual([...deletedBy(f.prepare(CLOSE))!].sort(), ['/mine', '/p/mine']);
  assert.equal(f.pending.find(encodePath('/mine')), undefined);
  assert.equal(f.pending.find(encodePath('/p'))?.childCount, 0);
  f.apply();
  assert.equal(f.tree.find('/mine'), -1);
  assert.notEqual(f.tree.find('/theirs'), -1);
  assert.deepEqual(f.pending.digest, f.tree.digest);
});

test('the txn of closeSession lists ephemerals of pending creates, not those of pending deletes', () => {
  const f = fixture();
  f.prepare(create('/p/new', EPHEMERAL));
  f.prepare(remove('/mine'));
  f.prepare(create('/short', EPHEMERAL));
  f.prepare(remove('/short'));
  f.prepare(setData('/p/mine', 'x'));
  assert.deepEqual([...deletedBy(f.prepare(CLOSE))!].sort(), ['/p/mine', '/p/new']);
  f.apply();
  assert.deepEqual(f.tree.children(f.tree.find('/p')), []);
  assert.deepEqual(f.pending.digest, f.tree.digest);
});

test('closeSession keeps a node when the ephemeral was deleted and another node has its path', () => {
  const f = fixture();
  f.prepare(remove('/mine'));
  f.prepare(create('/mine', EPHEMERAL), OTHER);
  f.prepare(remove('/p/mine'));
  f.prepare(create('/p/mine'));
  assert.deepEqual(deletedBy(f.prepare(CLOSE)), []);
  f.apply();
  assert.notEqual(f.tree.find('/mine'), -1);
  assert.notEqual(f.tree.find('/p/mine'), -1);
});

test('the txn of closeSession lists no nodes of a failed multi', () => {
  const f = fixture();
  f.prepare(multi(OpCode.multi, [create('/p/no', EPHEMERAL), remove('/missing')]));
  assert.deepEqual([...deletedBy(f.prepare(CLOSE))!].sort(), ['/mine', '/p/mine']);
});

test('closeSession deletes the ephemerals without a list when closeSessionTxn is disabled', () => {
  const f = fixture(false);
  f.prepare(create('/p/new', EPHEMERAL));
  assert.equal(deletedBy(f.prepare(CLOSE)), null);
  assert.equal(f.pending.find(encodePath('/p/new')), undefined);
  f.apply();
  assert.deepEqual(f.tree.children(f.tree.find('/p')), []);
  assert.deepEqual(f.pending.digest, f.tree.digest);
});

test('a second closeSession deletes nothing', () => {
  const f = fixture();
  f.prepare(CLOSE);
  assert.deepEqual(deletedBy(f.prepare(CLOSE)), []);
});
