import assert from 'node:assert/strict';
import { test } from 'node:test';
import { JuteReader, type JuteWriter } from 'jute-ts';
import { Chroot } from '../../../client/chroot.ts';
import { MultiError, type MultiOp, multi, multiRead } from '../../../client/multi.ts';
import { CreateMode } from '../../../protocol/create-mode.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import {
  writeCreateResponse,
  writeErrorResponse,
  writeGetChildrenResponse,
} from '../../../protocol/generated/proto.ts';
import {
  readMultiRequest,
  writeMultiEnd,
  writeMultiResultHeader,
} from '../../../protocol/multi-codec.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { pathText } from '../../../protocol/path-bytes.ts';
import { frame } from '../../support/frames.ts';
import { readRequest } from './server-frames.ts';

const CHROOT = new Chroot('/app');

function answer<T>(
  request: { readonly decode: (reader: JuteReader) => T },
  write: (writer: JuteWriter) => void,
): T {
  return request.decode(new JuteReader().reset(frame(write), 4));
}

test('every operation is sent with the type of its mode, and its path with the chroot', () => {
  const data = Buffer.from('x');
  const ops: readonly MultiOp[] = [
    { kind: 'create', path: '/a', data },
    { kind: 'create', path: '/b', withStat: true, mode: CreateMode.EPHEMERAL_SEQUENTIAL },
    { kind: 'create', path: '/c', mode: CreateMode.CONTAINER },
    { kind: 'create', path: '/d', mode: CreateMode.PERSISTENT_WITH_TTL, ttlMs: 5 },
    { kind: 'setData', path: '/a', data: null, version: 3 },
    { kind: 'check', path: '/', version: 4 },
    { kind: 'delete', path: '/a' },
  ];
  const { type, body } = readRequest(multi(ops, CHROOT).frame);
  assert.equal(type, OpCode.multi);
  const read = readMultiRequest(body);
  assert.equal(body.remaining, 0);
  assert(read.kind === 'write');
  assert.deepEqual(
    read.ops.map((op) => [op.type, pathText(op)]),
    [
      [OpCode.create, '/app/a'],
      [OpCode.create2, '/app/b'],
      [OpCode.createContainer, '/app/c'],
      [OpCode.createTTL, '/app/d'],
      [OpCode.setData, '/app/a'],
      [OpCode.check, '/app'],
      [OpCode.delete, '/app/a'],
    ],
  );
  const versions = read.ops.slice(4).map(({ version }) => version);
  assert.deepEqual(versions, [3, 4, -1]);
});

test('reads are sent as a multiRead without watches', () => {
  const request = multiRead(
    [
      { kind: 'getData', path: '/a' },
      { kind: 'getChildren', path: '/b' },
    ],
    CHROOT,
  );
  const { type, body } = readRequest(request.frame);
  assert.equal(type, OpCode.multiRead);
  assert.deepEqual(readMultiRequest(body), {
    kind: 'read',
    ops: [
      { type: OpCode.getData, request: { path: '/app/a', watch: false } },
      { type: OpCode.getChildren, request: { path: '/app/b', watch: false } },
    ],
  });
});

test('results are returned in order, without the chroot', () => {
  const request = multi(
    [
      { kind: 'create', path: '/a' },
      { kind: 'check', path: '/a' },
    ],
    CHROOT,
  );
  const results = answer(request, (w) => {
    writeMultiResultHeader(w, OpCode.create, 0);
    writeCreateResponse(w, { path: '/app/a' });
    writeMultiResultHeader(w, OpCode.check, 0);
    writeMultiEnd(w);
  });
  assert.deepEqual(results, [{ kind: 'create', path: '/a', stat: null }, { kind: 'check' }]);
});

test('a failed read is understood in the forms of Apache ZooKeeper and of ClickHouse Keeper', () => {
  const ops = ['/a', '/b', '/c'].map((path) => ({ kind: 'getChildren', path }) as const);
  const results = answer(multiRead(ops, CHROOT), (w) => {
    writeMultiResultHeader(w, OpCode.error, ErrorCode.NOAUTH);
    writeErrorResponse(w, { err: ErrorCode.NOAUTH });
    writeMultiResultHeader(w, OpCode.getChildren, ErrorCode.NONODE);
    writeMultiResultHeader(w, OpCode.getChildren, 0);
    writeGetChildrenResponse(w, { children: ['x'] });
    writeMultiEnd(w);
  });
  assert.deepEqual(
    results.map((it) => (it.kind === 'error' ? [it.error.name, it.error.path] : it)),
    [['NOAUTH', '/a'], ['NONODE', '/b'], { kind: 'getChildren', children: ['x'] }],
  );
});

test('a rejected multi results in an error that names the first failed operation', () => {
  const ops: readonly MultiOp[] = ['/a', '/b', '/c'].map((path) => ({ kind: 'delete', path }));
  const codes = [0, ErrorCode.NOTEMPTY, ErrorCode.RUNTIMEINCONSISTENCY];
  const failed = answer(multi(ops, CHROOT), (w) => {
    for (const err of codes) {
      writeMultiResultHeader(w, -1, err);
      writeErrorResponse(w, { err });
    }
    writeMultiEnd(w);
  });
  assert(failed instanceof MultiError);
  assert.equal(failed.name, 'NOTEMPTY');
  assert.equal(failed.code, ErrorCode.NOTEMPTY);
  assert.equal(failed.index, 1);
  assert.equal(failed.path, '/b');
  assert.deepEqual(failed.codes, codes);
});
