import assert from 'node:assert/strict';
import { test } from 'node:test';
import { JuteError, JuteReader, JuteWriter } from 'jute-ts';
import { CreateMode } from '../../../protocol/create-mode.ts';
import {
  writeCheckVersionRequest,
  writeCreateRequest,
  writeCreateTTLRequest,
  writeDeleteRequest,
  writeGetDataRequest,
  writeMultiHeader,
  writeSetDataRequest,
} from '../../../protocol/generated/proto.ts';
import {
  MultiRequestError,
  readMultiRequest,
  writeMultiEnd,
  writeMultiResultHeader,
} from '../../../protocol/multi-codec.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { pathText } from '../../../protocol/path-bytes.ts';
import { OPEN_ACL_UNSAFE } from '../../../protocol/permission.ts';
import type { WriteRequest } from '../../../protocol/write-request.ts';

type Part = { readonly type: number; readonly write: (writer: JuteWriter) => void };

const DATA = Buffer.from('d');
const PATH = '/a';

function createPart(type: number, flags: number, acl: typeof OPEN_ACL_UNSAFE | null): Part {
  return { type, write: (w) => writeCreateRequest(w, { path: PATH, data: DATA, acl, flags }) };
}

function ttlPart(flags: number): Part {
  const request = { path: PATH, data: DATA, acl: OPEN_ACL_UNSAFE, flags, ttl: { hi: 0, lo: 5 } };
  return { type: OpCode.createTTL, write: (w) => writeCreateTTLRequest(w, request) };
}

function readPart(type: number, watch = false): Part {
  return { type, write: (w) => writeGetDataRequest(w, { path: PATH, watch }) };
}

const SET_DATA: Part = {
  type: OpCode.setData,
  write: (w) => writeSetDataRequest(w, { path: PATH, data: DATA, version: 3 }),
};
const DELETE: Part = {
  type: OpCode.delete,
  write: (w) => writeDeleteRequest(w, { path: PATH, version: 4 }),
};
const CHECK: Part = {
  type: OpCode.check,
  write: (w) => writeCheckVersionRequest(w, { path: PATH, version: 5 }),
};

function bytesOf(parts: readonly Part[]): Buffer {
  const writer = new JuteWriter().reset(Buffer.alloc(4096));
  for (const { type, write } of parts) {
    writeMultiHeader(writer, { type, done: false, err: -1 });
    write(writer);
  }
  writeMultiEnd(writer);
  return writer.buffer.subarray(0, writer.offset);
}

function readMulti(...parts: Part[]): ReturnType<typeof readMultiRequest> {
  return readMultiRequest(new JuteReader().reset(bytesOf(parts)));
}

function readWrites(...parts: Part[]): readonly WriteRequest[] {
  const multi = readMulti(...parts);
  assert(multi.kind === 'write');
  return multi.ops;
}

test('a multi with writes is decoded to its operations in order', () => {
  const ops = readWrites(createPart(OpCode.create, 2, OPEN_ACL_UNSAFE), SET_DATA, DELETE, CHECK);
  assert.deepEqual(ops.map(pathText), [PATH, PATH, PATH, PATH]);
  assert.deepEqual(
    ops.map(({ type, dataBytes, acl, flags, version }) => [type, dataBytes, acl, flags, version]),
    [
      [OpCode.create, DATA.length, OPEN_ACL_UNSAFE, 2, -1],
      [OpCode.setData, DATA.length, null, 0, 3],
      [OpCode.delete, -1, null, 0, 4],
      [OpCode.check, -1, null, 0, 5],
    ],
  );
});

test('a multi with reads is decoded to its operations in order', () => {
  const multi = readMulti(readPart(OpCode.getChildren), readPart(OpCode.getData, true));
  assert.deepEqual(multi, {
    kind: 'read',
    ops: [
      { type: OpCode.getChildren, request: { path: PATH, watch: false } },
      { type: OpCode.getData, request: { path: PATH, watch: true } },
    ],
  });
});

test('a multi may be empty', () => {
  assert.deepEqual(readMulti(), { kind: 'empty', ops: [] });
});

/**
 * The operation that a create results in, by its own type and its flags. Undefined if the multi is
 * malformed.
 */
