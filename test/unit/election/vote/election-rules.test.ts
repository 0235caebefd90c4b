/** The rules of FastLeaderElection one by one, with one server and notifications from the test. */
import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import type { QuorumConfig } from '../../../../election/membership/quorum-config.ts';
import { toServerId } from '../../../../election/membership/server-id.ts';
import type { ElectionInput, ElectionOptions } from '../../../../election/vote/election-events.ts';
import { FastLeaderElection } from '../../../../election/vote/fast-leader-election.ts';
import { INT64_ZERO, int64FromNumber, int64ToHex } from '../../../../protocol/int64.ts';
import {
  NO_PROPOSAL,
  type Notification,
  type PeerState,
} from '../../../../protocol/notification.ts';
import { ensemble, toZxid } from './election-scenario.ts';

type Said = {
  readonly state?: PeerState;
  readonly leader?: number;
  readonly zxid?: string;
  readonly round?: number;
  readonly epoch?: number;
  readonly version?: number;
  readonly config?: string | null;
  readonly lineage?: string;
};

/** Server 2 of an ensemble, with the history 1.5. Records its actions as text. */
class Server {
  readonly machine: FastLeaderElection;
  now = 1000;

  constructor(config: QuorumConfig, options: Partial<ElectionOptions> = {}) {
    const settings = {
      myId: toServerId(2),
      learnerType: 'participant' as const,
      committed: config,
      lastSeen: null,
      reconfigEnabled: false,
      lineage: null,
      minNotificationIntervalMs: 200,
      maxNotificationIntervalMs: 60_000,
      finalizeWaitMs: 200,
      ...options,
    };
    const silent = { debug: () => {}, info: () => {}, warn: () => {} };
    this.machine = new FastLeaderElection(settings, silent);
  }

  /** Returns the actions as text. Messages of the server to itself are passed back as input. */
  step(input: ElectionInput): string[] {
    const done: string[] = [];
    for (const output of this.machine.step(this.now, input)) {
      if (output.kind === 'send' && output.to === 2) {
        const notification = { ...output.notification, version: 2 };
        done.push(...this.step({ kind: 'notification', from: output.to, notification }));
      } else if (output.kind === 'send') {
        const { state, leader, electionEpoch, peerEpoch } = output.notification;
        const facts = [leader, electionEpoch, peerEpoch].map(int64ToHex);
        done.push(`to ${output.to}: ${state} ${facts[0]} round ${facts[1]} epoch ${facts[2]}`);
      } else if (output.kind === 'elected') {
        done.push(`${output.role} ${output.vote.leader}`);
      } else if (output.kind === 'newerConfig') {
        done.push(`configuration ${int64ToHex(output.config.version)} from ${output.from}`);
      } else {
        done.push(output.kind);
      }
    }
    return done;
  }

  look(): string[] {
    const currentEpoch = int64FromNumber(1);
    return this.step({ kind: 'look', zxid: toZxid('1.5'), currentEpoch });
  }

  hear(from: number, said: Said): string[] {
    const { state = 'LOOKING', leader = from, zxid = '1.5', round = 1, epoch = 1 } = said;
    const notification = {
      state,
      leader: int64FromNumber(leader),
      zxid: toZxid(zxid),
      electionEpoch: int64FromNumber(round),
      peerEpoch: int64FromNumber(epoch),
      version: said.version ?? 2,
      config: said.config ?? null,
      lineage: said.lineage ?? null,
    };
    return this.step({ kind: 'notification', from: toServerId(from), notification });
  }

  timeout(delivered = true): string[] {
    this.now = this.machine.deadline ?? this.now;
    return this.step({ kind: 'timeout', delivered });
  }
}

const THREE = ensemble([1, 2, 3]);
const FIVE = ensemble([1, 2, 3, 4, 5]);

function looking(config: QuorumConfig = THREE, options: Partial<ElectionOptions> = {}): Server {
  const server = new Server(config, options);
  server.look();
  return server;
}

