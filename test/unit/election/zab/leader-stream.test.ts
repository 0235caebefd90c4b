import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LeaderStream, type SnapshotReceiver } from '../../../../election/zab/leader-stream.ts';
import { PacketType } from '../../../../protocol/packet-type.ts';
import { encodeInt } from '../../../../protocol/quorum-bodies.ts';
import { encodePacket, SNAPSHOT_SIGNATURE } from '../../../../protocol/quorum-packet.ts';
import { SnapshotError } from '../../../../storage/snapshot/snapshot-error.ts';
import { LearnerScript } from './learner-script.ts';
import { zxid } from './packet-text.ts';

const { DIFF, LEADERINFO, NEWLEADER, PROPOSAL, SNAP, TRUNC } = PacketType;

function packet(type: PacketType, id: string, data: Buffer | null = null): Buffer {
  return encodePacket(type, zxid(id), data);
}

function signature(text: string): Buffer {
  return Buffer.concat([Buffer.from([0, 0, 0, text.length]), Buffer.from(text)]);
}

/** Returns a learner with its stream, and whether its connection is being read. */
function connected(log = { isBehind: false }): {
  script: LearnerScript;
  stream: LeaderStream;
  flow: string[];
} {
  const script = new LearnerScript();
  const flow: string[] = [];
  const stream = new LeaderStream(
    { maxDataBytes: 1000 },
    script.learner,
    {
      pause: () => flow.push('pause'),
      resume: () => flow.push('resume'),
    },
    () => log.isBehind,
  );
  script.take();
  return { script, stream, flow };
}

/** Accepts a body of a given length. */
class Receiver implements SnapshotReceiver {
  readonly #bytes: number;
  taken = '';
  isStored = false;

  constructor(bytes: number) {
    this.#bytes = bytes;
  }

  get isDone(): boolean {
    return this.taken.length === this.#bytes;
  }

  push(chunk: Buffer): number {
    const used = Math.min(chunk.length, this.#bytes - this.taken.length);
    this.taken += chunk.toString('latin1', 0, used);
    return used;
  }

  store(): void {
    this.isStored = true;
  }
}

test('LeaderStream pauses reading and queues packets while the learner writes to its disk', () => {
  const { script, stream, flow } = connected();
  stream.onBytes(
    Buffer.concat([
      packet(LEADERINFO, '2:0', encodeInt(0x10000)),
      packet(TRUNC, '1:3'),
      packet(PROPOSAL, '1:4', Buffer.from('four')),
      packet(NEWLEADER, '2:0'),
    ]),
  );
  assert.deepEqual(script.take(), ['write acceptedEpoch 2']);
  assert.deepEqual(flow.splice(0), ['pause']);
  script.learner.onAcceptedEpochWritten();
  stream.proceed();
  assert.deepEqual(script.take(), ['ACKEPOCH 1:5 00000001000071b5', 'truncate 1:3']);
  assert.deepEqual(flow, [], 'still paused');
  script.learner.onTruncated();
  stream.proceed();
  assert.deepEqual(script.take(), ['append 1:4 four', 'configure nothing']);
  script.durable('1:4');
  script.learner.onCurrentEpochWritten();
  stream.proceed();
  assert.deepEqual(flow, ['resume']);
});

for (const bytesAtOnce of [1, 3, 1000]) {
  test(`LeaderStream reads a snapshot ${bytesAtOnce} bytes at a time, and delays packets until it is stored`, () => {
    const { script, stream, flow } = connected();
    const receiver = new Receiver(8);
    stream.onBytes(packet(LEADERINFO, '2:0', encodeInt(0x10000)));
    script.learner.onAcceptedEpochWritten();
    stream.proceed();
    script.take();
    flow.length = 0;
    const bytes = Buffer.concat([
      packet(SNAP, '1:9'),
      Buffer.from('the body'),
      signature(SNAPSHOT_SIGNATURE),
      packet(PROPOSAL, '2:1', Buffer.from('one')),
    ]);
    let hasReceiver = false;
    for (let at = 0; at < bytes.length; at += bytesAtOnce) {
      stream.onBytes(bytes.subarray(at, at + bytesAtOnce));
      if (script.learner.wants !== 'snapshot' || hasReceiver) continue;
      hasReceiver = true;
      stream.receive(receiver);
      stream.proceed();
    }
    assert.equal(receiver.taken, 'the body');
    assert.equal(receiver.isStored, true);
    assert.deepEqual(script.take(), ['receive snapshot 1:9']);
    assert.equal(flow.at(-1), 'pause');
    script.learner.onSnapshotStored();
    stream.proceed();
    assert.deepEqual(script.take(), ['append 2:1 one']);
    assert.equal(flow.at(-1), 'resume');
  });
}

function receiving(receiver: SnapshotReceiver): ReturnType<typeof connected> {
  const parts = connected();
  parts.stream.onBytes(packet(LEADERINFO, '2:0', encodeInt(0x10000)));
  parts.script.learner.onAcceptedEpochWritten();
  parts.stream.proceed();
  parts.stream.onBytes(packet(SNAP, '1:9'));
  parts.stream.receive(receiver);
  parts.script.take();
  return parts;
}

test('LeaderStream closes the connection and stores nothing when a snapshot lacks its signature', () => {
  const receiver = new Receiver(4);
  const { script, stream } = receiving(receiver);
  stream.onBytes(Buffer.concat([Buffer.from('body'), signature('BenWasNotHe')]));
  assert.deepEqual(script.take(), [
    'ended: the snapshot ends with "BenWasNotHe" instead of "BenWasHere"',
  ]);
  assert.equal(receiver.isStored, false);
});

test('LeaderStream closes the connection when a snapshot is invalid', () => {
  const { script, stream } = receiving({
    isDone: false,
    push: () => {
      throw new SnapshotError({
        code: 'BAD_STRUCTURE',
        file: 'SNAP',
        offset: 3,
        problem: 'the path is no path',
      });
    },
    store: () => assert.fail(),
  });
  stream.onBytes(Buffer.from('body'));
  assert.match(script.take().join(), /^ended: .*the path is no path/);
});

test('LeaderStream closes the connection when it receives an invalid packet', () => {
  const { script, stream } = connected();
  stream.onBytes(packet(DIFF, '1:5', Buffer.alloc(1001)));
  assert.match(script.take().join(), /^ended: a packet of type DIFF says that it has 1001 bytes/);
  stream.onBytes(Buffer.alloc(100));
  assert.deepEqual(script.take(), []);
});
