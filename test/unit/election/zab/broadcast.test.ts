import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MajorityVerifier } from '../../../../election/membership/quorum-verifier.ts';
import { toServerId } from '../../../../election/membership/server-id.ts';
import { Broadcast, type Proposal } from '../../../../election/zab/broadcast.ts';
import { int64FromNumber } from '../../../../protocol/int64.ts';
import type { Zxid } from '../../../../protocol/zxid.ts';
import { Random } from '../../../support/random.ts';

function zxid(counter: number, epoch = 0): Zxid {
  return { hi: epoch, lo: counter };
}

/** Returns a broadcast among servers 1 to `servers`, and the zxids that it has committed. */
function broadcastAmong(servers: number): {
  readonly broadcast: Broadcast<Proposal>;
  readonly committed: Zxid[];
} {
  const voters = Array.from({ length: servers }, (_, i) => toServerId(i + 1));
  const committed: Zxid[] = [];
  const broadcast = new Broadcast(new MajorityVerifier(voters), {
    isReady: () => true,
    commit: ({ zxid: id }) => committed.push(id),
  });
  return { broadcast, committed };
}

test('an ensemble of one server commits a proposal when its own log has it', () => {
  const { broadcast, committed } = broadcastAmong(1);
  broadcast.propose({ zxid: zxid(1) });
  broadcast.propose({ zxid: zxid(2) });
  assert.equal(broadcast.outstandingCount, 2);
  assert.deepEqual(committed, []);
  broadcast.onAck(toServerId(1), zxid(1));
  assert.deepEqual(committed, [zxid(1)]);
  broadcast.onAck(toServerId(1), zxid(2));
  assert.deepEqual(committed, [zxid(1), zxid(2)]);
  assert.equal(broadcast.outstandingCount, 0);
});

test('an acknowledgement counts for every earlier proposal', () => {
  const { broadcast, committed } = broadcastAmong(1);
  for (const counter of [1, 2, 3]) broadcast.propose({ zxid: zxid(counter) });
  broadcast.onAck(toServerId(1), zxid(3));
  assert.deepEqual(committed, [zxid(1), zxid(2), zxid(3)]);
});

test('a proposal is committed once, when the acknowledgements reach a quorum', () => {
  const { broadcast, committed } = broadcastAmong(3);
  broadcast.propose({ zxid: zxid(1) });
  broadcast.propose({ zxid: zxid(2) });
  broadcast.onAck(toServerId(1), zxid(2));
  assert.deepEqual(committed, []);
  broadcast.onAck(toServerId(2), zxid(1));
  assert.deepEqual(committed, [zxid(1)]);
  broadcast.onAck(toServerId(3), zxid(2));
  assert.deepEqual(committed, [zxid(1), zxid(2)]);
  broadcast.onAck(toServerId(2), zxid(2));
  assert.deepEqual(committed, [zxid(1), zxid(2)]);
});

test('two acknowledgements of the same server are counted once', () => {
  const { broadcast, committed } = broadcastAmong(3);
  broadcast.propose({ zxid: zxid(1) });
  broadcast.onAck(toServerId(2), zxid(1));
  broadcast.onAck(toServerId(2), zxid(1));
  assert.deepEqual(committed, []);
});

test('an acknowledgement of a server that does not vote has no effect', () => {
  const { broadcast, committed } = broadcastAmong(3);
  broadcast.propose({ zxid: zxid(1) });
  broadcast.onAck(toServerId(1), zxid(1));
  broadcast.onAck(toServerId(9), zxid(1));
  assert.deepEqual(committed, []);
});

test('an acknowledgement of an earlier zxid does not replace a later one', () => {
  const { broadcast, committed } = broadcastAmong(3);
  broadcast.propose({ zxid: zxid(1) });
  broadcast.propose({ zxid: zxid(2) });
  broadcast.onAck(toServerId(1), zxid(2));
  broadcast.onAck(toServerId(1), zxid(1));
  broadcast.onAck(toServerId(2), zxid(2));
  assert.deepEqual(committed, [zxid(1), zxid(2)]);
});

test('zxids are compared as unsigned counters within their epoch', () => {
  const { broadcast, committed } = broadcastAmong(1);
  const proposals = [zxid(0x7fff_ffff, 1), zxid(-0x8000_0000, 1), zxid(-1, 1), zxid(1, 2)];
  for (const id of proposals) broadcast.propose({ zxid: id });
  broadcast.onAck(toServerId(1), zxid(-0x8000_0000, 1));
  assert.deepEqual(committed, proposals.slice(0, 2));
  broadcast.onAck(toServerId(1), zxid(1, 2));
  assert.deepEqual(committed, proposals);
});

test('propose throws when the zxid is out of order', () => {
  for (const next of [zxid(5), zxid(4), zxid(0)]) {
    const { broadcast } = broadcastAmong(1);
    broadcast.propose({ zxid: zxid(5) });
    assert.throws(() => broadcast.propose({ zxid: next }), /zxid order/);
  }
});