/** Notification of a server that looks for a leader and cannot lead. */
const NOBODY: Notification = {
  state: 'LOOKING',
  leader: NO_PROPOSAL,
  zxid: NO_PROPOSAL,
  electionEpoch: INT64_ZERO,
  peerEpoch: NO_PROPOSAL,
  version: 2,
  config: null,
  lineage: null,
};

/** Actions of server 2 of five in its first round when it receives one vote. */
const FIRST_VOTES: readonly (readonly [what: string, from: number, said: Said, does: string[]])[] =
  [
    ['a worse vote is only counted', 1, {}, []],
    ['its own vote is only counted', 1, { leader: 2 }, []],
    ['a better vote is taken over and told', 3, {}, toAll('LOOKING 3 round 1 epoch 1')],
    ['the better of a worse server, too', 1, { leader: 4 }, toAll('LOOKING 4 round 1 epoch 1')],
    [
      'a later epoch beats a longer log',
      1,
      { zxid: '1.1', epoch: 2 },
      toAll('LOOKING 1 round 1 epoch 2'),
    ],
    ['an old round is answered', 3, { round: 0, zxid: '1.9' }, ['to 3: LOOKING 2 round 1 epoch 1']],
    [
      'a new round is adopted, with its better vote',
      3,
      { round: 9 },
      toAll('LOOKING 3 round 9 epoch 1'),
    ],
    [
      'a new round is adopted, with our better vote',
      1,
      { round: 9 },
      toAll('LOOKING 2 round 9 epoch 1'),
    ],
    ['a log of -1 is passed over', 3, { zxid: '-1', epoch: 5 }, []],
    ['a log of -1 in a new round, too', 3, { zxid: '-1', round: 9 }, []],
    ['a vote for a server that is none is passed over', 3, { leader: 8, round: 9 }, []],
    ['an answer to a stranger', 8, {}, ['to 8: LOOKING 2 round 1 epoch 1']],
    ['nothing to a stranger that has a leader', 8, { state: 'LEADING' }, []],
    ['an answer to an observer without an id', -3, {}, ['to -3: LOOKING 2 round 1 epoch 1']],
    ['what an observer says is passed over', 3, { state: 'OBSERVING', leader: 4 }, []],
    ['one leader alone is not believed', 3, { state: 'LEADING' }, []],
  ];

function toAll(what: string): string[] {
  return [1, 3, 4, 5].map((to) => `to ${to}: ${what}`);
}

for (const [what, from, said, does] of FIRST_VOTES) {
  test(`LOOKING: ${what}`, () => deepEqual(looking(FIVE).hear(from, said), does));
}

test('LOOKING: a new round starts with only the vote that caused it', () => {
  const server = looking(FIVE);
  server.hear(1, { leader: 2 });
  server.hear(3, { leader: 2 });
  equal(server.machine.deadline, 1200, 'a quorum: it waits for somebody better');
  server.hear(4, { leader: 2, round: 2 });
  deepEqual(
    server.timeout().slice(0, 1),
    ['to 1: LOOKING 2 round 2 epoch 1'],
    'no quorum any more',
  );
  server.hear(1, { leader: 2, round: 2 });
  deepEqual(server.timeout(), ['LEADING 2']);
});

test('LOOKING: the new vote of a voter replaces its old one', () => {
  const server = looking(FIVE);
  server.hear(1, { leader: 2 });
  server.hear(3, { leader: 2 });
  server.hear(3, { leader: 1, zxid: '1.4' });
  deepEqual(server.timeout().slice(0, 1), ['to 1: LOOKING 2 round 1 epoch 1']);
});

test('LOOKING: votes during the final wait are counted and do not extend it', () => {
  const server = looking(FIVE);
  server.hear(1, { leader: 2 });
  server.hear(3, { leader: 2 });
  server.now = 1150;
  server.hear(4, { leader: 1, zxid: '1.1' });
  server.hear(1, { leader: 2 });
  equal(server.machine.deadline, 1200);
  deepEqual(server.timeout(), ['LEADING 2']);
});