const CREATES: readonly {
  readonly type: number;
  readonly flags: number;
  readonly becomes: number | undefined;
}[] = [
  ...[OpCode.create, OpCode.create2, OpCode.createContainer].flatMap((type) => [
    { type, flags: CreateMode.PERSISTENT, becomes: type },
    { type, flags: CreateMode.EPHEMERAL, becomes: type },
    { type, flags: CreateMode.PERSISTENT_SEQUENTIAL, becomes: type },
    { type, flags: CreateMode.EPHEMERAL_SEQUENTIAL, becomes: type },
    { type, flags: CreateMode.CONTAINER, becomes: OpCode.createContainer },
    { type, flags: CreateMode.PERSISTENT_WITH_TTL, becomes: undefined },
    { type, flags: CreateMode.PERSISTENT_SEQUENTIAL_WITH_TTL, becomes: undefined },
    { type, flags: 7, becomes: undefined },
    { type, flags: -1, becomes: undefined },
  ]),
  { type: OpCode.createTTL, flags: CreateMode.PERSISTENT, becomes: OpCode.create },
  { type: OpCode.createTTL, flags: CreateMode.EPHEMERAL_SEQUENTIAL, becomes: OpCode.create },
  { type: OpCode.createTTL, flags: CreateMode.CONTAINER, becomes: OpCode.createContainer },
  { type: OpCode.createTTL, flags: CreateMode.PERSISTENT_WITH_TTL, becomes: OpCode.createTTL },
  // Unlike the others, this type does not check whether its flags are a valid mode. The preparation
  // does.
  { type: OpCode.createTTL, flags: 99, becomes: OpCode.create },
  {
    type: OpCode.createTTL,
    flags: CreateMode.PERSISTENT_SEQUENTIAL_WITH_TTL,
    becomes: OpCode.createTTL,
  },
];

for (const { type, flags, becomes } of CREATES) {
  const what = becomes === undefined ? 'is malformed' : `is carried out as ${becomes}`;
  test(`create operation ${type} with flags ${flags} ${what}`, () => {
    const part =
      type === OpCode.createTTL ? ttlPart(flags) : createPart(type, flags, OPEN_ACL_UNSAFE);
    if (becomes === undefined) {
      assert.throws(() => readMulti(part), MultiRequestError);
      return;
    }
    const [op] = readWrites(part);
    assert.deepEqual([op?.type, op?.flags], [becomes, flags]);
  });
}

test('a create in a multi needs an ACL', () => {
  assert.throws(() => readMulti(createPart(OpCode.create, 0, null)), MultiRequestError);
});

test('a multi is malformed when it contains reads and writes, in either order', () => {
  assert.throws(() => readMulti(DELETE, readPart(OpCode.getData)), MultiRequestError);
  assert.throws(() => readMulti(readPart(OpCode.getChildren), CHECK), MultiRequestError);
});

test('a multi is malformed when it contains any other operation', () => {
  const allowed: ReadonlySet<number> = new Set([1, 2, 4, 5, 8, 13, 15, 19, 21]);
  for (const type of [...Object.values(OpCode), 10, 23, 999, -1, -100, 0x7fff_ffff]) {
    if (allowed.has(type)) continue;
    assert.throws(() => readMulti({ type, write: () => {} }), MultiRequestError, `${type}`);
  }
});

test('bytes after the end of a multi are ignored', () => {
  const bytes = Buffer.concat([bytesOf([DELETE]), Buffer.from('deadbeef', 'hex')]);
  assert.equal(readMultiRequest(new JuteReader().reset(bytes)).ops.length, 1);
});

test('a multi is malformed when it is truncated at any byte', () => {
  const bytes = bytesOf([createPart(OpCode.create2, 2, OPEN_ACL_UNSAFE), SET_DATA, CHECK]);
  for (let length = 0; length < bytes.length; length += 1) {
    // The last four bytes are the err of the end. They have no use, but every implementation reads
    // them.
    assert.throws(
      () => readMultiRequest(new JuteReader().reset(bytes, 0, length)),
      JuteError,
      `${length} of ${bytes.length} bytes`,
    );
  }
});

test('headers of results are encoded as MultiHeaders', () => {
  const writer = new JuteWriter().reset(Buffer.alloc(64));
  writeMultiResultHeader(writer, OpCode.create2, 0);
  writeMultiResultHeader(writer, OpCode.error, -101);
  writeMultiEnd(writer);
  assert.equal(
    writer.buffer.toString('hex', 0, writer.offset),
    '0000000f0000000000ffffffff00ffffff9bffffffff01ffffffff',
  );
});

test('creates of a multi keep their own ACLs when some are equal', () => {
  const acl = (...perms: number[]): typeof OPEN_ACL_UNSAFE =>
    perms.map((bits) => ({ perms: bits, id: { scheme: 'ip', id: '10.0.0.1' } }));
  const lists = [acl(1), acl(1), acl(1, 2), acl(1), acl(), acl(), acl(2), acl(2, 1), acl(2)];
  const ops = readWrites(...lists.map((list) => createPart(OpCode.create, 0, list)));
  assert.deepEqual(
    ops.map(({ acl }) => acl),
    lists,
  );
});
