import assert from 'node:assert/strict';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { JuteReader } from 'jute-ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { readStat } from '../../../protocol/generated/data.ts';
import { readWatcherEvent } from '../../../protocol/generated/proto.ts';
import { int64ToNumber } from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { Xid } from '../../../protocol/watch-event.ts';
import { requestFrame, type SentOperation } from '../../support/frames.ts';
import type { Random } from '../../support/random.ts';
import { create, type Operation, read, remove, setData } from '../../support/vectors/requests.ts';
import { WireClient } from '../../support/wire-client.ts';

const PATHS: readonly string[] = Array.from({ length: 6 }, (_, index) => `/node-${index}`);
const MAX_BATCH = 12;
/** Without a node. */
const NOTHING = 0;

type Sent = {
  readonly xid: number;
  readonly op: number;
  readonly path: string;
  readonly watch: boolean;
};

/** A client with random requests that checks every reply. */
export class CheckedClient {
  eventCount = 0;
  readonly #wire: WireClient;
  readonly #random: Random;
  readonly #name: string;
  readonly #sent: Sent[] = [];
  #lastXid = 0;
  #lastZxid = 0;
  /** The mzxid with which this client has last seen a node; NOTHING if there was none. */
  readonly #seen = new Map<string, number>();
  /** The same for nodes with a data watch, when it was set. */
  readonly #watched = new Map<string, number>();

  static async connect(port: number, random: Random, name: string): Promise<CheckedClient> {
    return new CheckedClient(await WireClient.withSession({ port }, 30_000), random, name);
  }

  private constructor(wire: WireClient, random: Random, name: string) {
    this.#wire = wire;
    this.#random = random;
    this.#name = name;
  }

  /** Sends batches of requests, each when the last one has replies or a little earlier. */
  async run(batchCount: number): Promise<void> {
    const random = this.#random;
    for (let batch = 0; batch < batchCount; batch++) {
      const most = random.pick([0, 0, 0, 3]);
      await this.#until(() => this.#sent.length <= most);
      const length = random.below(MAX_BATCH) + 1;
      const bytes = Buffer.concat(Array.from({ length }, () => this.#randomRequest()));
      const cut = random.chance(20) ? random.below(bytes.length) : bytes.length;
      this.#wire.send(bytes.subarray(0, cut));
      if (cut === bytes.length) continue;
      await nextTurn();
      this.#wire.send(bytes.subarray(cut));
    }
    await this.#until(() => this.#sent.length === 0);
  }

  async close(): Promise<void> {
    this.#wire.send(this.#encode('', { op: OpCode.closeSession }));
    await this.#wire.expect(() => false);
  }

  #randomRequest(): Buffer {
    const random = this.#random;
    const path = random.pick(PATHS);
    const watch = random.chance(15);
    const operation = random.weighted<Operation>([
      [60, read(OpCode.getData, path, watch)],
      [15, read(OpCode.exists, path, watch)],
      [5, read(OpCode.getChildren2, path)],
      [10, setData(path, 'x'.repeat(random.below(200)))],
      [6, create(path, { op: OpCode.create2 })],
      [3, remove(path)],
    ]);
    const isWatching = watch && (operation.op === OpCode.getData || operation.op === OpCode.exists);
    return this.#encode(path, operation, isWatching);
  }

  /** Returns the frame of the next request, and expects its reply. */
  #encode(path: string, operation: SentOperation, watch = false): Buffer {
    this.#lastXid += 1;
    this.#sent.push({ xid: this.#lastXid, op: operation.op, path, watch });
    return requestFrame(operation, this.#lastXid);
  }

  /** Checks the frames that arrive, until a condition holds. */
  async #until(isTrue: () => boolean): Promise<void> {
    await this.#wire.expect(() => {
      for (const bytes of this.#wire.take().frames) this.#onFrame(new JuteReader().reset(bytes));
      return isTrue();
    });
    assert.ok(!this.#wire.closed, `${this.#name}: disconnected`);
  }

  #onFrame(reader: JuteReader): void {
    const xid = reader.readInt();
    const zxid = int64ToNumber(reader.readLong());
    const err = reader.readInt();
    if (xid === Xid.NOTIFICATION) {
      this.eventCount += 1;
      this.#watched.delete(readWatcherEvent(reader).path ?? '');
      return;
    }
    const sent = this.#sent.shift();
    assert.equal(xid, sent?.xid, `${this.#name}: replies are in the order of the requests`);
    const { op, path, watch } = sent!;
    const where = `${this.#name}, request ${xid} of ${path}`;
    assert.ok(zxid >= this.#lastZxid, `${where}: zxid ${zxid} after ${this.#lastZxid}`);
    this.#lastZxid = zxid;
    const mzxid = mzxidIn(reader, op, err);
    if (mzxid === null) return;
    const before = this.#seen.get(path) ?? NOTHING;
    // A node can be deleted, but a state of it cannot come back.
    if (mzxid !== NOTHING) {
      assert.ok(mzxid >= before, `${where}: the state of ${mzxid} after that of ${before}`);
      this.#seen.set(path, mzxid);
    }
    const watched = this.#watched.get(path);
    const isRead = op === OpCode.getData || op === OpCode.exists || op === OpCode.getChildren2;
    if (watched !== undefined && isRead) {
      assert.equal(mzxid, watched, `${where}: a change is visible before its event`);
    }
    // getData sets no watch if there is no node.
    const isWatching = watch && (op === OpCode.exists || mzxid !== NOTHING);
    if (watched === undefined && isWatching) this.#watched.set(path, mzxid);
  }
}

/**
 * Returns the mzxid of the node in a reply; NOTHING if there is no node, and null if the reply does
 * not tell.
 */
function mzxidIn(reader: JuteReader, op: number, err: number): number | null {
  if (err === ErrorCode.NONODE) return NOTHING;
  if (err !== ErrorCode.OK || op === OpCode.delete || op === OpCode.closeSession) return null;
  if (op === OpCode.getData) reader.readBuffer();
  if (op === OpCode.create2) reader.readString();
  if (op === OpCode.getChildren2) {
    for (let left = reader.readCount(4); left > 0; left--) reader.readString();
  }
  return int64ToNumber(readStat(reader).mzxid);
}
