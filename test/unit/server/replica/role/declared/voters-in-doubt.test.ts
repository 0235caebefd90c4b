import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { QuorumConfig } from '../../../../../../election/membership/quorum-config.ts';
import { votersInDoubt } from '../../../../../../server/replica/role/declared/voters-in-doubt.ts';
import { configOf } from '../joining/reports.ts';

test('stored members do not count if static lines have added voters since', () => {
  const doubt = (version: string, inTree: QuorumConfig) =>
    votersInDoubt(
      { lines: configOf(9), knowsMembers: true },
      { committed: configOf(1, version), proposed: null, firstAddresses: [] },
      inTree,
    );
  deepEqual(doubt('100000000', configOf(3, '0')), [1, 2, 3]);
  equal(doubt('100000000', configOf(1, '0')), null);
  equal(doubt('100000000', configOf(2, '100000004')), null);
  equal(doubt('100000009', configOf(3, '0')), null);
});

test('the voters in the data count if they have the same hosts, in any domain', () => {
  const at = (host: string) => QuorumConfig.parse(`server.1=${host}:2888:3888`);
  const doubt = (line: string, inTree: string) =>
    votersInDoubt({ lines: at(line), knowsMembers: false }, null, at(inTree));
  deepEqual(doubt('zk-0.zk-members', 'zk-0.zk-headless.prod.svc'), [1]);
  deepEqual(doubt('zk-0.zk-members', 'old.example.org'), []);
  deepEqual(doubt('10.0.0.1', '10.0.0.2'), []);
});
