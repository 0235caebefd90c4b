import type { Config } from '../../../config/config.ts';
import type { KeyName } from '../../../config/keys/keys.ts';
import { toBytesText, toCountText } from '../../../lib/text/quantities.ts';
import {
  MAX_CVERSION,
  NEAR_MAX_CVERSION,
} from '../../../server/clients/request/write/sequence-numbers.ts';
import type { Database } from '../../../storage/database.ts';
import {
  childrenReplyBytes,
  DEFAULT_MAX_REPLY_BYTES,
  dataReplyBytes,
} from '../../../storage/tree/large-nodes.ts';
import { pathText } from '../../output/value-text.ts';
import { treePathOf, visitNodes } from '../node-view.ts';
import { TopList } from '../snapshot/top-list.ts';
import type { Diagnosis } from './diagnosis.ts';

/** Number of paths that a message names. */
const NAMED_COUNT = 5;
const TOPIC = 'limits';
/** Part of the limit from which on a znode is reported. */
const NEAR = 0.8;
/** Header, lengths of path and data, and version: what setData has beside its path and data. */
const SET_DATA_OVERHEAD = 8 + 4 + 4 + 4;

type Limit = {
  readonly bytes: number;
  /** Paths above the limit, by the size of the reply. */
  readonly above: TopList<string>;
  aboveCount: number;
  largestBelow: number;
  largestPath: string;
};

/** Finds the znodes that Java clients cannot read, and those for which writes are rejected. */
export function examineLimits(
  { tree }: Database,
  config: Config | null,
  diagnosis: Diagnosis,
): void {
  const maxReplyBytes = config?.juteMaxBufferBytes ?? DEFAULT_MAX_REPLY_BYTES;
  const maxChildrenBytes = config?.maxChildrenReplyBytes ?? null;
  const data = limitOf(maxReplyBytes);
  const writes = limitOf(maxReplyBytes);
  const children = limitOf(maxReplyBytes);
  const full = limitOf(maxChildrenBytes ?? Number.POSITIVE_INFINITY);
  const counters = new TopList<string>(NAMED_COUNT);
  visitNodes(tree, (image, slot) => {
    measure(data, dataReplyBytes(Math.max(image.dataBytes, 0)), () => treePathOf(image));
    measure(writes, SET_DATA_OVERHEAD + image.pathBytes + image.dataBytes, () => treePathOf(image));
    const created = tree.cversion(slot);
    if (created >= NEAR_MAX_CVERSION && counters.accepts(created)) {
      counters.add(created, treePathOf(image));
    }
    if (tree.childCount(slot) === 0) return;
    const replyBytes = childrenReplyBytes(tree.childrenBytes(slot));
    measure(children, replyBytes, () => treePathOf(image));
    measure(full, replyBytes, () => treePathOf(image));
  });
  reportWrites(writes, config, diagnosis);
  reportReplies(data, 'getData', diagnosis);
  reportReplies(children, 'getChildren', diagnosis);
  if (maxChildrenBytes !== null) reportCreates(full, diagnosis);
  reportCounters(counters, diagnosis);
}

/** Reports data that a server with a larger limit has accepted, so that a flag is probably lost. */
function reportWrites(limit: Limit, config: Config | null, diagnosis: Diagnosis): void {
  if (limit.aboveCount === 0) return;
  // Without zoo.cfg, the limit of the server is unknown.
  diagnosis[config === null ? 'warn' : 'error']({
    topic: TOPIC,
    what: `with jute.maxbuffer=${limit.bytes}, this server would refuse to write these znodes again: ${namesOf(limit)}`,
    remedy: `set jute.maxbuffer in the zoo.cfg of all servers to at least ${limit.above.items[0]!.number}`,
  });
}

/** Reports parents whose counter of sequential nodes is near its limit, or has reached it. */
function reportCounters(counters: TopList<string>, diagnosis: Diagnosis): void {
  if (counters.items.length === 0) return;
  const named = counters.items.map(
    ({ number, item }) => `${pathText(item)} (${toCountText(number)})`,
  );
  diagnosis.warn({
    topic: TOPIC,
    what: `the numbers of sequential nodes approach their limit of ${toCountText(MAX_CVERSION)}: ${named.join(', ')}`,
    remedy: 'continue below another parent',
  });
}

function limitOf(bytes: number): Limit {
  const above = new TopList<string>(NAMED_COUNT);
  return { bytes, above, aboveCount: 0, largestBelow: 0, largestPath: '' };
}

function measure(limit: Limit, bytes: number, toPath: () => string): void {
  if (bytes > limit.bytes) {
    limit.aboveCount++;
    if (limit.above.accepts(bytes)) limit.above.add(bytes, toPath());
  } else if (bytes > limit.largestBelow) {
    limit.largestBelow = bytes;
    limit.largestPath = bytes > limit.bytes * NEAR ? toPath() : '';
  }
}

/** Reports replies that the server sends and only Java clients reject. */
function reportReplies(
  limit: Limit,
  request: 'getData' | 'getChildren',
  diagnosis: Diagnosis,
): void {
  const smaller = request === 'getData' ? 'store less' : 'spread the children';
  if (limit.aboveCount > 0) {
    diagnosis.warn({
      topic: TOPIC,
      what: `the reply to ${request} exceeds ${toBytesText(limit.bytes)}, which disconnects Java clients: ${namesOf(limit)}`,
      remedy: `raise jute.maxbuffer on the clients, or ${smaller}`,
    });
  }
  reportLargest(limit, { request, key: 'jute.maxbuffer' }, diagnosis);
}

function reportCreates(limit: Limit, diagnosis: Diagnosis): void {
  if (limit.aboveCount > 0) {
    diagnosis.warn({
      topic: TOPIC,
      what: `creates below these znodes fail, because their lists of children exceed maxChildrenReplyBytes=${limit.bytes}: ${namesOf(limit)}`,
      remedy: 'raise maxChildrenReplyBytes, or remove it to only be warned',
    });
  }
  reportLargest(limit, { request: 'getChildren', key: 'maxChildrenReplyBytes' }, diagnosis);
}

function reportLargest(
  { largestPath, largestBelow, bytes }: Limit,
  { request, key }: { readonly request: string; readonly key: KeyName },
  diagnosis: Diagnosis,
): void {
  if (largestPath === '') return;
  const percent = Math.floor((largestBelow * 100) / bytes);
  const what = `the reply to ${request} of ${pathText(largestPath)} is at ${percent} % of ${key}`;
  diagnosis.note({ topic: TOPIC, what });
}

function namesOf({ above, aboveCount }: Limit): string {
  const named = above.items.map(({ number, item }) => `${pathText(item)} (${toBytesText(number)})`);
  const moreCount = aboveCount - named.length;
  return `${named.join(', ')}${moreCount > 0 ? ` and ${toCountText(moreCount)} more` : ''}`;
}
