import assert from 'node:assert/strict';
import { test } from 'node:test';
import { protectRoot } from '../../../../../cli/run/container/protect-root.ts';
import { ZkError } from '../../../../../client/zk-error.ts';
import { ErrorCode } from '../../../../../protocol/error-code.ts';

/** Returns the outcome, and the znodes whose ACL was set, for these versions of ACLs. */
async function protect(aversions: Readonly<Record<string, number>>, numChildren = 1) {
  const changed: string[] = [];
  const client = {
    sync: async () => {},
    getACL: async (path: string) => ({ stat: { aversion: aversions[path] ?? 0, numChildren } }),
    setACL: async (path: string, _acl: unknown, version: number) => {
      if (version === -1 || version === (aversions[path] ?? 0)) return changed.push(path);
      throw new ZkError({ code: ErrorCode.BADVERSION, path, operation: 'setACL' });
    },
  };
  return [await protectRoot(client as never, ['bob']), ...changed];
}

test('protectRoot continues an interrupted run, and leaves ACLs and ensembles in use alone', async () => {
  assert.deepEqual(await protect({}), ['protected', '/zookeeper/quota', '/zookeeper', '/']);
  assert.deepEqual(await protect({ '/zookeeper/quota': 1 }), ['protected', '/zookeeper', '/']);
  assert.deepEqual(await protect({ '/': 2 }), ['has an ACL']);
  assert.deepEqual(await protect({}, 2), ['in use']);
});

test('protectRoot names the causes of an ACL that the leader refuses', async () => {
  const client = {
    sync: async () => {},
    getACL: async () => ({ stat: { aversion: 0, numChildren: 1 } }),
    setACL: async (path: string) => {
      throw new ZkError({ code: ErrorCode.INVALIDACL, path, operation: 'setACL' });
    },
  };
  await assert.rejects(protectRoot(client as never, ['a@b@c']), /a@b@c: .*ZOO_SERVER_USERS/);
});
