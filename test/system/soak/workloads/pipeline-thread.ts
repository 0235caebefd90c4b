/** A thread of `pipelines`. It has connections to each port of each member. */
import { setTimeout as delay } from 'node:timers/promises';
import { parentPort, workerData } from 'node:worker_threads';
import { OpCode } from '../../../../protocol/op-code.ts';
import { requestOf } from '../../../support/frames.ts';
import { Random } from '../../../support/random.ts';
import { drawCatalog, lastingBelow, type Znode } from '../catalog.ts';
import { CatalogView } from '../checks/catalog-view.ts';
import { checkReadReply, type Read, type ReadOp } from '../checks/read-reply.ts';
import { Violation, violationAt } from '../checks/violation.ts';
import { ConnectionLost, newSession, RawConnection } from '../raw-connection.ts';
import { actors, LONGEST_PAUSE_MS, targetOf } from '../stage.ts';
import type { PipelineData, PipelineReport } from './pipelines.ts';

type Request = Read & { readonly bytes: Buffer };

/** Two plain connections and one with TLS for each member. */
const CONNECTION_COUNT = 9;
/** After a read that meets a change, the main thread gets the rest of a batch. So few are deep. */
const MAX_BATCH = 200;
const MAX_DEEP_BATCH = 1000;
const DEEP_PERCENT = 5;
/** Batches that keep a socket thread in the listings whose children are replaced all the time. */
const RACING_PERCENT = 40;
/** Batches with a long reply, which sends them to the main thread. */
const HEAVY_PERCENT = 1;
const SESSION_TIMEOUT_MS = 10_000;
/** A connection is replaced after so many batches, so that it meets each thread of its server. */
const BATCHES_FOR_A_CONNECTION = 2000;
const REPORT_MS = 100;

const { seed, load, addresses, index: threadIndex } = workerData as PipelineData;
const random = new Random(seed + 1 + threadIndex);
const catalog = drawCatalog(seed, load);
const { exists, getData, getChildren, getChildren2 } = OpCode;
const windows = [...catalog.tasks, ...catalog.moves.flat()];
const transients = windows.flatMap(({ children }) => children);
const config = lastingBelow(catalog.config);

/** Each row is drawn as often as it stands here. */
const LIGHT: readonly (readonly Request[])[] = (
  [
    [8, requestsOf(catalog.settings, getData)],
    [8, requestsOf(catalog.heartbeats, getData)],
    [6, requestsOf([...config, ...windows, ...catalog.wide, ...catalog.blobs], exists)],
    [2, requestsOf(config, getChildren, getChildren2)],
    [2, requestsOf(catalog.moves.flat(), getChildren, getChildren2)],
    [1, requestsOf(catalog.tasks, getChildren, getChildren2)],
    [4, requestsOf(transients, getData, exists)],
    [1, requestsOf(catalog.wide[0]!.children.slice(0, 5000), getData)],
  ] as const
).flatMap(([weight, requests]) => Array.from({ length: weight }, () => requests));
const RACING: readonly (readonly Request[])[] = [
  requestsOf(catalog.heartbeats, getData),
  requestsOf(
    catalog.moves.map(([long]) => long),
    getChildren2,
  ),
];
const HEAVY: readonly (readonly Request[])[] = [
  requestsOf(catalog.blobs, getData),
  requestsOf(catalog.wide, getChildren, getChildren2),
  requestsOf(catalog.unreadable, getData, getChildren, getChildren2),
];

/** Batches that each connection has completed since the last round. */
const batchCounts = new Array<number>(CONNECTION_COUNT).fill(0);
let replies = 0;

setInterval(() => {
  // A round needs every connection, so a member that answers nothing stops the progress.
  const rounds = batchCounts.includes(0) ? 0 : 1;
  if (rounds > 0) batchCounts.fill(0);
  parentPort!.postMessage({ replies, rounds } satisfies PipelineReport);
  replies = 0;
}, REPORT_MS);

await actors(CONNECTION_COUNT, readFrom).catch((error) => {
  const { check, message } = violationAt(`thread ${threadIndex}`, error);
  parentPort!.postMessage({ check, message } satisfies PipelineReport);
});

async function readFrom(index: number): Promise<void> {
  const from = `127.0.1.${1 + threadIndex}`;
  const target = targetOf(addresses, { index, isSecure: index < 3, from });
  const view = new CatalogView();
  let session = newSession(SESSION_TIMEOUT_MS);
  for (;;) {
    const connection = new RawConnection(target, session);
    try {
      if (!(await connection.opened)) session = newSession(SESSION_TIMEOUT_MS, session.lastZxid);
      else {
        for (let count = 0; count < BATCHES_FOR_A_CONNECTION; count += 1) {
          await readBatch(connection, view);
          batchCounts[index]! += 1;
        }
      }
    } catch (error) {
      if (!(error instanceof ConnectionLost)) throw error;
      await delay(200);
    } finally {
      connection.destroy();
    }
  }
}

async function readBatch(connection: RawConnection, view: CatalogView): Promise<void> {
  const length = random.between(1, random.chance(DEEP_PERCENT) ? MAX_DEEP_BATCH : MAX_BATCH);
  const rows = random.chance(RACING_PERCENT) ? RACING : LIGHT;
  const batch: Request[] = [];
  while (batch.length < length) batch.push(random.pick(random.pick(rows)));
  if (random.chance(HEAVY_PERCENT)) batch[random.below(length)] = random.pick(random.pick(HEAVY));
  await connection.ask(
    batch.map(({ bytes }) => bytes),
    (reply, index) => checkReadReply(view, batch[index]!, reply),
  );
  replies += length;
  const [event] = connection.events;
  if (event !== undefined)
    throw new Violation('Watch', `an event of ${event} came without a watch`);
  if (load < 1) await delay(Math.min(5 / load ** 2 - 5, LONGEST_PAUSE_MS));
}

function requestsOf(znodes: readonly Znode[], ...ops: readonly ReadOp[]): Request[] {
  return znodes.flatMap((znode) =>
    ops.map((op) => ({ op, znode, bytes: requestOf(op, znode.path, false) })),
  );
}
