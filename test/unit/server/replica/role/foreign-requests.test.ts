/** Requests that servers of another implementation forward to a leader. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { LearningRole } from '../../../../../server/replica/role/learner/learning-role.ts';
import { create } from '../../../../support/vectors/requests.ts';
import { EnsembleScript } from '../../ensemble-script.ts';

test('a leader continues to serve when a follower forwards an unknown operation', async () => {
  const script = await EnsembleScript.start();
  const leader = script.inMode('leader');
  const client = await script.session(script.inMode('follower'));
  const role = script.ensemble.member(script.inMode('follower')).peer?.member?.role;
  assert.ok(role instanceof LearningRole);
  const { sessionId } = client.credentials;
  for (const type of [OpCode.check, 999]) {
    role.learner.request({ sessionId, cxid: 1, type, body: Buffer.alloc(0) }, []);
    await script.run(100);
  }
  assert.equal(script.inMode('leader'), leader);
  assert.equal(await client.errorOf(create('/a')), ErrorCode.OK);
});
