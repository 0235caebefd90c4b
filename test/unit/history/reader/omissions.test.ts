import assert from 'node:assert/strict';
import { test } from 'node:test';
import { omissionsOf } from '../../../../history/reader/omissions.ts';

const at = (zxid: number) => ({ zxid: `0x${zxid}`, wallMs: zxid * 1000 });
const UNTOLD = { from: at(0), changesFrom: at(1), to: at(9), gaps: [] };
const WHOLE = { ...UNTOLD, aclsApply: false };
const PURGED = { ...WHOLE, from: at(4), changesFrom: at(5) };

for (const [title, facts, expected] of [
  ['all logs and all rights', { reach: WHOLE }, []],
  ['a reach that does not tell of ACLs', { reach: UNTOLD }, ['acl']],
  ['a period that begins before the logs', { reach: PURGED, since: '0x3' }, ['reach']],
  ['a period within the logs', { reach: PURGED, since: '0x4' }, []],
  ['a gap', { reach: WHOLE, hasGap: true }, ['gap']],
  ['a member that is down', { reach: PURGED, unread: ['zk2'] }, ['reach', 'members']],
  ['unknown authors', { reach: WHOLE, anonymous: 1 }, ['authors']],
] as const) {
  test(`what a history may lack with ${title}`, () =>
    assert.deepEqual(omissionsOf(facts), expected));
}
