import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import {
  decodeNotification,
  encodeNotification,
  NO_PROPOSAL,
  type Notification,
  type OutgoingNotification,
} from '../../../protocol/notification.ts';
import { Random } from '../../support/random.ts';
import { readElectionRecording } from '../../support/vectors/election-vectors.ts';

const RECORDED = readElectionRecording().filter(({ kind }) => kind === 'notification');

/** State, leader 2, zxid 0x100000007, round 3. The forms add further fields. */
const START = `00000000${long(0, 2)}${long(1, 7)}${long(0, 3)}`;

function long(hi: number, lo: number): string {
  return [hi, lo].map((half) => (half >>> 0).toString(16).padStart(8, '0')).join('');
}

function decode(hex: string): Notification | undefined {
  return decodeNotification(Buffer.from(hex, 'hex'));
}

const VOTE = {
  state: 'LOOKING',
  leader: { hi: 0, lo: 2 },
  zxid: { hi: 1, lo: 7 },
  electionEpoch: { hi: 0, lo: 3 },
} as const;

test('a notification of Apache ZooKeeper is decoded, and encoded as the same bytes', () => {
  const states = new Set<string>();
  for (const { from, bytes } of RECORDED) {
    const notification = decode(bytes);
    if (notification?.config == null) throw new Error(`${bytes} has a configuration`);
    equal(notification.version, 2);
    equal(encodeNotification(notification as OutgoingNotification).toString('hex'), bytes);
    states.add(`${from} ${notification.state}`);
  }
  const kinds = ['1 LOOKING', '1 FOLLOWING', '2 LEADING', '4 LOOKING', '4 OBSERVING'];
  deepEqual(
    kinds.filter((kind) => !states.has(kind)),
    [],
  );
});

test('a notification of an Apache observer proposes no leader', () => {
  const observer = RECORDED.filter(({ from }) => from === 4).map(({ bytes }) => decode(bytes));
  const looking = observer.find((notification) => notification?.state === 'LOOKING');
  deepEqual(looking?.leader, NO_PROPOSAL);
  deepEqual(looking?.zxid, NO_PROPOSAL);
  deepEqual(looking?.peerEpoch, NO_PROPOSAL);
});

const OLDER: readonly { readonly name: string; readonly hex: string; readonly is: object }[] = [
  {
    name: '28 bytes: the epoch is that of the zxid',
    hex: START,
    is: { peerEpoch: { hi: 0, lo: 1 }, version: 0, config: null, lineage: null },
  },
  {
    name: '40 bytes: version 0, whatever stands in its place',
    hex: `${START}${long(0, 9)}deadbeef`,
    is: { peerEpoch: { hi: 0, lo: 9 }, version: 0, config: null, lineage: null },
  },
  {
    name: 'version 1 with something behind it: no configuration',
    hex: `${START}${long(0, 9)}00000001ffffffff`,
    is: { peerEpoch: { hi: 0, lo: 9 }, version: 1, config: null, lineage: null },
  },
  {
    name: 'a later version, with more behind the configuration',
    hex: `${START}${long(0, 9)}000000030000000161ffff`,
    is: { peerEpoch: { hi: 0, lo: 9 }, version: 3, config: 'a', lineage: null },
  },
];

for (const { name, hex, is } of OLDER) {
  test(name, () => deepEqual(decode(hex), { ...VOTE, ...is }));
}

test('the epoch of the oldest form is negative where the zxid is', () => {
  const notification = decode(`00000000${long(0, 2)}${long(-1, -1)}${long(0, 3)}`);
  deepEqual(notification?.peerEpoch, { hi: -1, lo: -1 });
});

test('the origin of the history is a comment after the configuration', () => {
  const said = { ...VOTE, peerEpoch: { hi: 0, lo: 1 }, config: 'version=0', lineage: 'data 1:0' };
  const body = encodeNotification(said);
  equal(body.toString('utf8', 44), 'version=0\n# okapi data 1:0');
  deepEqual(decodeNotification(body), { ...said, version: 2 });
});

const IGNORED: readonly (readonly [what: string, hex: string])[] = [
  ['nothing', ''],
  ['27 bytes', START.slice(2)],
  ['a form that ends in the epoch', `${START}00000000000000`],
  ['a form that ends in the version', `${START}${long(0, 9)}000000`],
  ['a form that ends in the length', `${START}${long(0, 9)}00000002000000`],
  ['a configuration of a negative length', `${START}${long(0, 9)}00000002ffffffff61`],
  ['a configuration that ends early', `${START}${long(0, 9)}000000020000000261`],
  ['a state that does not exist', `00000004${START.slice(8)}`],
  ['a negative state', `ffffffff${START.slice(8)}`],
];

for (const [what, hex] of IGNORED) {
  test(`${what} is not a valid notification`, () => equal(decode(hex), undefined));
}

test('decoding never throws when a notification is random or truncated', () => {
  const random = new Random(4);
  const whole = Buffer.from(RECORDED[0]!.bytes, 'hex');
  for (let round = 0; round < 2000; round++) {
    const bytes = random.chance(50)
      ? random.bytes(random.below(120))
      : Buffer.from(whole.subarray(0, random.below(whole.length)));
    if (bytes.length > 0) bytes[random.below(bytes.length)] = random.below(256);
    decodeNotification(bytes);
  }
});
