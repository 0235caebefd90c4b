/**
 * Mistakes that the simulation must find. Most are in private methods, so they are edits of the
 * source text, which this file applies as a module hook of Node.js.
 */
import type { LoadHook } from 'node:module';

/** Replaces an expression that occurs once in a file. `$&` in `to` is the original. */
export type Edit = readonly [file: string, from: string, to: string];

export type PlantedBug = {
  readonly edits: readonly Edit[];
  /** Properties that the bug may violate. */
  readonly properties: readonly string[];
  /** Properties that the bug can violate in passing. The search continues after such a seed. */
  readonly sideEffects?: readonly string[];
  /** The search begins with this seed. */
  readonly firstSeed?: number;
};

const RING = 'server/io/threads/byte-ring';
const LINK = 'server/io/threads/thread-link';
const CLIENT_READS = 'server/io/threads/client-reads';
const THREAD_READS = 'server/io/threads/thread-reads';
const READERS = 'server/io/threads/thread-readers';
const GRANTS = 'server/io/threads/read-grants';
const VIEW = 'storage/tree/tree-view';
const HAS_GRANT = 'this.#byConnection.get(connectionId)?.aclIds.has(aclId)';
const SKIP = 'undefined';
/** Properties that a read of a changing tree can violate. */
const TORN = ['NoTornRead', 'SessionOrder', 'FreshReads', 'EventFirst', 'AccessControl'];
/** Properties that damaged bytes of a connection can violate. */
const GARBLED = [...TORN, 'RecordsArrive', 'RepliesInOrder', 'NoLostWakeUp', 'NoCrash'];
/** A long event takes several records, so a reply that is too early can also land within it. */
const EARLY_REPLY = { properties: ['EventFirst'], sideEffects: GARBLED };