test('LOOKING: a leader of the same round is accepted immediately when a quorum with it names it', () => {
  const server = looking(FIVE);
  deepEqual(server.hear(4, { state: 'LEADING' }), []);
  deepEqual(server.hear(1, { state: 'FOLLOWING', leader: 4 }), ['FOLLOWING 4']);
});

test('LOOKING: a leader is accepted when it lacks only this server for a quorum', () => {
  deepEqual(looking(THREE).hear(1, { state: 'LEADING', round: 7 }), ['FOLLOWING 1']);
});

test('LOOKING: a leader with an earlier history is not accepted without a quorum of others', () => {
  deepEqual(looking(THREE).hear(1, { state: 'LEADING', round: 7, zxid: '1.4' }), []);
});

test('LOOKING: in a stalled election, only the epoch of a leader that lacks this server counts', () => {
  const server = looking(THREE);
  server.timeout();
  deepEqual(server.hear(1, { state: 'LEADING', round: 7, zxid: '0.4', epoch: 0 }), []);
  deepEqual(server.hear(1, { state: 'LEADING', round: 7, zxid: '0.4' }), ['FOLLOWING 1']);
});

test('LOOKING: a follower that looks again does not count for its leader', () => {
  const server = looking(FIVE);
  server.hear(1, { state: 'FOLLOWING', leader: 4 });
  server.hear(1, { leader: 2 });
  deepEqual(server.hear(4, { state: 'LEADING' }), []);
});

test('LOOKING: votes of the same round count for a leader of that round', () => {
  const server = looking(FIVE);
  server.hear(4, {});
  server.hear(1, { leader: 4 });
  deepEqual(server.hear(4, { state: 'LEADING' }), ['FOLLOWING 4']);
});

test('LOOKING: a leader of another round is accepted from a quorum, together with its round', () => {
  const server = looking(FIVE);
  server.hear(1, { state: 'FOLLOWING', leader: 4, round: 7 });
  server.hear(3, { state: 'FOLLOWING', leader: 4, round: 6 });
  deepEqual(server.hear(4, { state: 'LEADING', round: 8 }), ['FOLLOWING 4']);
  deepEqual(server.hear(1, { round: 1 }), ['to 1: FOLLOWING 4 round 8 epoch 1', 'voterLooks']);
});

test('LOOKING: followers of different epochs do not form a quorum for a leader', () => {
  const server = looking(FIVE);
  server.hear(1, { state: 'FOLLOWING', leader: 4, epoch: 2 });
  deepEqual(server.hear(4, { state: 'LEADING', epoch: 3 }), []);
  deepEqual(server.hear(1, { state: 'FOLLOWING', leader: 4, epoch: 3 }), ['FOLLOWING 4']);
});

test('LOOKING: the epoch is ignored in votes of servers before 3.4.6', () => {
  const server = looking(FIVE);
  server.hear(1, { state: 'FOLLOWING', leader: 4, round: 9, epoch: 0, version: 0 });
  server.hear(3, { state: 'FOLLOWING', leader: 4, round: 9, epoch: 0, version: 0 });
  deepEqual(server.hear(4, { state: 'LEADING', round: 9, epoch: 3 }), ['FOLLOWING 4']);
});

test('LOOKING: notifications of former followers count as votes only for the current history', () => {
  const own = [
    [{}, 'LEADING 2'],
    // They followed an earlier process of this server, whatever the round was.
    [{ round: 7 }, undefined],
    [{ zxid: '1.9' }, undefined],
    [{ epoch: 2 }, undefined],
  ] as const;
  for (const [said, does] of own) {
    const server = looking(FIVE);
    const follower = { state: 'FOLLOWING', leader: 2, ...said } as const;
    deepEqual(
      [1, 3, 4].flatMap((from) => server.hear(from, follower)),
      [],
    );
    equal(
      server.timeout().find((what) => what.startsWith('LEADING')),
      does,
      JSON.stringify(said),
    );
  }
});

