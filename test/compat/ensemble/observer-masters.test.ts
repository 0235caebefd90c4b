/**
 * Observers that connect to followers (`observerMasterPort`). Some of the servers are Apache's.
 */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { describe, it } from 'node:test';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { int64ToHex } from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble, type MemberKind } from '../../support/ensemble.ts';
import { freePort } from '../../support/free-port.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import { create, type Operation, onPath, read, setData } from '../../support/vectors/requests.ts';
import {
  ANSWER_TIMEOUT_MS,
  LONG_SESSION,
  SessionGoneError,
  WireSession,
} from '../../support/wire-client.ts';
import { assertFeatures } from '../clients/raised-numbers.ts';
import { addressOf } from './members-agree.ts';

const PAIRS: readonly (readonly [master: MemberKind, observer: MemberKind])[] = [
  ['okapi', 'apache'],
  ['apache', 'okapi'],
  ['okapi', 'okapi'],
];

function errorOf(session: WireSession, operation: Operation): Promise<number> {
  return session.ask(operation).then(({ err }) => err);
}

describe('an observer of a follower', { skip: skipWithoutApache() }, () => {
  for (const [master, observer] of PAIRS) {
    it(`${observer} at ${master}: clients can write, sync, and move to the observer and back`, async (t) => {
      const ensemble = await Ensemble.make({
        1: { kind: master },
        2: { kind: master },
        3: { kind: master },
        4: { kind: observer, role: 'observer' },
      });
      t.after(() => ensemble.remove());
      const config = { observerMasterPort: String(await freePort()) };
      await ensemble.startAll([2, 3]);
      await ensemble.start(1, { config });
      const before = await WireSession.open(at(3), LONG_SESSION);
      for (let i = 0; i < 20; i++) {
        assert.equal(await errorOf(before, create(`/before-${i}`)), ErrorCode.OK);
      }
      await ensemble.start(4, { config });
      assert.equal(await ensemble.member(1).figure('zk_synced_observers'), '1');
      assert.equal(await ensemble.member(3).figure('zk_synced_observers'), '0');

      await assertFeatures(
        ensemble.member(4),
        '/raised',
        master === 'okapi' && observer === 'okapi',
      );

      const there = await WireSession.open(at(4), LONG_SESSION);
      assert.equal(await errorOf(there, read(OpCode.exists, '/before-19')), ErrorCode.OK);
      assert.equal(await errorOf(there, create('/mine', { flags: 1 })), ErrorCode.OK);
      for (let i = 0; i < 20; i++) {
        assert.equal(await errorOf(before, create(`/later-${i}`)), ErrorCode.OK);
        assert.equal(await errorOf(there, onPath(OpCode.sync, '/')), ErrorCode.OK);
        assert.equal(await errorOf(there, read(OpCode.exists, `/later-${i}`)), ErrorCode.OK);
      }
      let session = there;
      for (const sid of [1, 4, 3, 4]) {
        const moved = await WireSession.open(at(sid), session.identity);
        assert.equal(await errorOf(moved, setData('/mine', `on ${sid}`)), ErrorCode.OK);
        session.disconnect();
        session = moved;
      }
      // A write that the observer forwards after the client has left must be returned to it.
      // Otherwise the observer stops answering.
      const left = session;
      session = await WireSession.open(at(1), left.identity);
      await errorOf(left, setData('/mine', 'late')).catch(() => undefined);
      const beside = await WireSession.open(at(4), LONG_SESSION);
      assert.equal(await errorOf(beside, create('/beside')), ErrorCode.OK);
      beside.disconnect();
      left.disconnect();
      await session.close();
      // On Apache's leader, a sync can overtake a commit that a follower has already applied.
      const barrier = master === 'okapi' ? onPath(OpCode.sync, '/') : create('/after-close');
      assert.equal(await errorOf(before, barrier), ErrorCode.OK);
      assert.equal(await errorOf(before, read(OpCode.exists, '/mine')), ErrorCode.NONODE);
      for (const member of ensemble.running) {
        assert.equal(await member.figure('zk_digest_mismatches_count'), '0', `${member.sid}`);
      }
      before.disconnect();

      function at(sid: number): { readonly host: string; readonly port: number } {
        return { host: '127.0.0.1', port: ensemble.member(sid).ports.client };
      }
    });
  }

  it('apache at apache: resumes sessions while an Okapi leader ends another one', async (t) => {
    const temp = await makeTempDir('observer-master');
    t.after(() => temp.remove());
    const tokenFile = path.join(temp.path, 'token');
    await writeFile(tokenFile, 'secret\n');
    const ensemble = await Ensemble.make(
      { 1: { kind: 'apache' }, 2: { kind: 'okapi' }, 3: { kind: 'apache', role: 'observer' } },
      { config: { observerMasterPort: String(await freePort()) } },
    );
    t.after(() => ensemble.remove());
    const [follower, leader] = await Promise.all([
      ensemble.start(1),
      ensemble.start(2, { config: { 'http.tokenFile': tokenFile } }),
    ]);
    const observer = await ensemble.start(3);
    assert.equal(await ensemble.leader(), leader);
    assert.equal(await follower.figure('zk_synced_observers'), '1');
    const resume = ({ identity }: WireSession): Promise<WireSession> =>
      WireSession.open(addressOf(observer), identity, ANSWER_TIMEOUT_MS);
    const living = await WireSession.open(addressOf(leader), LONG_SESSION);
    const ending = await WireSession.open(addressOf(follower), LONG_SESSION);
    await ending.get(create('/lock', { flags: 1 }));
    const end = (query = ''): Promise<Response> =>
      fetch(
        `http://${leader.address}/commands/end_session?session=0x${int64ToHex(ending.identity.id)}${query}`,
        { method: 'POST', headers: { authorization: 'Bearer secret' } },
      );

    // Without force, the end waits for the whole session timeout.
    const ended = end();
    const write = setData('/lock', 'held');
    await until(async () => (await errorOf(ending, write)) === ErrorCode.SESSIONEXPIRED);
    const asked = assert.rejects(resume(ending), SessionGoneError);
    await until(async () => (await leader.figure('zk_revalidate_count')) === '1');
    (await resume(living)).disconnect();
    await asked;

    assert.deepEqual([(await end('&force=true')).status, (await ended).status], [200, 200]);
    // When Apache's server applies the close, it drops a handshake of that session without a reply.
    const reader = await resume(living);
    const exists = read(OpCode.exists, '/lock');
    await until(async () => (await errorOf(reader, exists)) === ErrorCode.NONODE);
    reader.disconnect();
    await assert.rejects(resume(ending), SessionGoneError);
    const resumed = await resume(living);
    assert.equal(await errorOf(resumed, exists), ErrorCode.NONODE);
    resumed.disconnect();
  });
});
