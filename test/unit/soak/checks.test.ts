import { deepEqual, equal, ok, throws } from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { MAX_DEPTH, MAX_NAME_BYTES, MAX_VALUE_BYTES } from '../../support/shapes.ts';
import { drawCatalog, lastingBelow, type Znode } from '../../system/soak/catalog.ts';
import { CatalogView } from '../../system/soak/checks/catalog-view.ts';
import { LockLedger } from '../../system/soak/checks/lock-ledger.ts';
import { JUDGED_MINUTES, judgeMemory } from '../../system/soak/checks/memory-trend.ts';
import { NumberLedger } from '../../system/soak/checks/number-ledger.ts';
import { QueueLedger } from '../../system/soak/checks/queue-ledger.ts';
import { checkReadReply, type ReadOp } from '../../system/soak/checks/read-reply.ts';
import { ReplyStream } from '../../system/soak/checks/reply-stream.ts';
import type { Stat } from '../../system/soak/checks/stat.ts';
import { checkValue, valueAt, valueBytesAt, valueRule } from '../../system/soak/checks/value.ts';
import { type Check, Violation } from '../../system/soak/checks/violation.ts';

const catalog = drawCatalog(1, 0.01);
const heartbeat = catalog.heartbeats[0]!;
const window = catalog.moves[0]![0];
const names = [...window.indexOf.keys()];
const NOW_MS = Date.now();
const ZXID = 1000;

const int = (value: number): Buffer => long(value).subarray(4);

function long(value: number): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64BE(BigInt(value));
  return bytes;
}

function statOf(znode: Znode, fields: Partial<Stat> = {}): Buffer {
  const { version = 3, cversion = 0, numChildren = 0, aversion = 0, czxid = 10 } = fields;
  const { mzxid = 100 + version, pzxid = czxid + cversion, isEphemeral = false } = fields;
  const { dataLength = valueBytesAt(znode, version), ctimeMs = NOW_MS, mtimeMs = NOW_MS } = fields;
  return Buffer.concat([
    ...[czxid, mzxid, ctimeMs, mtimeMs].map(long),
    ...[version, cversion, aversion].map(int),
    long(Number(isEphemeral)),
    ...[dataLength, numChildren].map(int),
    long(pzxid),
  ]);
}

const sized = (bytes: Buffer): Buffer => Buffer.concat([int(bytes.length), bytes]);
const listOf = (list: readonly string[]): Buffer =>
  Buffer.concat([int(list.length), ...list.map((name) => sized(Buffer.from(name)))]);

function read(view: CatalogView, op: ReadOp, znode: Znode, parts: Buffer[], code = 0): void {
  const bytes = Buffer.concat(parts);
  checkReadReply(view, { op, znode }, { code, zxid: ZXID, bytes, start: 0, end: bytes.length });
}

function violates(check: Check, run: () => void, what?: string): void {
  throws(run, (error) => error instanceof Violation && error.check === check, what);
}

test('the catalog has the ends of the ranges', () => {
  const all = lastingBelow(drawCatalog(7, 1).root);
  const most = (measure: (znode: Znode) => number): number =>
    all.reduce((max, znode) => Math.max(max, measure(znode)), 0);
  deepEqual(
    [
      most(({ path }) => path.split('/').length - 1),
      most(({ path }) => Buffer.byteLength(path.split('/').at(-1)!)),
      most((znode) => valueBytesAt(znode, 0)),
      most(({ children }) => children.length),
    ],
    [MAX_DEPTH, MAX_NAME_BYTES, MAX_VALUE_BYTES, 50_000],
  );
});

test('a value fits only its path and version, and each byte counts', () => {
  const rule = valueRule('/a', 100, 100);
  const value = valueAt(rule, 5);
  checkValue(rule, 5, value);
  violates('Value', () => checkValue(rule, 6, value));
  violates('Value', () => checkValue(valueRule('/b', 100, 100), 5, value));
  violates('Value', () => checkValue(rule, 5, value.subarray(0, 99)));
  violates('Value', () => checkValue(rule, 5, null));
  for (const at of value.keys()) {
    const damaged = Buffer.from(value);
    damaged[at]! ^= 1;
    violates('Value', () => checkValue(rule, 5, damaged), `byte ${at}`);
  }
});

