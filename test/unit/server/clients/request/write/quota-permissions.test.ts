import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseAcl } from '../../../../../../cli/data/node/acl-operand.ts';
import { digestId, type OkapiClient } from '../../../../../../client/index.ts';
import { ErrorCode } from '../../../../../../protocol/error-code.ts';
import { OPEN_ACL_UNSAFE } from '../../../../../../protocol/permission.ts';
import { limitsPath, statsPath } from '../../../../../../storage/tree/quota.ts';
import { startCli } from '../../../../../support/in-process-cli.ts';

const [LIMITS, STATS] = [limitsPath('/team'), statsPath('/team')];

/** The ways around a quota, each with the permission that it needs. */
const WRITES: readonly (readonly [string, string, (client: OkapiClient) => Promise<unknown>])[] = [
  ['raising its limits', 'w', (it) => it.setData(LIMITS, 'count=9')],
  ['resetting its usage', 'w', (it) => it.setData(STATS, 'count=0')],
  ['a multi', 'w', (it) => it.multi([{ kind: 'setData', path: LIMITS, data: 'count=9' }])],
  ['deleting its limits', 'd', (it) => it.delete(LIMITS)],
  ['deleting its usage', 'd', (it) => it.multi([{ kind: 'delete', path: STATS }])],
  ['setting its ACL', 'a', (it) => it.setACL(LIMITS, OPEN_ACL_UNSAFE)],
  ['nesting another one', 'c', (it) => it.create('/zookeeper/quota/team/sub')],
  ['a folder that the tree takes for its own', 'c', (it) => it.create('/zookeeper/quotateam')],
];

for (const [name, letter, write] of WRITES) {
  test(`a quota with open znodes is protected by /zookeeper/quota against ${name}`, async (t) => {
    const { client } = await startCli(t);
    await client.create(LIMITS, 'count=3', { parents: true });
    await client.create(STATS, 'count=0');
    const others = `world:anyone:${'cdrwa'.replace(letter, '')}`;
    await client.setACL(
      '/zookeeper/quota',
      parseAcl(`${others},digest:${digestId('bob', 'pw')}:${letter}`),
    );
    await assert.rejects(write(client), { code: ErrorCode.NOAUTH });
    await client.addAuth('digest', 'bob:pw');
    await write(client);
  });
}