test('a proposal that is made during a commit is committed in order', () => {
  const committed: number[] = [];
  const broadcast: Broadcast<Proposal> = new Broadcast(new MajorityVerifier([toServerId(1)]), {
    isReady: () => true,
    commit: ({ zxid: { lo } }) => {
      committed.push(lo);
      if (lo < 3) broadcast.propose({ zxid: zxid(lo + 2) });
    },
  });
  broadcast.propose({ zxid: zxid(1) });
  broadcast.propose({ zxid: zxid(2) });
  broadcast.onAck(toServerId(1), zxid(2));
  assert.deepEqual(committed, [1, 2]);
  broadcast.onAck(toServerId(1), zxid(4));
  assert.deepEqual(committed, [1, 2, 3, 4]);
});

test('acknowledgements in random order result in the same commits as a simple model', () => {
  const SERVERS = 5;
  const PROPOSALS = 4000;
  const random = new Random(7);
  const { broadcast, committed } = broadcastAmong(SERVERS);
  const acknowledged = new Array<number>(SERVERS).fill(0);
  let proposed = 0;
  while (committed.length < PROPOSALS) {
    if (proposed < PROPOSALS && random.chance(60)) {
      proposed += 1;
      broadcast.propose({ zxid: int64FromNumber(proposed) });
    } else {
      const server = random.below(SERVERS);
      const upTo = random.between(0, proposed);
      acknowledged[server] = Math.max(acknowledged[server]!, upTo);
      broadcast.onAck(toServerId(server + 1), int64FromNumber(upTo));
    }
    // A majority of five has the third highest zxid.
    const expected = [...acknowledged].sort((a, b) => b - a)[2]!;
    assert.equal(committed.length, expected);
    assert.equal(broadcast.outstandingCount, proposed - expected);
    if (proposed === PROPOSALS && random.chance(5)) acknowledged.fill(PROPOSALS);
    if (acknowledged.every((upTo) => upTo === PROPOSALS)) {
      for (let id = 1; id <= SERVERS; id += 1) {
        broadcast.onAck(toServerId(id), int64FromNumber(PROPOSALS));
      }
    }
  }
  assert.deepEqual(
    committed.map(({ lo }) => lo),
    Array.from({ length: PROPOSALS }, (_, i) => i + 1),
  );
});

test('acknowledgements of a server do not count when its history was replaced', () => {
  const { broadcast, committed } = broadcastAmong(5);
  broadcast.propose({ zxid: zxid(1) });
  broadcast.propose({ zxid: zxid(2) });
  broadcast.onAck(toServerId(1), zxid(2));
  broadcast.onAck(toServerId(2), zxid(2));
  broadcast.forgetAcks(toServerId(2));
  broadcast.onAck(toServerId(3), zxid(2));
  assert.deepEqual(committed, []);
  assert.deepEqual([...broadcast.outstanding()], [{ zxid: zxid(1) }, { zxid: zxid(2) }]);
  broadcast.onAck(toServerId(2), zxid(1));
  assert.deepEqual(committed, [zxid(1)]);
  assert.deepEqual([...broadcast.outstanding()], [{ zxid: zxid(2) }]);
});

test('Broadcast commits nothing more when a commit has ended it', () => {
  const committed: Zxid[] = [];
  const broadcast: Broadcast<Proposal> = new Broadcast(new MajorityVerifier([toServerId(1)]), {
    isReady: () => true,
    commit: ({ zxid: id }) => {
      committed.push(id);
      broadcast.stop();
    },
  });
  for (const counter of [1, 2, 3]) broadcast.propose({ zxid: zxid(counter) });
  broadcast.onAck(toServerId(1), zxid(3));
  assert.deepEqual(committed, [zxid(1)]);
  assert.deepEqual(
    [...broadcast.outstanding()].map(({ zxid: id }) => id),
    [zxid(2), zxid(3)],
  );
});

test('Broadcast commits in order when the driver needs time for a proposal', () => {
  const self = toServerId(1);
  const committed: number[] = [];
  const slow = new Set([2]);
  const broadcast: Broadcast<Proposal> = new Broadcast(new MajorityVerifier([self]), {
    isReady: ({ zxid: { lo } }) => !slow.has(lo),
    commit: ({ zxid: { lo } }) => committed.push(lo),
  });
  for (const lo of [1, 2, 3]) broadcast.propose({ zxid: { hi: 1, lo } });
  broadcast.onAck(self, { hi: 1, lo: 3 });
  assert.deepEqual(committed, [1]);
  assert.equal(broadcast.outstandingCount, 2);
  broadcast.recount();
  assert.deepEqual(committed, [1]);
  slow.clear();
  broadcast.recount();
  assert.deepEqual(committed, [1, 2, 3]);
});
