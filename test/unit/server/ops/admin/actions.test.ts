import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type ActionCall,
  type ActionHost,
  actionCall,
  actionUrl,
  type ConsoleBodies,
  type FieldsOf,
  perform,
  type SessionEnd,
  type TokenRotation,
} from '../../../../../server/ops/admin/actions.ts';

const BY = { user: 'token', ip: '::1' };

/** Performs an action on a server without other members. Returns its status and audited results. */
async function outcomeOf(call: ActionCall, result: SessionEnd | TokenRotation): Promise<unknown[]> {
  const audited: string[] = [];
  const host: ActionHost = {
    endSession: async () => result as SessionEnd,
    rotateToken: async () => result as TokenRotation,
    audit: (_call, _by, it) => void audited.push(it),
    maintenance: null,
  };
  const outcome = await perform(call, host, BY);
  return ['status' in outcome ? outcome.status : 200, ...audited];
}

test('a misspelt action, parameter or field does not compile', () => {
  // @ts-expect-error the name
  actionCall('handOver', {});
  // @ts-expect-error the name of a parameter
  actionCall('handover', { too: 2 });
  // @ts-expect-error the type of a parameter
  actionCall('handover', { to: '2' });
  // @ts-expect-error the action has no parameters
  actionCall('undrain', { seconds: 1 });
  // @ts-expect-error a parameter is missing
  actionCall('end_session', { force: true });
  // @ts-expect-error the name of a field of the reply
  'leader' satisfies keyof FieldsOf<'handover'>;
  // @ts-expect-error the console does not offer the action
  'rebalance' satisfies keyof ConsoleBodies;
  // @ts-expect-error the console does not offer the parameter
  ({ session: '0x1', force: true }) satisfies ConsoleBodies['end-session'];
  // @ts-expect-error the console needs the member
  ({ seconds: 1 }) satisfies ConsoleBodies['drain'];
});

test('an action has the URL that members of 0.5.0 know', () => {
  assert.deepEqual(
    [
      actionCall('handover', { to: undefined }),
      actionCall('handover', { to: 2 }),
      actionCall('drain', { seconds: 0 }),
      actionCall('end_session', { session: '0x1f00', force: true }),
    ].map(actionUrl),
    [
      '/commands/handover',
      '/commands/handover?to=2',
      '/commands/drain?seconds=0',
      '/commands/end_session?session=0x1f00&force=true',
    ],
  );
});

test('a server without other members says so before it checks the arguments', async () => {
  assert.deepEqual(await outcomeOf(actionCall('drain', { seconds: -1 }), 'ended'), [409]);
});

test('each valid request to end a session is audited', async () => {
  const call = actionCall('end_session', { session: '0x1f00' });
  assert.deepEqual(await outcomeOf(call, 'ended'), [200, 'success']);
  assert.deepEqual(await outcomeOf(call, 'unknown'), [404, 'failure']);
  assert.deepEqual(await outcomeOf(call, 'notLeader'), [409, 'failure']);
  assert.deepEqual(await outcomeOf(call, 'unconfirmed'), [504, 'invoked']);
  assert.deepEqual(await outcomeOf(actionCall('end_session', { session: '1' }), 'ended'), [400]);
});

test('a rotation is audited as a success only if no member accepts the old token', async () => {
  const call = actionCall('rotate_token', {});
  assert.deepEqual(await outcomeOf(call, { pending: [], isLocal: false }), [200, 'success']);
  assert.deepEqual(await outcomeOf(call, { pending: [3], isLocal: false }), [200, 'invoked']);
  assert.deepEqual(await outcomeOf(call, { pending: [], isLocal: true }), [200, 'invoked']);
  assert.deepEqual(await outcomeOf(call, 'notLeader'), [409]);
  assert.deepEqual(await outcomeOf(call, 'configured'), [400]);
});
