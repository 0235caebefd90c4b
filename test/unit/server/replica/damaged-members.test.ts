import { throws } from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfig } from '../../../../config/config.ts';
import { QuorumConfig } from '../../../../election/quorum-config.ts';
import { checkDamagedMembers } from '../../../../server/replica/damaged-members.ts';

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
