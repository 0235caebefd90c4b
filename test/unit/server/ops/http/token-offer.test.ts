import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MemberReport } from '../../../../../health/member-report.ts';
import { memberPortsOf } from '../../../../../server/ops/http/token-offer.ts';

test('the ports of members are those of their lines, or those that they have told', () => {
  const members = 'server.1=zk1:2888:3888;2181\nserver.2=zk2:2888:3888\nserver.3=zk3:2888:3888';
  const addresses = [
    { id: 2, plain: { host: null, port: 2182 }, secure: { host: '10.0.0.2', port: 2282 } },
    { id: 4, plain: { host: 'removed', port: 2181 }, secure: null },
  ];
  assert.deepEqual(memberPortsOf({ members, addresses } as unknown as MemberReport), [
    { host: 'zk1', port: 2181 },
    { host: 'zk2', port: 2182 },
    { host: '10.0.0.2', port: 2282 },
  ]);
});