export const PLANTED: Readonly<Record<string, PlantedBug>> = {
  'a record is published before it is written': {
    edits: [[RING, 'skipped > 0', '(Atomics.store(this.#header, WRITTEN, position), $&)']],
    properties: ['RecordsArrive'],
  },
  'a record is released before it is read': {
    edits: [
      [
        RING,
        'this.#nextPosition = (position + ((this.end - offset + 3) & ~3)) | 0',
        'Atomics.store(this.#header, CONSUMED, $&)',
      ],
    ],
    properties: GARBLED,
  },
  'the end of the ring gets no filler': {
    edits: [[RING, 'this.#words[offset >> 2] = FILLER', SKIP]],
    properties: ['RecordsArrive'],
  },
  'a position does not overflow': {
    edits: [
      [
        RING,
        '(position + ((this.end - offset + 3) & ~3)) | 0',
        'position + ((this.end - offset + 3) & ~3)',
      ],
    ],
    properties: ['RecordsArrive'],
  },
  'the consumer sleeps without looking again': {
    edits: [
      [RING, 'this.isEmpty || Atomics.exchange(this.#header, CONSUMER_SLEEPS, 0) === 0', 'true'],
    ],
    properties: ['NoLostWakeUp'],
  },
  'the producer waits for space without asking for a wake-up': {
    edits: [[LINK, 'outbound.awaitSpace()', SKIP]],
    properties: ['NoLostWakeUp'],
  },
  'a record overtakes those that wait for space': {
    edits: [
      [
        LINK,
        'this.isCongested || !outbound.push(id, kind, bytes, from, to)',
        '!outbound.push(id, kind, bytes, from, to)',
      ],
    ],
    properties: GARBLED,
  },
  'a read is not validated': {
    edits: [[VIEW, 'this.#state.isStill(this.#sequence)', 'true']],
    properties: TORN,
  },
  'a read is valid if the sequence number is even again': {
    edits: [[VIEW, 'this.#state.isStill(this.#sequence)', '(this.#state.sequence & 1) === 0']],
    properties: TORN,
  },
  'a read begins during a change': {
    edits: [[VIEW, '(this.#sequence & 1) !== 0', 'false']],
    properties: [...TORN, 'NotAfterWithdrawal'],
  },
  'a step of compaction is outside of the sequence lock': {
    edits: [
      [
        'storage/tree/data-tree',
        'new TreeSharing(this.#store, options)',
        '((this.compact = (scope) => this.#store.compaction.step(scope)), $&)',
      ],
    ],
    properties: TORN,
  },
  'a thread reads memory that the tree has replaced': {
    edits: [[VIEW, 'state.memoryVersion !== this.#memoryVersion', 'false']],
    properties: TORN,
  },
  'the tree is opened before its zxid is written': {
    edits: [
      ['storage/tree/seqlock', 'Atomics.add(fields, SEQUENCE, 1)', SKIP],
      [
        'storage/tree/seqlock',
        'fields[MEMORY_VERSION] = memoryVersion',
        '($&, Atomics.add(this.#fields, SEQUENCE, 1))',
      ],
    ],
    properties: TORN,
  },
  'a thread reads before it has received the records of the main thread': {
    firstSeed: 29,
    edits: [[THREAD_READS, '!this.#link.isCaughtUp', 'false']],
    ...EARLY_REPLY,
  },
  'a thread looks for records before it reads the sequence number': {
    firstSeed: 95,
    edits: [
      [
        THREAD_READS,
        '!read.tree.begin() || !this.#link.isCaughtUp',
        '!this.#link.isCaughtUp || !read.tree.begin()',
      ],
    ],
    ...EARLY_REPLY,
  },
  'the tree is opened before the events are sent': {
    firstSeed: 120,
    edits: [[READERS, 'flush()', SKIP]],
    ...EARLY_REPLY,
  },
  'the tree is opened while events wait for space in a ring': {
    firstSeed: 11,
    edits: [[READERS, 'thread.isCongested', 'false']],
    ...EARLY_REPLY,
  },
  'a thread answers a read before earlier requests have replies': {
    edits: [[CLIENT_READS, 'requests.begun === replies.ended', 'true']],
    properties: ['RepliesInOrder', 'AccessControl'],
  },
  'a thread reuses the buffer of replies that are not sent': {
    edits: [[THREAD_READS, 'this.#executor.leaveBuffer()', SKIP]],
    properties: GARBLED,
  },
  'a tree that is withdrawn stays open': {
    firstSeed: 37,
    edits: [[READERS, 'this.#reading.sharing.end()', SKIP]],
    properties: ['NotAfterWithdrawal'],
  },
  'a thread ignores the deadline': {
    firstSeed: 6,
    edits: [[THREAD_READS, 'performance.now() < this.untilMs', 'true']],
    properties: ['NotAfterDeadline'],
  },
  'a thread ignores ACLs': {
    edits: [
      ['server/clients/request/read/view-read', 'nodes.get(node, ZnodeField.ACL)', 'OPEN_ACL_ID'],
    ],
    properties: ['AccessControl'],
  },
  'the id of a removed ACL is used again': {
    firstSeed: 8,
    edits: [
      [
        'storage/tree/acl',
        '++this.#lastId',
        '[1, 2, 3, 4, 5, 6].find((id) => !this.#byId.has(id))',
      ],
    ],
    properties: ['AccessControl'],
  },
  'a grant applies to all connections of a thread': {
    edits: [
      [GRANTS, HAS_GRANT, '[...this.#byConnection.values()].some((it) => it.aclIds.has(aclId))'],
    ],
    properties: ['AccessControl'],
  },
  'a grant applies to all ACLs': {
    edits: [[GRANTS, HAS_GRANT, 'this.#byConnection.get(connectionId)?.aclIds.size > 0']],
    properties: ['AccessControl'],
  },
  'the main thread grants without evaluating the ACL': {
    edits: [
      [
        'server/clients/connection/client-connection',
        'acl !== null && access.permits(acl, Permission.READ, this.ids)',
        'acl !== null',
      ],
    ],
    properties: ['AccessControl'],
  },
  'a thread answers a client before the required authentication': {
    firstSeed: 7,
    edits: [[CLIENT_READS, '!this.#isAdmitted', 'false']],
    properties: ['AccessControl'],
  },
};

/** Loads each edited expression as a choice, which `globalThis.plantedBug` decides. */
export const load: LoadHook = async (url, context, nextLoad) => {
  const loaded = await nextLoad(url, context);
  const choices = Object.entries(PLANTED).flatMap(([name, { edits }]) =>
    edits
      .filter(([file]) => url.endsWith(`/${file}.js`))
      .map(([, from, to]) => ({ name, from, to })),
  );
  if (choices.length === 0) return loaded;
  let source = Buffer.from(loaded.source as Uint8Array).toString();
  // An expression may be a part of a longer one.
  for (const { name, from, to } of choices.sort((a, b) => b.from.length - a.from.length)) {
    const isPlanted = `globalThis.plantedBug === ${JSON.stringify(name)}`;
    source = source.replaceAll(from, `(${isPlanted} ? (${to}) : ($&))`);
  }
  return { ...loaded, source };
};
