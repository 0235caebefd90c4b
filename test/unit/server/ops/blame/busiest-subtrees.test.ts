/** From the replies of several members to the rows of `okapi top`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { JuteWriter } from 'jute-ts';
import type { CountersReport } from '../../../../../health/activity/blame-report.ts';
import { fold, heavySubtrees } from '../../../../../health/activity/subtrees.ts';
import { limited, type Sample, topView } from '../../../../../health/activity/top-report.ts';
import { CreateMode } from '../../../../../protocol/create-mode.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { NO_FACTS } from '../../../../../protocol/word-replies.ts';
import { ReplyReports } from '../../../../../server/clients/request/reply-reports.ts';
import type { Requester } from '../../../../../server/clients/request/request.ts';
import { loadedPaths } from '../../../../../server/clients/request/request-paths.ts';
import type { SlowRequestLog } from '../../../../../server/clients/request/slow-request-log.ts';
import { KEEPER_OPERATIONS } from '../../../../../server/clients/request/table.ts';
import { TrafficSample } from '../../../../../server/ops/blame/traffic-sample.ts';
import type { EncodedTxn } from '../../../../../storage/txn/encoded-txn.ts';
import { InProcessServer } from '../../../../sim/in-process-server.ts';
import { Random } from '../../../../support/random.ts';
import {
  auth,
  check,
  create,
  createTtl,
  multi,
  type Operation,
  read,
  setData,
} from '../../../../support/vectors/requests.ts';

const { getData } = OpCode;
const SEQUENTIAL = { flags: CreateMode.PERSISTENT_SEQUENTIAL };

function bodyOf(operation: Operation): Buffer {
  const writer = new JuteWriter().reset(Buffer.allocUnsafe(4000));
  operation.write(writer);
  return writer.buffer.subarray(0, writer.offset);
}

/** The sample of one member, without the server around it. */
class Sampled {
  readonly #traffic = new TrafficSample();
  sampledCount = 0;
  readonly #replies = new ReplyReports(
    {
      add: (reply) => {
        this.sampledCount += 1;
        this.#traffic.add(reply, []);
      },
    },
    { thresholdMs: Infinity } as SlowRequestLog,
  );

  reply(operation: Operation, nowMs: number, lastFrameBytes = 2000): void {
    const client = { session: null, transport: { remoteAddress: '::1' }, lastFrameBytes };
    const body = bodyOf(operation);
    const txn = KEEPER_OPERATIONS.get(operation.op)?.kind === 'write' ? ({} as EncodedTxn) : null;
    this.#replies.add(client as Requester, operation.op, body, 0, body.length, 0, nowMs, 0, txn);
  }

  counters(sinceMs: number, nowMs: number): CountersReport {
    const [slices, subtrees] = [
      this.#traffic.slices(nowMs),
      this.#traffic.subtrees(sinceMs, nowMs),
    ];
    return { nowMs, sessionCount: 0, clients: [], slices, subtrees };
  }
}

function sampleOf(reports: readonly CountersReport[]): Sample {
  const readings = reports.map((counters, id) => ({
    member: { name: `zk${id}`, id, address: { host: `zk${id}`, port: 2181 }, isOkapi: true },
    ...{ atMs: counters.nowMs, facts: NO_FACTS, wordCount: 0, counters, connections: null },
  }));
  return { readings, absent: [] };
}

const isWithin = (path: string, top: string): boolean =>
  top === '/' || `${path}/`.startsWith(`${top}/`);

/** Names that sort before and after the slash, and that are prefixes of each other. */
const NAMES = ['a', 'a-', 'a.b', 'a0', 'ab', 'é', 'n'.repeat(40)];

function randomPath(random: Random, depth: number): string {
  return Array.from({ length: depth }, () => `/${random.pick(NAMES)}`).join('');
}

test('fold takes at most 2/parts of each measure from any subtree, and adds nothing', () => {
  for (let seed = 1; seed <= 60; seed += 1) {
    const random = new Random(seed);
    const parts = random.between(2, 40);
    const list = Array.from({ length: random.between(1, 400) }, () => ({
      path: randomPath(random, random.below(6)) || '/',
      load: [random.below(3), random.below(1 + random.below(1000))],
    }));
    const folded = fold(list, parts);
    assert(folded.length <= 4 * parts + 1, `seed ${seed}`);
    for (const at of [0, 1]) {
      const sum = (entries: typeof folded, top: string): number =>
        entries.reduce((sum, it) => sum + (isWithin(it.path, top) ? it.load[at]! : 0), 0);
      assert.equal(sum(folded, '/'), sum(list, '/'));
      for (const { path } of list.slice(0, 40)) {
        const top = path.split('/', 3).join('/');
        const lost = sum(list, top) - sum(folded, top);
        assert(lost >= 0 && lost <= (2 * sum(list, '/')) / parts, `seed ${seed}: ${top}`);
      }
    }
  }
});

