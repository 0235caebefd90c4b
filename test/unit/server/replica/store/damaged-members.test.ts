import { throws } from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfig, withMyid } from '../../../../../config/config.ts';
import { QuorumConfig } from '../../../../../election/membership/quorum-config.ts';
import { checkDamagedMembers } from '../../../../../server/replica/store/damaged-members.ts';

const LINES = [1, 2, 3].map((id) => `server.${id}=zk${id}:2888:3888;2181\n`).join('');

test('dynamicConfigFile replaces damaged members only if intact data has no later ones', () => {
  const { config } = parseConfig(
    'dataDir=/d\ninitLimit=5\nsyncLimit=2\nreconfigEnabled=true\ndynamicConfigFile=zoo.cfg.dynamic.200000007',
    {
      file: 'zoo.cfg',
      systemProperties: new Map(),
      dynamicText: LINES,
      membersFile: { path: '/d/version-2/members', content: '' },
    },
  );
  checkDamagedMembers(config, QuorumConfig.parse(`${LINES}version=200000007`));
  for (const inData of [null, QuorumConfig.parse(`${LINES}version=200000008`)]) {
    throws(() => checkDamagedMembers(config, inData), /members: cannot read .*; copy the file/);
  }
});

test('lines without a version replace them only if the data has the same, and no change', () => {
  const parse = (more: string, myid: string) =>
    withMyid(
      parseConfig(`dataDir=/d\ninitLimit=5\nsyncLimit=2\nreconfigEnabled=true\n${LINES}${more}`, {
        file: 'zoo.cfg',
        systemProperties: new Map(),
        membersFile: { path: '/d/version-2/members', content: '' },
      }).config,
      myid,
    );
  const first = QuorumConfig.parse(`${LINES}version=100000000`);
  checkDamagedMembers(parse('', '1'), first);
  const changed = QuorumConfig.parse(`${LINES}version=100000005`);
  const others = QuorumConfig.parse(`${LINES.replace('zk3', 'zk4')}version=100000000`);
  for (const inData of [null, changed, others])
    throws(() => checkDamagedMembers(parse('', '1'), inData), /copy the file/);
  throws(() => checkDamagedMembers(parse('witness=3', '3'), first), /copy the file/);
});
