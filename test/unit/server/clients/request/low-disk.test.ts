import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CreateMode } from '../../../../../protocol/create-mode.ts';
import { errorCodeName } from '../../../../../protocol/error-code.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { OPEN_ACL_UNSAFE } from '../../../../../protocol/permission.ts';
import { encodeRequest } from '../../../../support/keeper-requests.ts';
import {
  check,
  create,
  createTtl,
  multi,
  type Operation,
  remove,
  setAcl,
  setData,
} from '../../../../support/vectors/requests.ts';
import { create as txnCreate } from '../../../storage/tree-txns.ts';
import { CLIENT, PrepareFixture, READ_ONLY_ACL } from './write/prepare-fixture.ts';

const LONG_ACL = [...OPEN_ACL_UNSAFE, { perms: 1, id: { scheme: 'digest', id: 'a:b' } }];

function fixture(isLow = true): PrepareFixture {
  const f = new PrepareFixture({}, (made) => {
    made.make(txnCreate('/a', { data: Buffer.from('12345') }));
    made.make(txnCreate('/a/child'));
    made.make(txnCreate('/empty'));
    made.make(txnCreate('/closed', { acl: READ_ONLY_ACL }));
    made.make(txnCreate('/mine', { ephemeral: true }), CLIENT.session?.id);
  });
  f.growthLimit.isLow = isLow;
  return f;
}

const GROWTH: readonly Operation[] = [
  create('/new'),
  create('/new', { op: OpCode.create2 }),
  create('/new', { op: OpCode.createContainer, flags: CreateMode.CONTAINER }),
  create('/new', { flags: CreateMode.EPHEMERAL }),
  create('/new-', { flags: CreateMode.EPHEMERAL_SEQUENTIAL }),
  createTtl('/new', 1000),
  encodeRequest({ kind: 'createIfNotExists', path: '/new', data: '' }),
  setData('/a', '123456'),
  setData('/empty', 'x'),
  setAcl('/a', LONG_ACL),
];

test('a write that enlarges the tree is answered SYSTEMERROR when disk space is low', () => {
  for (const operation of GROWTH) {
    const f = fixture();
    assert.equal(f.verdict(operation), 'SYSTEMERROR', JSON.stringify(operation));
    assert.equal(f.growthLimit.refusedCount, 1);
    const [result] = f.apply();
    assert.equal(result?.err, -1, 'as any refusal it is a transaction');
    assert.equal(fixture(false).verdict(operation), 'OK', JSON.stringify(operation));
  }
});

test('a write that does not enlarge the tree is accepted when disk space is low', () => {
  for (const operation of [
    setData('/a', '54321'),
    setData('/a', ''),
    setData('/empty', ''),
    setAcl('/a', READ_ONLY_ACL),
    setAcl('/a', OPEN_ACL_UNSAFE),
    remove('/a/child'),
    remove('/mine'),
    multi(OpCode.multi, [check('/a', 0), setData('/a', '1'), remove('/a/child'), remove('/a')]),
  ]) {
    const f = fixture();
    assert.equal(f.verdict(operation), 'OK', JSON.stringify(operation));
    assert.equal(f.growthLimit.refusedCount, 0);
  }
  const f = fixture();
  const opened = f.prepareBytes(OpCode.createSession, Buffer.from([0, 0, 0x27, 0x10]));
  const closed = f.prepareBytes(OpCode.closeSession, Buffer.alloc(0));
  assert.deepEqual([opened.type, closed.type], [OpCode.createSession, OpCode.closeSession]);
  f.apply();
  assert.equal(f.tree.find('/mine'), -1);
});

test('a multi is rejected as a whole when one of its operations enlarges the tree, which has the error', () => {
  const f = fixture();
  const prepared = f.prepare(
    multi(OpCode.multi, [remove('/a/child'), create('/new'), setData('/a', '1')]),
  );
  assert(prepared.type === OpCode.multi);
  assert.deepEqual(
    prepared.body.ops.map((op) =>
      op.type === OpCode.error ? errorCodeName(op.body.err) : op.type,
    ),
    [OpCode.delete, 'SYSTEMERROR', 'RUNTIMEINCONSISTENCY'],
  );
  f.apply();
  assert.notEqual(f.tree.find('/a/child'), -1);
  assert.equal(f.growthLimit.refusedCount, 1);
});

test('an invalid write is answered with its usual error when disk space is low', () => {
  const f = fixture();
  assert.equal(f.verdict(create('/a')), 'NODEEXISTS');
  assert.equal(f.verdict(create('/none/there')), 'NONODE');
  assert.equal(f.verdict(create('/closed/there')), 'NOAUTH');
  assert.equal(f.verdict(setData('/a', '123456', 7)), 'BADVERSION');
  assert.equal(f.verdict(setAcl('/a', LONG_ACL, 7)), 'BADVERSION');
  assert.equal(f.growthLimit.refusedCount, 0);
});

test('the next write is accepted when there is enough disk space again', () => {
  const f = fixture();
  assert.equal(f.verdict(create('/new')), 'SYSTEMERROR');
  f.growthLimit.isLow = false;
  assert.equal(f.verdict(create('/new')), 'OK');
});