test('the most specific subtree is named, and an ancestor only for load of its own', () => {
  const spread = (top: string, count: number): string[] =>
    Array.from({ length: count }, (_, at) => `${top}/${at}`);
  for (const [paths, named] of [
    [spread('/a/b/c', 100), ['/a/b/c']],
    [[...spread('/a/b/c', 98), '/a/x', '/y'], ['/a/b/c']],
    [
      [...spread('/a/b/c', 50), ...spread('/a', 50)],
      ['/a/b/c', '/a'],
    ],
    [
      [...spread('/a', 50), ...spread('/a-b', 50)],
      ['/a-b', '/a'],
    ],
    [
      [...spread('', 70), ...Array(30).fill('/a/hot')],
      ['/a/hot', '/'],
    ],
    [
      ['/a//b', '/a/', 'relative', '//'],
      ['/a', '/'],
    ],
  ] as const) {
    const rows = heavySubtrees(paths.map((path) => ({ path, load: [1] })));
    assert.deepEqual(
      rows.map((it) => it.path),
      named,
    );
  }
});

test('a subtree with 20 % of the requests is named, for any tree, order and kind of request', () => {
  for (let seed = 1; seed <= 40; seed += 1) {
    const random = new Random(seed);
    const members = Array.from({ length: random.pick([1, 3]) }, () => new Sampled());
    const trunk = random.pick(['', '/app', '/d'.repeat(300), `/${'long'.repeat(200)}`]);
    const hot = Array.from({ length: random.between(1, 3) }, (_, at) => `${trunk}/hot${at}/a`);
    const below = (top: string, k: number): string => `${top}/${k}${randomPath(random, k % 3)}`;
    const kinds: readonly ((top: string, k: number) => Operation)[] = [
      (top, k) => read(getData, below(top, k)),
      (top) => create(`${top}/job-`, SEQUENTIAL),
      (top, k) => multi(OpCode.multi, [check(below(top, k), 0), create(below(top, -k))]),
      (top, k) =>
        multi(
          OpCode.multiRead,
          [k, -k].map((it) => read(getData, below(top, it))),
        ),
    ];
    const kindOf = hot.map(() => random.pick(kinds));
    // The others sort directly before and after the hot ones, or leave the trunk at any depth.
    const other = (k: number): Operation => {
      const near = `${hot[0]}${random.pick(['-', '0'])}${k}`;
      const far = `${trunk.slice(0, 2 * random.below(300))}/x${k % 500}/${k}`;
      return read(getData, random.chance(30) ? near : far);
    };
    const count = random.pick([300, 1000, 6000]);
    const period = random.pick([5, 85, 505, count].filter((it) => it <= count / 3 || it === count));
    // A far larger load comes first, and must not hide the present one.
    for (let k = 0; k < 3000; k += 1) random.pick(members).reply(other(k), k / 3);
    const before = sampleOf(members.map((it) => it.counters(Infinity, 1500)));
    const counts = hot.map(() => 0);
    for (let k = 0; k < count; k += 1) {
      const at = Math.floor((5 * (k % period)) / period);
      if (at < hot.length) counts[at]! += 1;
      const operation = at < hot.length ? kindOf[at]!(hot[at]!, k) : other(k);
      random.pick(members).reply(operation, 1501 + (k * 990) / count);
    }
    const view = topView(before, sampleOf(members.map((it) => it.counters(1500, 2500))));
    for (const [at, top] of hot.entries()) {
      const row = limited(view, 1).subtrees!.find(({ path }) => path === top);
      const error = Math.abs((row?.requestsPerSecond ?? 0) - counts[at]!) / count;
      // The sample has a standard error of 2.4 points.
      assert(error < 0.08, `seed ${seed}: ${row?.requestsPerSecond} of ${counts[at]} requests`);
      // Only the first has siblings with requests.
      if (at === 0) continue;
      const above = top.slice(0, -'/a'.length);
      assert(!view.subtrees!.some(({ path }) => path === above), `seed ${seed}: a redundant row`);
    }
  }
});

test('a subtree with most of the writes or bytes is named, although it has few requests', () => {
  const member = new Sampled();
  const before = sampleOf([member.counters(Infinity, 0)]);
  for (let k = 0; k < 900; k += 1) member.reply(read(getData, `/small/${k}`), k, 10);
  for (let k = 0; k < 25; k += 1) member.reply(read(getData, `/large/${k}`), 900, 10_000);
  for (let k = 0; k < 25; k += 1) member.reply(setData(`/written/${k}`, 'x'), 900, 10);
  const { subtrees } = limited(topView(before, sampleOf([member.counters(0, 1000)])), 1);
  assert.deepEqual(
    subtrees!.map((it) => it.path),
    ['/small', '/large', '/written'],
  );
});

