/** Elections with servers of Apache ZooKeeper. Okapi uses only the election port. */
import { equal, match } from 'node:assert/strict';
import { test } from 'node:test';
import { findDebianApache, skipWithout, skipWithoutApache } from '../../support/apache-server.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { ElectionEnsemble, untilListening, untilLogged } from './election-ensemble.ts';

/** An earlier history than that of any server that has served. */
const NOTHING = { zxid: '0', epoch: 0 };
/** A later history than that of any server during a test. */
const MUCH = { zxid: '900000007', epoch: 9 };

test('voters and observers with larger and smaller sids find the leader, and the next one after a crash', {
  skip: skipWithoutApache(),
}, async (t) => {
  const ensemble = await ElectionEnsemble.make({ participants: [2, 4, 5], observers: [1, 3] });
  t.after(() => ensemble.stop());
  const [two, four] = await Promise.all([ensemble.startApache(2), ensemble.startApache(4)]);
  match(await fourLetterWord(four.port, 'srvr', 5000), /Mode: leader/);

  const voter = ensemble.startOkapi(5, NOTHING);
  equal(await voter.events.next(), 'FOLLOWING 4');
  const smaller = ensemble.startOkapi(1, NOTHING);
  equal(await smaller.events.next(), 'OBSERVING 4');
  const between = ensemble.startOkapi(3, NOTHING);
  equal(await between.events.next(), 'OBSERVING 4');

  // The history does not matter, because there is a leader.
  voter.stop();
  const again = ensemble.startOkapi(5, MUCH);
  equal(await again.events.next(), 'FOLLOWING 4');

  // Without the leader, the votes of server 2 and of Okapi elect the next one.
  const length = two.log().length;
  await four.kill('SIGKILL');
  equal(await again.events.next(), '2 looks');
  again.look(NOTHING);
  equal(await again.events.next(), 'FOLLOWING 2');
  await untilLogged(two, /QuorumPeer LEADING/, length);
  smaller.look(NOTHING);
  equal(await smaller.events.next(), 'OBSERVING 2');

  // A restarted server learns of the leader from these two.
  const back = await ensemble.startApache(4);
  match(await fourLetterWord(back.port, 'srvr', 5000), /Mode: follower/);
  match(await fourLetterWord(two.port, 'srvr', 5000), /Mode: leader/);
});

test('a server of Apache ZooKeeper votes for Okapi when that has the longer log and the smaller sid', {
  skip: skipWithoutApache(),
}, async (t) => {
  const ensemble = await ElectionEnsemble.make({ participants: [1, 2, 4] });
  t.after(() => ensemble.stop());
  const okapi = ensemble.startOkapi(1, MUCH);
  const two = await ensemble.startApache(2, 'answering');
  equal(await okapi.events.next(), 'LEADING 1');
  await untilLogged(two, /QuorumPeer FOLLOWING/);
  await untilLogged(two, new RegExp(`connecting to \\S*127\\.0\\.0\\.1\\S*:${ensemble.portOf(1)}`));
  // No leader serves there, so server 2 starts another election, and Okapi receives its
  // notification.
  equal(await okapi.events.next(), '2 looks');
  okapi.stop();

  const four = await ensemble.startApache(4);
  match(await fourLetterWord(four.port, 'srvr', 5000), /Mode: leader/);
  const again = ensemble.startOkapi(1, NOTHING);
  equal(await again.events.next(), 'FOLLOWING 4');
});

test('Okapi and Apache ZooKeeper 3.8 elect each other', {
  skip: skipWithout(findDebianApache()),
}, async (t) => {
  const installation = findDebianApache();
  const theirs = await ElectionEnsemble.make({ participants: [1, 2, 3], installation });
  t.after(() => theirs.stop());
  const smaller = theirs.startOkapi(1, NOTHING);
  await theirs.startApache(2, 'answering');
  equal(await smaller.events.next(), 'FOLLOWING 2');
  await untilListening(theirs.portOf(2));
  // A third server accepts it, because server 2 reports that it leads.
  const larger = theirs.startOkapi(3, MUCH);
  equal(await larger.events.next(), 'FOLLOWING 2');

  const ours = await ElectionEnsemble.make({ participants: [1, 2, 3], installation });
  t.after(() => ours.stop());
  const leader = ours.startOkapi(3, MUCH);
  await ours.startApache(2, 'answering');
  equal(await leader.events.next(), 'LEADING 3');
  // Server 2 cannot connect to the quorum port of the leader, and starts another election.
  equal(await leader.events.next(), '2 looks');
});
