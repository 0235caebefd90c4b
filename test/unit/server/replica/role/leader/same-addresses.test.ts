import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  parseServerLine,
  type ServerLine,
} from '../../../../../../election/membership/server-line.ts';
import { haveSameQuorumAddresses } from '../../../../../../server/replica/role/leader/leader-members.ts';
import { reconfig, startWith } from '../reconfig-script.ts';

const ADDRESSES: Readonly<Record<string, readonly string[]>> = {
  a: ['10.0.0.1'],
  alias: ['fd00::1', '10.0.0.1'],
  b: ['10.0.0.2'],
};

const network = {
  addressesOf: (host: string): Promise<readonly string[]> =>
    host === 'slow'
      ? new Promise(() => {})
      : Promise.resolve(ADDRESSES[host] ?? Promise.reject(new Error('unknown'))),
};
const clock = {
  setTimer: (_ms: number, fire: () => void) => {
    const timer = setImmediate(fire);
    return { cancel: () => clearImmediate(timer) };
  },
};

for (const [other, expected] of [
  ['alias:2888:3999', true],
  ['alias:2999:3888', false],
  ['b:2888:3888', false],
  ['a:2888:3888|b:2888:3888', false],
  ['unknown:2888:3888', false],
  ['slow:2888:3888', false],
] as const) {
  test(`a:2888:3888 and ${other} have ${expected ? 'the same' : 'other'} quorum addresses`, async () => {
    const [a, b] = ['a:2888:3888', other].map((it) => parseServerLine(1, it) as ServerLine);
    assert.equal(await haveSameQuorumAddresses(a!, b!, { network, clock }), expected);
  });
}

test('a leader whose host gets another spelling stays, in the same epoch', async () => {
  const script = await startWith([1, 2, 3], 3);
  const client = await script.session(3);
  assert.equal(script.modeOf(3), 'leader');
  assert.match(await reconfig(client, { joining: 'server.3=ZK3:2888:3888;2181' }), /=ZK3:/);
  await script.run(1000);
  assert.equal(client.isClosed, false);
  assert.equal(script.modeOf(3), 'leader');
  assert.equal(script.ensemble.member(3).peer?.member?.position.epoch, 1);
});