test('a few large requests with 20 % of the bytes are named among many smaller ones', () => {
  for (const [operationOf, small, large] of [
    [(path: string) => setData(path, 'x'), 100, 250_000],
    [(path: string) => read(getData, path), 5000, 1_000_000],
    [(path: string) => read(getData, path), 20, 3900],
  ] as const) {
    const member = new Sampled();
    const [common, rare] = [operationOf('/small'), operationOf('/large')];
    const period = Math.floor((4 * large) / (small + 20));
    for (let nowMs = 0; nowMs < 10_000; nowMs += 1000) {
      const before = sampleOf([member.counters(Infinity, nowMs)]);
      for (let k = 1; k <= 20_000; k += 1) {
        const isRare = k % period === 0;
        member.reply(isRare ? rare : common, nowMs + k / 25, isRare ? large : small);
      }
      const view = topView(before, sampleOf([member.counters(nowMs, nowMs + 1000)]));
      const row = view.subtrees!.find(({ path }) => path === '/large');
      const share = (row?.bytesPerSecond ?? 0) / view.members[0]!.bytesPerSecond!;
      assert(share > 0.15 && share < 0.25, `${large} bytes at ${nowMs} ms: ${share}`);
    }
  }
});

test('the sample and the reports stay small, and the last minute keeps a past flood', () => {
  const member = new Sampled();
  const flood = read(getData, '/flood/x');
  for (let k = 0; k < 100_000; k += 1) member.reply(flood, k / 100);
  assert(member.sampledCount < 1600, `${member.sampledCount}`);
  for (let k = 0; k < 20_000; k += 1) member.reply(read(getData, `/${k % 997}/${k}`), 1000 + 2 * k);
  const counters = member.counters(40_000, 41_000);
  assert(counters.subtrees!.lastMinute.length < 1000);
  const [row] = topView(sampleOf([]), sampleOf([counters])).subtrees!;
  assert.equal(row?.path, '/');
  const past = topView(sampleOf([]), sampleOf([counters])).subtrees![1]!;
  assert.equal(past.path, '/flood/x');
  assert(Math.abs(past.requestsInLastMinute! - 100_000) < 1000);
  assert.deepEqual(member.counters(0, 110_000).subtrees, { recent: [], lastMinute: [] });
});

test('a request counts for paths that can be znodes, and a damaged one does no harm', () => {
  const random = new Random(1);
  const choice = { maxCount: 8, random: () => random.fraction() };
  for (const [operation, paths] of [
    [create('/q/job-', SEQUENTIAL), ['/q']],
    [create('/job-', SEQUENTIAL), ['/']],
    [createTtl('/q/', 5, CreateMode.PERSISTENT_SEQUENTIAL_WITH_TTL), ['/q']],
    [read(getData, `/a/${'x'.repeat(2000)}`), ['/a']],
    [multi(OpCode.multi, [check('/lock', 1), create('/q/n-', SEQUENTIAL)]), ['/lock', '/q']],
    [multi(OpCode.multiRead, [read(getData, '/a'), read(getData, '/b')]), ['/a', '/b']],
  ] as const) {
    const body = bodyOf(operation);
    assert.deepEqual(loadedPaths(operation.op, body, 0, body.length, choice), paths);
    for (let round = 0; round < 500; round += 1) {
      const damaged = Buffer.from(body.subarray(0, random.between(0, body.length)));
      damaged[random.below(body.length)] = random.pick([0, 1, 127, 255]);
      loadedPaths(operation.op, damaged, 0, damaged.length, choice);
    }
  }
});

test('short sessions add up by user and by address, across members and after their end', async () => {
  const servers = [await InProcessServer.start(), await InProcessServer.start()];
  for (let k = 0; k < 400; k += 1) {
    servers[k % 2]!.advance(10);
    const client = servers[k % 2]!.session();
    client.send(auth('digest', 'cron:secret'), -4);
    client.request(read(getData, '/'));
    client.request({ op: OpCode.closeSession, write: () => {} });
  }
  servers[0]!.session().request(read(getData, '/'));
  const view = topView(sampleOf([]), sampleOf(servers.map((it) => it.ops.blame.counters())));
  assert.deepEqual(
    view.users!.map((it) => [it.user, it.requestsInLastMinute]),
    [
      ['digest:cron', 800],
      ['', 1],
    ],
  );
  assert.deepEqual(
    view.addresses!.map((it) => it.requestsInLastMinute),
    [801],
  );
});

test('a member of 0.5.0 contributes its busiest paths and sessions', () => {
  const traffic = { reads: 5, writes: 0, bytes: 50 };
  const slice = { startMs: 0, ...traffic, paths: [{ path: '/a', ...traffic }] };
  const old: CountersReport = {
    nowMs: 1,
    sessionCount: 1,
    slices: [{ ...slice, clients: [{ session: '0x1', ...traffic }] }],
    clients: [{ session: '0x1', address: '/0:0:0:0:0:0:0:1:4711', users: ['sasl:ann'], place: '' }],
  };
  const { subtrees, users, addresses } = topView(sampleOf([]), sampleOf([old, old]));
  assert.deepEqual(
    [
      subtrees![0]?.path,
      subtrees![0]?.requestsInLastMinute,
      users![0]?.user,
      addresses![0]?.address,
    ],
    ['/a', 10, 'sasl:ann', '0:0:0:0:0:0:0:1'],
  );
});