test('a change of any byte in the reply to getData is noticed', () => {
  const reply = Buffer.concat([sized(valueAt(heartbeat, 3)), statOf(heartbeat)]);
  for (const at of reply.keys()) {
    const view = new CatalogView();
    read(view, OpCode.getData, heartbeat, [reply]);
    const damaged = Buffer.from(reply);
    damaged[at]! ^= 1;
    throws(() => read(view, OpCode.getData, heartbeat, [damaged]), Violation, `byte ${at}`);
  }
});

test('a Stat must fit itself, its reply, and the one before it', () => {
  const wrong: readonly Partial<Stat>[] = [
    { mzxid: ZXID + 1 },
    { czxid: 500 },
    { version: 0 },
    { aversion: 1 },
    { isEphemeral: true },
    { dataLength: 33 },
    { numChildren: 1, cversion: 1 },
    { ctimeMs: 0 },
  ];
  for (const fields of wrong) {
    const run = (): void =>
      read(new CatalogView(), OpCode.exists, heartbeat, [statOf(heartbeat, fields)]);
    violates('Stat', run, JSON.stringify(fields));
  }
  const view = new CatalogView();
  for (const version of [3, 3, 5])
    read(view, OpCode.exists, heartbeat, [statOf(heartbeat, { version })]);
  violates('Stat', () => read(view, OpCode.exists, heartbeat, [statOf(heartbeat, { version: 4 })]));
});

test('a listing has exactly the names that its Stat implies', () => {
  // Five children were created, and two deleted.
  const stat = statOf(window, { cversion: 7, numChildren: 3 });
  const [first, , a, b, c, next] = names as [string, string, string, string, string, string];
  const view = new CatalogView();
  for (const list of [
    [a, b, c],
    [a, b, c],
    [c, a, b],
  ])
    read(view, OpCode.getChildren2, window, [listOf(list), stat]);
  for (const list of [
    [a, b],
    [a, b, b],
    [a, b, '.other'],
    [b, c, next],
    [a, b, c, next],
  ]) {
    violates('Listing', () => read(view, OpCode.getChildren2, window, [listOf(list), stat]));
  }
  const later = statOf(window, { cversion: 9, numChildren: 3 });
  violates('Listing', () => read(view, OpCode.getChildren2, window, [listOf([c, a, b]), later]));

  read(view, OpCode.getChildren, window, [listOf([first, names.at(-1)!])]);
  violates('Listing', () => read(view, OpCode.getChildren, window, [listOf([a, c])]));
  violates('Listing', () => read(view, OpCode.getChildren, catalog.config, [listOf([])]));
  violates('Frame', () => read(view, OpCode.getChildren, window, [listOf([a]).subarray(0, -1)]));
  violates('Frame', () => read(view, OpCode.getChildren, window, [int(1), int(-40)]));
});

test('only znodes that can be missing or denied give errors, and those always do', () => {
  const view = new CatalogView();
  const [denied, missing] = [catalog.unreadable[0]!, catalog.unreadable.at(-1)!];
  read(view, OpCode.getData, missing, [], ErrorCode.NONODE);
  read(view, OpCode.getData, window.children[0]!, [], ErrorCode.NONODE);
  read(view, OpCode.getData, denied, [], ErrorCode.NOAUTH);
  violates('ErrorCode', () => read(view, OpCode.getData, heartbeat, [], ErrorCode.NONODE));
  violates('ErrorCode', () => read(view, OpCode.getChildren, denied, [listOf([])]));
  violates('ErrorCode', () => read(view, OpCode.exists, missing, [statOf(missing)]));
});