test('LOOKING: a server repeats its vote, or reconnects, at growing intervals when it receives nothing', () => {
  const server = new Server(THREE, { maxNotificationIntervalMs: 1000 });
  server.look();
  const waits: number[] = [];
  for (const delivered of [true, false, true, false, true]) {
    const before = server.now;
    const does = server.timeout(delivered);
    waits.push(server.now - before);
    deepEqual(
      does,
      delivered ? [1, 3].map((to) => `to ${to}: LOOKING 2 round 1 epoch 1`) : ['connectAll'],
    );
  }
  deepEqual(waits, [200, 400, 800, 1000, 1000]);
});

test('LOOKING: a timeout before the deadline has no effect', () => {
  const server = looking();
  equal(server.machine.deadline, 1200);
  server.now = 1199;
  deepEqual(server.step({ kind: 'timeout', delivered: true }), []);
});

test('LOOKING: a notification postpones the next repetition', () => {
  const server = looking(FIVE);
  server.now = 1150;
  server.hear(1, { leader: 2 });
  equal(server.machine.deadline, 1350);
});

const SETTLED: readonly (readonly [what: string, from: number, said: Said, does: string[]])[] = [
  [
    'who looks is told, with the round of the vote',
    1,
    { round: 9 },
    ['to 1: FOLLOWING 3 round 1 epoch 4', 'voterLooks'],
  ],
  ['who does not look is not answered', 1, { state: 'FOLLOWING', leader: 1, round: 9 }, []],
  ['a stranger that looks is told', 8, {}, ['to 8: FOLLOWING 3 round 1 epoch 4']],
  ['a stranger that has a leader is not', 8, { state: 'OBSERVING' }, []],
];

for (const [what, from, said, does] of SETTLED) {
  test(`FOLLOWING: ${what}`, () => {
    const server = looking();
    server.hear(3, {});
    deepEqual(server.timeout(), ['FOLLOWING 3']);
    server.step({ kind: 'epochEstablished', epoch: int64FromNumber(4) });
    deepEqual(server.hear(from, said), does);
    equal(server.machine.deadline, undefined);
  });
}

test('LEADING: a looking voter receives a reply and is reported', () => {
  const server = looking();
  server.hear(1, { leader: 2 });
  deepEqual(server.timeout(), ['LEADING 2']);
  deepEqual(server.hear(1, { round: 2 }), ['to 1: LEADING 2 round 1 epoch 1', 'voterLooks']);
  deepEqual(server.hear(8, { round: 2 }), ['to 8: LEADING 2 round 1 epoch 1']);
});

test('LOOKING: replies to a non-member are limited to the rate at which a server sends votes', () => {
  const server = looking(FIVE);
  const told = ['to 8: LOOKING 2 round 1 epoch 1'];
  deepEqual(server.hear(8, { round: 9 }), told);
  deepEqual(server.hear(8, { round: 9 }), []);
  server.now += 199;
  deepEqual(server.hear(8, { round: 9 }), []);
  deepEqual(server.hear(-1, { round: 9 }), ['to -1: LOOKING 2 round 1 epoch 1'], 'another is told');
  server.now += 1;
  deepEqual(server.hear(8, { round: 9 }), told);
});

test('a server that does not vote does not reply to voters, which would reply again', () => {
  const server = new Server(ensemble([1, 3, 4], { observers: [2] }), { learnerType: 'observer' });
  server.look();
  server.hear(1, { round: 5 });
  deepEqual(server.hear(3, { round: 1 }), []);
  server.hear(3, { state: 'FOLLOWING', leader: 4 });
  deepEqual(server.hear(4, { state: 'LEADING' }), ['OBSERVING 4']);
  deepEqual(server.hear(1, { round: 9 }), ['voterLooks']);
});

test('a server sends nothing before its election starts', () => {
  const server = new Server(THREE);
  deepEqual(server.hear(1, {}), ['voteNeeded']);
  deepEqual(server.hear(8, {}), []);
  deepEqual(server.timeout(), []);
  equal(server.machine.peerState, 'LOOKING');
  equal(server.machine.vote, null);
});

