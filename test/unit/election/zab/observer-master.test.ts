/** The state machine of `observerMasterPort`, with packets of its observers and its leader. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toServerId } from '../../../../election/membership/server-id.ts';
import { CommittedLog } from '../../../../election/zab/committed-log.ts';
import type { LearnerHandler } from '../../../../election/zab/learner-handler.ts';
import { ObserverMaster } from '../../../../election/zab/observer-master.ts';
import { int64FromNumber } from '../../../../protocol/int64.ts';
import { PacketType } from '../../../../protocol/packet-type.ts';
import {
  decodeRevalidate,
  encodeEpochAck,
  encodeLearnerInfo,
  visitTouched,
} from '../../../../protocol/quorum-bodies.ts';
import { encodePacket } from '../../../../protocol/quorum-packet.ts';
import { packetTexts, zxid, zxidText } from './packet-text.ts';

const HALF_TICK_MS = 50;

/** Server 1 follows in epoch 2 and serves observers. */
class MasterScript {
  readonly master: ObserverMaster;
  readonly window: CommittedLog = new CommittedLog({ limitCount: 100, limitBytes: 1 << 20 });
  readonly #observers = new Map<number, LearnerHandler>();
  #lines: string[] = [];
  #nowMs = 1000;

  /** @param history the txns of the server, as `2:1 2:2` */
  constructor(history: string) {
    for (const text of history.split(' ')) this.#add(text);
    this.master = new ObserverMaster(
      {
        sid: toServerId(1),
        epoch: 2,
        leaderCapabilities: {
          canRaise: true,
          fencesSessions: true,
          knowsContention: false,
          keeper: 'none',
          largeMultis: 'none',
        },
        lineage: () => ({ hasZnodes: true, epochIds: new Map([[2, '00000002']]) }),
        configVersion: zxid('0:7'),
        configText: Buffer.from('config'),
        tickTimeMs: 2 * HALF_TICK_MS,
        initLimitTicks: 5,
        syncLimitTicks: 2,
        maxConcurrentSnapSyncs: 10,
        maxConcurrentDiffSyncs: 100,
        maxLearners: 3,
        forceSnapshotSync: false,
        queueLimitBytes: 1000,
      },
      this.window,
      this.window.maxZxid!,
      {
        examineLog: (observer, id) => this.#note(`look for ${zxidText(id)} of ${observer.sid}`),
        beginSnapshot: (observer, id) => this.#note(`snapshot ${zxidText(id)} for ${observer.sid}`),
        onRequest: (observer, { type }) => this.#note(`request ${type} of ${observer.sid}`),
        wake: () => {},
        close: (observer, why) => this.#note(`close ${observer.sid ?? '?'}: ${why}`),
      },
      this.#nowMs,
    );
    const { side } = this.master;
    side.on('PING', (_, data) =>
      visitTouched(data, ({ lo }, timeoutMs) => this.#note(`touched ${lo} ${timeoutMs}`)),
    );
    side.on('REVALIDATE', ({ sid }, data) =>
      this.#note(`revalidate ${decodeRevalidate(data).id.lo} of ${sid}`),
    );
  }

  /**
   * Connects a server and sends its LearnerInfo. @param info its accepted epoch, and the latest
   * configuration that it has seen
   */
  connect(
    sid: number,
    type: PacketType = PacketType.OBSERVERINFO,
    info: readonly [epoch: number, configVersion: number] = [1, 7],
  ): void {
    const observer = this.master.connect();
    assert.ok(observer !== null);
    this.#observers.set(sid, observer);
    const [epoch, configVersion] = info;
    const body = {
      serverid: int64FromNumber(sid),
      protocolVersion: 0x10000,
      configVersion: int64FromNumber(configVersion),
    };
    this.say(sid, type, `${epoch}:0`, encodeLearnerInfo(body));
  }

  say(sid: number, type: PacketType, id: string, data: Buffer | null = null): void {
    this.master.onPacket(this.#observers.get(sid)!, {
      type,
      zxid: zxid(id),
      data,
      authinfo: null,
    });
  }

  /** Connects an observer that has all txns up to `last`, and synchronizes it. */
  join(sid: number, last: string): void {
    this.connect(sid);
    this.say(sid, PacketType.ACKEPOCH, last, epochAck(1));
    this.say(sid, PacketType.ACK, '2:0');
  }

  /** Applies a txn on this server. */
  commit(text: string): void {
    this.#add(text);
    this.master.onCommitted();
  }

  halfTick(): void {
    this.#nowMs += HALF_TICK_MS;
    this.master.onTimeout(this.#nowMs);
  }

  /** Lets an observer read everything that is queued for it. */
  read(sid: number): void {
    const { queue } = this.#observers.get(sid)!;
    while (queue.shift() !== undefined);
  }

  take(): string[] {
    const lines = this.#lines;
    this.#lines = [];
    for (const [sid, { queue }] of this.#observers) {
      for (let item = queue.shift(); item !== undefined; item = queue.shift()) {
        if (item instanceof Uint8Array) {
          // An INFORM consists of two pieces.
          const rest = item.length > 0 && queue.count > 0 && isHead(item) ? queue.shift() : null;
          const bytes = rest instanceof Uint8Array ? Buffer.concat([item, rest]) : item;
          lines.push(...packetTexts(bytes).map((text) => `to ${sid}: ${text}`));
        } else if (item === 'snapshot') lines.push(`to ${sid}: snapshot`);
        else lines.push(`to ${sid}: log above ${zxidText(item.after)}`);
      }
    }
    return lines;
  }

  #add(text: string): void {
    const id = zxid(text);
    this.window.add({
      zxid: id,
      packet: encodePacket(PacketType.PROPOSAL, id, Buffer.from('txn')),
    });
  }