test('replies come in order, in whole frames, and their zxids never go back', () => {
  const reply = (xid: number, zxid: number): Buffer =>
    sized(Buffer.concat([int(xid), long(zxid), int(0)]));
  const receive = (...frames: readonly Buffer[]): number => {
    const stream = new ReplyStream(5, { onHandshake() {}, onReply() {}, onEvent() {} });
    stream.sentCount = 2;
    for (const byte of Buffer.concat([sized(Buffer.alloc(37)), ...frames]))
      stream.push(Buffer.of(byte));
    return stream.answeredCount;
  };
  equal(receive(reply(1, 5), reply(-1, -1), reply(2, 6)), 2);
  violates('ReplyOrder', () => receive(reply(2, 5)));
  violates('ReplyOrder', () => receive(reply(1, 5), reply(1, 5)));
  violates('ReplyOrder', () => receive(reply(1, 5), reply(2, 5), reply(3, 5)));
  violates('ZxidOrder', () => receive(reply(1, 4)));
  violates('ZxidOrder', () => receive(reply(1, 7), reply(2, 6)));
  violates('Frame', () => receive(int(-3)));
  violates('Frame', () => receive(int(1 << 30)));
});

test('no number is given twice, and the ledger stores few', () => {
  const ledger = new NumberLedger();
  for (let number = 0; number < 1000; number += 2) {
    const [first, second] = [ledger.begin(), ledger.begin()];
    ledger.end(second, number + 1);
    ledger.end(first, number);
    equal(ledger.storedCount, 0);
  }
  violates('UniqueNumber', () => ledger.end(ledger.begin(), 17));
  const [first, second] = [ledger.begin(), ledger.begin()];
  ledger.end(first, 1000);
  violates('UniqueNumber', () => ledger.end(second, 1000));
});

test('items of a queue are neither lost, doubled nor invented', () => {
  const ledger = new QueueLedger();
  const number = ledger.beginPut();
  ledger.onEmpty();
  ledger.onPut(number);
  violates('QueueDelivery', () => ledger.onEmpty());
  violates('QueueDelivery', () => ledger.onDelivered(number + 1, 'b'));
  ledger.onDelivered(number, 'a');
  ledger.onDelivered(number, 'a');
  violates('QueueDelivery', () => ledger.onDelivered(number, 'b'));
  ledger.beginAck(number);
  ledger.onAcknowledged(number);
  violates('QueueDelivery', () => ledger.onAcknowledged(number));
  violates('QueueDelivery', () => ledger.onDelivered(number, 'a'));
  ledger.onEmpty();
});

test('a lock has one holder, whose token has grown', () => {
  const ledger = new LockLedger();
  const [first, second] = [new AbortController(), new AbortController()];
  const acquire = ({ signal }: AbortController, fencingToken: number): void =>
    ledger.onAcquired({ signal, fencingToken, sequencer: `/lock-${fencingToken}` });
  acquire(first, 5);
  violates('LockExclusion', () => acquire(second, 6));
  first.abort();
  violates('LockExclusion', () => acquire(second, 5));
  acquire(second, 6);
});

test('memory may warm up and swing, but not keep growing', () => {
  const judge = (count: number, at: (minute: number) => number) =>
    judgeMemory(Array.from({ length: count }, (_, minute) => at(minute)));
  equal(
    judge(JUDGED_MINUTES - 1, (minute) => 2 ** minute),
    null,
  );
  equal(
    judge(60, (minute) => Math.min(100 + 20 * minute, 300) + 90 * (minute % 2))?.isGrowing,
    false,
  );
  ok(judge(20, (minute) => 200 + 20 * minute)?.isGrowing);
  ok(judge(60, (minute) => (minute === 2 ? 900 : 200 + 4 * minute))?.isGrowing);
  ok(judge(60, (minute) => 200 + 1.5 * minute)?.isGrowing);
  ok(judge(60, (minute) => (minute === 50 ? 150 : 200 + 1.5 * minute))?.isGrowing);
});