test('a server outside the ensemble follows a leader and proposes none', () => {
  const server = new Server(ensemble([1, 3, 4]));
  deepEqual(server.look().slice(0, 1), [
    'to 1: LOOKING 8000000000000000 round 0 epoch 8000000000000000',
  ]);
  server.hear(3, { state: 'FOLLOWING', leader: 4 });
  deepEqual(server.hear(4, { state: 'LEADING' }), ['FOLLOWING 4']);
});

// -- reconfiguration

const WITH_DATA: Partial<ElectionOptions> = {
  lineage: () => ({ hasZnodes: true, epochIds: new Map([[1, 'aaaaaaaa']]) }),
};
const NEW_CONFIG = ensemble([2, 3, 4], { version: '100000005' });

test('an election needs quorums of both configurations during a reconfiguration', () => {
  const server = looking(THREE, { lastSeen: NEW_CONFIG });
  server.hear(1, { leader: 2 });
  equal(server.machine.deadline, 1200, 'a quorum of the old');
  deepEqual(server.timeout().length, 3, 'and no more: it says its vote again, to the new one too');
  server.hear(4, { leader: 2 });
  deepEqual(server.timeout(), ['LEADING 2']);
});

test('a server to which only a pending change gives a vote stands for election when it has to', () => {
  const options = { lastSeen: ensemble([1, 2], { version: '100000005' }) };
  const own = { zxid: toZxid('1.5'), currentEpoch: int64FromNumber(1) };
  const none = 'to 1: LOOKING 8000000000000000 round 0 epoch 8000000000000000';
  const look = { kind: 'look', ...own } as const;
  deepEqual(new Server(ensemble([1]), options).step(look), [none]);
  const isCandidate = { ...look, isCandidateByChange: true };
  deepEqual(new Server(ensemble([1]), options).step(isCandidate), [
    'to 1: LOOKING 2 round 1 epoch 1',
  ]);
});

test('a new round starts when the best candidate proposes nobody any more', () => {
  const server = looking();
  deepEqual(server.hear(3, {}), toAllOfThree('LOOKING 3 round 1 epoch 1'));
  const nobody = { kind: 'notification', from: toServerId(3), notification: NOBODY } as const;
  deepEqual(server.step(nobody), toAllOfThree('LOOKING 2 round 2 epoch 1'));
  deepEqual(server.step(nobody), ['to 3: LOOKING 2 round 2 epoch 1']);
});

test('a server without a vote tells its newer configuration to a voter, but not at once again', () => {
  const server = looking(ensemble([1, 3], { version: '100000005' }), { reconfigEnabled: true });
  server.hear(1, { state: 'FOLLOWING', leader: 3 });
  deepEqual(server.hear(3, { state: 'LEADING' }), ['FOLLOWING 3']);
  const older = { config: THREE.text };
  deepEqual(server.hear(1, older), ['to 1: FOLLOWING 3 round 1 epoch 1', 'voterLooks']);
  deepEqual(server.hear(1, older), ['voterLooks']);
});

test('a witness supports only servers of Okapi that have what it has acknowledged', () => {
  const server = new Server(THREE, { ...WITH_DATA, isWitness: true });
  const own = { zxid: toZxid('1.5'), currentEpoch: int64FromNumber(1), isCandidate: false };
  server.step({ kind: 'look', ...own });
  const none = toAllOfThree('LOOKING 8000000000000000 round 1 epoch 8000000000000000');
  deepEqual(server.hear(1, { zxid: '1.4', lineage: 'data 1:aaaaaaaa' }), none, 'an older history');
  deepEqual(server.hear(3, { zxid: '1.6' }), [], 'a server of Apache ZooKeeper');
  const vote = { zxid: '1.5', lineage: 'data 1:aaaaaaaa' };
  deepEqual(server.hear(3, vote), toAllOfThree('LOOKING 3 round 1 epoch 1'));
  deepEqual(server.timeout(), ['FOLLOWING 3']);
});