  #note(line: string): void {
    this.#lines.push(line);
  }
}

function isHead(bytes: Buffer): boolean {
  return bytes.readInt32BE(0) === PacketType.INFORM;
}

function epochAck(currentEpoch: number): Buffer {
  return encodeEpochAck({
    currentEpoch,
    truncatesExactly: true,
    knowsSilenceLimit: true,
    knowsHandOver: true,
    isWitness: false,
    storesHistory: true,
    knowsProfiles: true,
    knowsProgress: false,
    knowsSecrets: false,
    knowsContention: false,
    knowsWatermarks: false,
    retainsClients: false,
    keeper: 'none',
    largeMultis: 'none',
  });
}

test('an observer receives the epoch, its missing txns, and then committed ones', () => {
  const script = new MasterScript('1:1 1:2 2:1');
  script.join(4, '1:2');
  assert.deepEqual(script.take(), [
    'to 4: LEADERINFO 2:0 00010000',
    'to 4: DIFF 2:1',
    'to 4: PROPOSAL 2:1 txn',
    'to 4: COMMIT 2:1',
    'to 4: NEWLEADER 2:0 config',
    'to 4: UPTODATE -1 00000003',
  ]);
  script.commit('2:2');
  assert.deepEqual(script.take(), ['to 4: INFORM 2:2 txn']);
  script.halfTick();
  assert.deepEqual(script.take(), ['to 4: PING 2:2']);
});

test('an observer that is ahead in this epoch waits, and is not truncated', () => {
  const script = new MasterScript('2:1 2:2');
  script.connect(4);
  script.say(4, PacketType.ACKEPOCH, '2:4', epochAck(2));
  script.commit('2:3');
  assert.deepEqual(script.take(), ['to 4: LEADERINFO 2:0 00010000']);
  script.commit('2:4');
  assert.deepEqual(script.take(), ['to 4: DIFF 2:4', 'to 4: NEWLEADER 2:0 config']);
});

test('an observer that is ahead in an earlier epoch is truncated', () => {
  const script = new MasterScript('1:1 1:2 2:1');
  script.connect(4);
  script.say(4, PacketType.ACKEPOCH, '1:3', epochAck(1));
  assert.equal(script.take()[1], 'to 4: TRUNC 1:2');
});

test('followers are rejected, and so are observers with a later epoch or configuration', () => {
  const script = new MasterScript('2:1');
  script.connect(2, PacketType.FOLLOWERINFO);
  script.connect(4, PacketType.OBSERVERINFO, [3, 7]);
  script.connect(5, PacketType.OBSERVERINFO, [2, 8]);
  script.connect(1);
  assert.deepEqual(script.take(), [
    'close ?: only observers can connect to this port',
    'close ?: it has accepted a later epoch',
    'close ?: it has seen a later configuration of the ensemble',
    'close ?: it has the sid of this server, 1',
  ]);
});

test('an observer is disconnected when it is too far behind or silent', () => {
  const script = new MasterScript('2:1');
  script.join(4, '2:1');
  script.join(5, '2:1');
  script.take();
  for (let i = 2; i < 80; i++) {
    script.commit(`2:${i}`);
    script.read(5);
  }
  const lines = script.take().filter((line) => line.startsWith('close'));
  assert.deepEqual(lines, ['close 4: it reads too slowly: more than 1000 bytes are queued']);
  script.join(6, '2:79');
  script.take();
  for (let i = 0; i < 5; i++) {
    script.halfTick();
    script.say(5, PacketType.PING, '2:79');
  }
  assert.equal(script.take().at(0), 'close 6: nothing was received from it in time');
});

test('requests, touches and session queries are forwarded to the leader, and replies to the observer', () => {
  const script = new MasterScript('2:1');
  script.join(4, '2:1');
  script.take();
  const question = Buffer.alloc(12);
  question.writeInt32BE(77, 4);
  question.writeInt32BE(4000, 8);
  script.say(4, PacketType.REVALIDATE, '-1', question);
  script.say(4, PacketType.PING, '2:1', question);
  assert.deepEqual(script.take(), ['revalidate 77 of 4', 'touched 77 4000']);
});

test('a second connection of an observer replaces the first', () => {
  const script = new MasterScript('2:1');
  script.join(4, '2:1');
  script.join(5, '2:1');
  script.take();
  script.connect(4);
  assert.deepEqual(script.take(), [
    'close 4: it has opened another connection',
    'to 4: LEADERINFO 2:0 00010000',
  ]);
  assert.equal(script.master.syncedCount, 1);
});

test('no more observers can connect than maxLearners', () => {
  const script = new MasterScript('2:1');
  for (const sid of [4, 5, 6]) script.join(sid, '2:1');
  assert.equal(script.master.connect(), null);
});
