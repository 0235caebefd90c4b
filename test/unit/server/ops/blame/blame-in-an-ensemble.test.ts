/** What the servers of an ensemble know about clients that are connected to other servers. */
import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import type { BlameReport } from '../../../../../health/activity/blame-report.ts';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { auth, create } from '../../../../support/vectors/requests.ts';
import { EnsembleScript } from '../../ensemble-script.ts';

test('blame names the client of another server, as far as the server knows it', async () => {
  const script = await EnsembleScript.start();
  const leader = script.inMode('leader');
  const [home, other] = script.sids.filter((sid) => sid !== leader);
  const client = await script.session(home!);
  await client.ask(auth('digest', 'bob:secret'));
  equal(await client.errorOf(create('/lock', { flags: 1 })), ErrorCode.OK);
  const reportOf = (sid: number): BlameReport | undefined =>
    script.ensemble.member(sid).ops?.blame.blame('/lock');
  await script.until(() => script.sids.every((sid) => reportOf(sid)?.exists === true));
  const [own, led, foreign] = [home!, leader, other!].map((sid) => reportOf(sid)?.holder);
  equal(own?.place, 'connected to this server');
  equal(led?.place, `connected to server ${home}`);
  equal(foreign?.place.endsWith(`session created by server ${home}`), true);
  deepEqual([own?.users, led?.users, foreign?.users], [['digest:bob'], ['digest:bob'], null]);
  deepEqual([led?.address, foreign?.address], ['client-1', null]);
  equal(own?.session === led?.session && led?.session === foreign?.session, true);
  equal(reportOf(other!)?.lastWrite?.client?.session, own?.session);
});