function toAllOfThree(text: string): string[] {
  return [1, 3].map((to) => `to ${to}: ${text}`);
}

test('a newer configuration in a notification is requested, and the vote is ignored', () => {
  const server = looking(THREE, { reconfigEnabled: true });
  deepEqual(server.hear(3, { zxid: '1.9', config: NEW_CONFIG.text }), [
    'configuration 100000005 from 3',
  ]);
  const reconfigured = { kind: 'reconfigured', committed: NEW_CONFIG, lastSeen: null } as const;
  deepEqual(
    server.step(reconfigured),
    [3, 4].map((to) => `to ${to}: LOOKING 2 round 2 epoch 1`),
  );
  deepEqual(server.hear(3, { round: 2, leader: 2, config: NEW_CONFIG.text }), []);
  deepEqual(server.timeout(), ['LEADING 2']);
});

const NOT_NEWER: readonly (readonly [
  what: string,
  options: Partial<ElectionOptions>,
  config: string,
])[] = [
  ['the same', { reconfigEnabled: true }, THREE.text],
  ['an older one', { reconfigEnabled: true, committed: NEW_CONFIG }, THREE.text],
  [
    'a newer one, if changes are switched off',
    {},
    ensemble([1, 2, 3], { version: '100000005' }).text,
  ],
  ['one that cannot be read', { reconfigEnabled: true }, 'server.1=nonsense'],
];

for (const [what, options, config] of NOT_NEWER) {
  test(`the vote counts when the notification has ${what} instead of a newer configuration`, () => {
    const server = looking(THREE, options);
    const does = server.hear(3, { config });
    equal(does.includes('to 3: LOOKING 3 round 1 epoch 1'), true);
  });
}

test('a server with a leader ignores newer configurations in notifications', () => {
  const server = looking(THREE, { reconfigEnabled: true });
  server.hear(3, {});
  server.timeout();
  deepEqual(server.hear(1, { config: NEW_CONFIG.text }), [
    'to 1: FOLLOWING 3 round 1 epoch 1',
    'voterLooks',
  ]);
});

test('a server without a vote supports the leader of others, who may know that it has one', () => {
  const server = looking(ensemble([1, 3]));
  const told = [1, 3].map((to) => `to ${to}: LOOKING 1 round 7 epoch 1`);
  deepEqual(server.hear(1, { round: 7 }), told);
});

test('a server accepts the leader that the previous one has designated', () => {
  const server = new Server(THREE);
  const own = { zxid: toZxid('1.5'), currentEpoch: int64FromNumber(1) };
  const leader = toServerId(3);
  deepEqual(server.step({ kind: 'designated', leader, ...own }), ['FOLLOWING 3']);
  deepEqual(server.hear(1, {}), ['to 1: FOLLOWING 3 round 0 epoch 1', 'voterLooks']);
});

test('a quorum of the committed configuration shows an established leader during a change', () => {
  const server = looking(THREE, { lastSeen: ensemble([2, 4, 5], { version: '100000005' }) });
  server.hear(1, { state: 'FOLLOWING', leader: 3 });
  deepEqual(server.hear(3, { state: 'LEADING' }), ['FOLLOWING 3']);
});

test('the configuration of a foreign ensemble is not taken over', () => {
  const server = looking(THREE, { ...WITH_DATA, reconfigEnabled: true });
  const said = { config: NEW_CONFIG.text, epoch: 9, lineage: 'data 1:bbbbbbbb' };
  deepEqual(server.hear(3, said), ['conflict']);
});

test('an equal configuration does not restart the election', () => {
  const server = looking(THREE);
  deepEqual(server.step({ kind: 'reconfigured', committed: THREE, lastSeen: null }), []);
});

