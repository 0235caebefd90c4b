import { equal } from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { connect } from '../../../client/io/connect.ts';
import type { OkapiClient } from '../../../client/okapi-client.ts';
import { isZkError } from '../../../client/zk-error.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { skipWithoutOkapi } from '../../support/okapi-server.ts';

/** In KiB. More than any machine has, so that the memory of the follower is always low. */
const LOW_WATER = { memoryLowWaterInKb: String(2 ** 40) };
const FOLLOWER = 1;
const LEADER = 2;

async function creates(client: OkapiClient, path: string): Promise<boolean> {
  try {
    await client.create(path);
    return true;
  } catch (error) {
    if (isZkError(error, ErrorCode.SYSTEMERROR)) return false;
    throw error;
  }
}

test('a follower with low memory stays connected to an Apache leader, and rejects growth by its clients', {
  skip: skipWithoutOkapi() || skipWithoutApache(),
}, async (t) => {
  const ensemble = await Ensemble.make({ 1: { kind: 'okapi' }, 2: { kind: 'apache' } });
  t.after(() => ensemble.remove());
  await Promise.all([ensemble.start(FOLLOWER, { config: LOW_WATER }), ensemble.start(LEADER)]);
  equal((await ensemble.leader()).sid, LEADER);
  const clients = [];
  for (const sid of [FOLLOWER, LEADER]) {
    const client = await connect({ servers: ensemble.member(sid).address });
    t.after(() => client.close());
    clients.push(client);
  }
  const [own, others] = clients as [OkapiClient, OkapiClient];
  const states: string[] = [];
  own.onState((state) => states.push(state));
  equal(await creates(own, '/a'), false);
  equal(await creates(others, '/a'), true);
  // About twelve replies to PING report low memory meanwhile. They must have no effect.
  await delay(3000);
  await own.sync('/a');
  await own.delete('/a');
  equal(states.join(), '');
  const { port } = ensemble.member(FOLLOWER).server;
  equal((await fourLetterWord(port, 'srvr')).includes('Mode: follower'), true);
});
