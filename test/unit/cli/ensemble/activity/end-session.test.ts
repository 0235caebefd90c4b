import assert from 'node:assert/strict';
import { test } from 'node:test';
import { endOnMembers } from '../../../../../cli/ensemble/activity/end-session.ts';
import { learnEnsemble } from '../../../../../health/learn-ensemble.ts';
import { NOT_SERVING } from '../../../../../protocol/admin-words.ts';
import { addressesOf, linesOf, ModelNetwork } from '../../connect/members/model-network.ts';

/** Asks the ensemble, whose leader is zk1, to end a session of zk2. */
async function end(network: ModelNetwork, error: string | null): Promise<string | null> {
  const ensemble = await learnEnsemble({ named: addressesOf('zk2') }, network);
  return endOnMembers('0x200000000000001', ensemble, async ({ id }) =>
    id === 1 ? { status: 200, text: JSON.stringify({ error }) } : { status: 409, text: '' },
  );
}

test('a leader that has just lost its quorum has not ended the session, despite status 200', async () => {
  const network = new ModelNetwork();
  network.add('okapi', linesOf(1, 2, 3));
  assert.equal(await end(network, null), null);
  assert.match((await end(network, NOT_SERVING)) ?? 'ended', /^zk1:2181 .* try again/);
});

test('a leader with leaderServes=no, which does not tell its version, is asked', async () => {
  const network = new ModelNetwork();
  network.add('okapi', linesOf(1, 2, 3));
  const ask = network.askWord.bind(network);
  network.askWord = async (address, word) =>
    address.host === 'zk1' && word !== 'memb' ? `${NOT_SERVING}\n` : ask(address, word);
  assert.equal(await end(network, null), null);
});