test('a server does not vote for a server of another ensemble', () => {
  const server = looking(THREE, WITH_DATA);
  deepEqual(server.hear(3, { zxid: '9.1', epoch: 9, lineage: 'data 1:bbbbbbbb' }), ['conflict']);
  deepEqual(server.hear(3, { zxid: '9.1', epoch: 9, lineage: 'data 1:bbbbbbbb' }), []);
  deepEqual(server.hear(1, { leader: 3, zxid: '9.1', epoch: 9 }), [], 'nor when others propose it');
  deepEqual(server.hear(1, { leader: 2, lineage: 'data 1:aaaaaaaa' }), []);
  deepEqual(server.timeout(), ['LEADING 2']);
});

test('a proposal is withdrawn when its server turns out to be of another ensemble', () => {
  const server = looking(THREE, WITH_DATA);
  deepEqual(
    server.hear(1, { leader: 3, zxid: '9.1', epoch: 9 }),
    toThree('LOOKING 3 round 1 epoch 9'),
  );
  deepEqual(server.hear(3, { zxid: '9.1', epoch: 9, lineage: 'data 1:bbbbbbbb' }), [
    'conflict',
    ...toThree('LOOKING 2 round 2 epoch 1'),
    'to 3: LOOKING 2 round 2 epoch 1',
  ]);
});

test('a server with data does not follow a leader that never had data', () => {
  const server = looking(THREE, WITH_DATA);
  const settled = { leader: 3, zxid: '2.1', epoch: 2, round: 5, lineage: 'empty 2:bbbbbbbb' };
  deepEqual(server.hear(1, { ...settled, state: 'FOLLOWING' }), ['conflict']);
  deepEqual(server.hear(3, { ...settled, state: 'LEADING' }), ['emptyLeader', 'conflict']);
  equal(server.machine.peerState, 'LOOKING');
});

test('a server without data follows any leader', () => {
  const lineage = { hasZnodes: false, epochIds: new Map([[1, 'aaaaaaaa']]) };
  const server = looking(THREE, { lineage: () => lineage });
  const settled = { leader: 3, zxid: '2.1', epoch: 2, round: 5, lineage: 'data 1:bbbbbbbb' };
  server.hear(1, { ...settled, state: 'FOLLOWING' });
  deepEqual(server.hear(3, { ...settled, state: 'LEADING' }), ['FOLLOWING 3']);
});

test('a resting server sends no votes, and continues with the next round', () => {
  const server = looking(THREE);
  deepEqual(server.step({ kind: 'pause' }), []);
  deepEqual(server.hear(1, {}), ['voteNeeded']);
  equal(server.machine.deadline, undefined);
  deepEqual(server.look().slice(0, 2), toThree('LOOKING 2 round 2 epoch 1'));
});

function toThree(what: string): string[] {
  return [1, 3].map((id) => `to ${id}: ${what}`);
}

function suspecting(suspect: number): Server {
  const server = new Server(THREE, WITH_DATA);
  const own = { zxid: toZxid('1.5'), currentEpoch: int64FromNumber(1) };
  server.step({ kind: 'look', ...own, suspect: toServerId(suspect) });
  return server;
}

test('a server neither votes for a suspect nor follows it, and does not wait for its vote', () => {
  deepEqual(suspecting(3).hear(3, { zxid: '1.9' }), []);
  deepEqual(suspecting(3).hear(3, { state: 'LEADING', zxid: '1.9' }), []);
  deepEqual(suspecting(3).hear(1, { leader: 2 }), ['LEADING 2']);
});

test('a server that is the suspect is no candidate, and supports no shorter history', () => {
  const server = suspecting(2);
  const vote = (leader: string, epoch: string): string[] =>
    toAllOfThree(`LOOKING ${leader} round 1 epoch ${epoch}`);
  deepEqual(server.hear(3, { zxid: '1.4' }), vote('8000000000000000', '8000000000000000'));
  deepEqual(server.hear(3, { state: 'LEADING', zxid: '1.4' }), []);
  deepEqual(server.hear(1, { zxid: '1.5' }), vote('1', '1'));
});
