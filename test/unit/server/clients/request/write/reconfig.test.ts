import assert from 'node:assert/strict';
import { test } from 'node:test';
import { QuorumConfig } from '../../../../../../election/membership/quorum-config.ts';
import { errorCodeName } from '../../../../../../protocol/error-code.ts';
import {
  type ReconfigRequest,
  writeReconfigRequest,
} from '../../../../../../protocol/generated/proto.ts';
import { int64FromNumber } from '../../../../../../protocol/int64.ts';
import { OpCode } from '../../../../../../protocol/op-code.ts';
import type { ChangeableEnsemble } from '../../../../../../server/clients/request/write/prepare-context.ts';
import { REJECTED, requestOf } from '../../../../../compat/ensemble/reconfig-cases.ts';
import { CLIENT, CLOSING_CLIENT, PrepareFixture } from './prepare-fixture.ts';

const LINES = new Map([1, 2, 3].map((sid) => [sid, `server.${sid}=127.0.0.1:${sid}:1${sid}`]));
const THREE = QuorumConfig.parse([...LINES.values(), 'version=100'].join('\n'));
const SUPER = { ...CLIENT, ids: [{ scheme: 'super', id: '' }] };

function fixture(ensemble: Partial<ChangeableEnsemble> = {}): PrepareFixture {
  return new PrepareFixture({
    reconfigEnabled: true,
    ensemble: {
      committed: THREE,
      isChanging: false,
      hasQuorumOf: (verifier) => verifier.containsQuorum(THREE.voters),
      options: { standaloneEnabled: true, multiAddressEnabled: false },
      ...ensemble,
    },
  });
}

/** Returns the new members, or the name of the error. */
function prepared(
  f: PrepareFixture,
  request: Partial<ReconfigRequest>,
  asker: typeof CLIENT = SUPER,
): string {
  const write = (w: Parameters<typeof writeReconfigRequest>[0]): void =>
    writeReconfigRequest(w, requestOf(request, LINES));
  const txn = f.prepare({ op: OpCode.reconfig, write }, asker);
  if (txn.type === OpCode.error) return errorCodeName(txn.body.err);
  assert.equal(txn.type, OpCode.reconfig);
  return String(txn.type === OpCode.reconfig ? txn.body.data : '');
}

test('reconfig has the errors of Apache ZooKeeper', () => {
  const f = fixture();
  assert.deepEqual(
    REJECTED.map(([what, , request]) => [what, prepared(f, request, CLIENT)]),
    REJECTED.map(([what, error]) => [what, error]),
  );
});

test('reconfig is rejected while another change is pending, and when the session is closing', () => {
  assert.equal(prepared(fixture({ isChanging: true }), {}), 'RECONFIGINPROGRESS');
  assert.equal(prepared(fixture({ isChanging: true }), {}, CLOSING_CLIENT), 'SESSIONEXPIRED');
});

test('reconfig changes the members, and its zxid is their version', () => {
  const members = (text: string): readonly string[] =>
    text
      .split('\n')
      .map((line) => line.replace(/^server\.(\d)=127.0.0.1:(\d+):\d+:(\w).*/, '$1$3$2'));
  const joiningServers = 'server.3=127.0.0.1:9:19:observer;5,server.4=127.0.0.1:4:14;6';
  const curConfigId = int64FromNumber(0x100);
  for (const [request, expected] of [
    [{ joiningServers, leavingServers: '1', curConfigId }, ['2p2', '3o9', '4p4']],
    [{ newMembers: '%1\n%3' }, ['1p1', '3p3']],
  ] as const) {
    assert.deepEqual(members(prepared(fixture({ hasQuorumOf: () => true }), request)), [
      ...expected,
      'version=3e9',
    ]);
  }
});

test('reconfig changes members with groups only as a whole, and needs numbers in a group', () => {
  const groups = ['group.1=1:2:3', 'weight.1=1', 'weight.2=1', 'weight.3=1', 'version=100'];
  const committed = QuorumConfig.parse([...LINES.values(), ...groups].join('\n'));
  assert.equal(prepared(fixture({ committed }), { leavingServers: '3' }), 'BADARGUMENTS');
  for (const group of ['group.x=1:2:3', 'group.1=1:x']) {
    assert.equal(prepared(fixture(), { newMembers: `%1,%2,%3,${group}` }), 'MARSHALLINGERROR');
  }
});
