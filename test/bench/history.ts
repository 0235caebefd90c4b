/**
 * The timeline on large files: time to the first row, time for all rows, and peak memory.
 *
 *   npm run bench:history -- [txns ...]      default: 1000000 10000000
 *
 * The files lie in the system's folder for temporary files, and are read from the page cache. The
 * tree has 100,000 znodes of 50 B. A snapshot and a new log follow each 500,000 transactions, as at
 * a server's 64 MiB. Each case runs in a new process, without a cache; times include opening.
 */
import { execFileSync } from 'node:child_process';
import { appendFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { int64FromNumber } from '../../protocol/int64.ts';
import { adler32 } from '../../storage/adler32.ts';
import { FileDisk } from '../../storage/io/file-disk.ts';
import { NodeGzip } from '../../storage/io/snapshot-gzip.ts';
import { SnapshotWriter } from '../../storage/snapshot/snapshot-writer.ts';
import { rows } from '../../storage/timeline/rows.ts';
import { openTimeline } from '../../storage/timeline/timeline.ts';
import type { Timeline } from '../../storage/timeline/timeline-types.ts';
import { OPEN_ACL_KEY, snapshotNode } from '../../storage/tree/node-record.ts';
import { ActionFinder } from '../../znodes/past/actions/action-finder.ts';
import { bytesOfTxn } from '../support/encode-txn.ts';
import * as make from '../unit/storage/tree-txns.ts';
import { entryOf, LOG_HEADER } from '../unit/storage/txn-log-fixtures.ts';

const NODE_COUNT = 100_000;
const SEGMENT_TXNS = 500_000;
const DATA = Buffer.alloc(50, 'x');
/** All paths have one length. Node 0 is written once, node 1 by every tenth transaction. */
const pathOf = (node: number): string => `/app/${String(node).padStart(6, '0')}`;

const CASES: Record<string, (timeline: Timeline, count: number) => AsyncIterable<unknown>> = {
  'history, one old change': (timeline) => historyOf(timeline, pathOf(0)),
  'history, rare changes': (timeline) => historyOf(timeline, pathOf(7)),
  'history, 10 % of all': (timeline) => historyOf(timeline, pathOf(1)),
  'history -r /, 100 rows': (timeline) => first(100, historyOf(timeline, '/')),
  'get --at': (timeline, count) =>
    timeline.nodesAt({ path: pathOf(7), zxid: int64FromNumber(count - 1) }),
  'export --at /': (timeline, count) =>
    timeline.nodesAt({ path: '/', zxid: int64FromNumber(count - 1) }),
};

function historyOf(timeline: Timeline, path: string): AsyncIterable<unknown> {
  return rows({
    changes: (before) =>
      timeline.changes({ path, isRecursive: path === '/', ...(before && { before }) }),
    actions: new ActionFinder(timeline),
  });
}

async function* first(count: number, items: AsyncIterable<unknown>): AsyncGenerator<unknown> {
  let left = count;
  for await (const item of items) {
    yield item;
    if (--left === 0) return;
  }
}

function writeFiles(dir: string, count: number): void {
  const versions = new Int32Array(NODE_COUNT);
  const txn = bytesOfTxn(make.txn(0, make.setData(pathOf(0), DATA, 0)), int64FromNumber(1));
  const entry = entryOf(txn);
  const pathAt = entry.indexOf(pathOf(0));
  const versionAt = entry.indexOf(DATA) + DATA.length;
  for (let start = 1; start <= count; start += SEGMENT_TXNS) {
    writeSnapshot(dir, start, versions);
    const log = Buffer.alloc(Math.min(SEGMENT_TXNS, count - start + 1) * entry.length, entry);
    for (let at = 0, i = start; at < log.length; at += entry.length, i++) {
      const node = i === 1 ? 0 : i % 10 === 0 ? 1 : 2 + (i % (NODE_COUNT - 3));
      log.writeInt32BE(i + 1, at + 28);
      log.writeInt32BE(i, at + 36);
      log.write(pathOf(node), at + pathAt, 'latin1');
      log.writeInt32BE(++versions[node]!, at + versionAt);
      log.writeInt32BE(adler32(log, at + 12, txn.length), at + 4);
    }
    const path = `${dir}/log.${(start + 1).toString(16)}`;
    appendFileSync(path, LOG_HEADER);
    appendFileSync(path, log);
  }
}

function writeSnapshot(dir: string, at: number, versions: Int32Array): void {
  const writer = new SnapshotWriter((chunk) =>
    appendFileSync(`${dir}/snapshot.${at.toString(16)}`, chunk),
  );
  const zero = int64FromNumber(0);
  const longs = { czxid: zero, mzxid: zero, ctime: zero, mtime: zero, pzxid: zero };
  const add = (path: string, version: number): void => {
    const stat = { ...longs, version, cversion: 0, aversion: 0, ephemeralOwner: zero };
    writer.node(snapshotNode({ path, data: DATA, aclKey: OPEN_ACL_KEY, stat }));
  };
  writer.begin({ sessions: [], acls: [] });
  add('/', 0);
  add('/app', 0);
  for (const [node, version] of versions.entries()) add(pathOf(node), version);
  const digest = { zxid: int64FromNumber(at), version: 2, value: int64FromNumber(1) };
  writer.end({ digest, lastProcessedZxid: null });
}

async function measure(name: string, dir: string, count: number): Promise<void> {
  const [startCpu, startMs] = [process.cpuUsage(), performance.now()];
  const elapsed = (): string => {
    const { user, system } = process.cpuUsage(startCpu);
    const wall = ((performance.now() - startMs) / 1000).toFixed(2);
    return `${((user + system) / 1e6).toFixed(2)} s CPU (${wall} s)`;
  };
  const timeline = await openTimeline(
    { directories: { logDir: dir, snapDir: dir } },
    { disk: new FileDisk(), gzip: new NodeGzip() },
  );
  let [toFirst, items] = ['', 0];
  for await (const _ of CASES[name]!(timeline, count)) if (items++ === 0) toFirst = elapsed();
  const peak = Math.round(process.resourceUsage().maxRSS / 1024);
  print(`  ${name.padEnd(24)} first ${toFirst}, all ${items}: ${elapsed()}, peak ${peak} MiB`);
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

const args = process.argv.slice(2);
if (args[0] === '--case') {
  await measure(args[1]!, args[2]!, Number(args[3]));
} else {
  for (const count of args.length > 0 ? args.map(Number) : [1e6, 1e7]) {
    const dir = mkdtempSync(`${tmpdir()}/okapi-history-`);
    try {
      writeFiles(dir, count);
      print(`${count} transactions`);
      for (const name of Object.keys(CASES)) {
        const command = [import.meta.filename, '--case', name, dir, `${count}`];
        execFileSync(process.execPath, command, { stdio: 'inherit' });
      }
    } finally {
      rmSync(dir, { recursive: true });
    }
  }
}
