/** The author of changes by an operator who has only the admin token. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import type { ApiRows, ApiUndoPlan } from '../../../subtree/api/undo-types.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { runInProcess } from '../../support/in-process-cli.ts';
import { until } from '../../support/until.ts';

test('a delete and its undo name the token and the address, on leader and follower', async (t) => {
  const okapi = { kind: 'okapi' } as const;
  const config = { 'audit.enable': 'true' };
  const ensemble = await Ensemble.make({ 1: okapi, 2: okapi }, { config });
  t.after(() => ensemble.remove());
  const members = await Promise.all([ensemble.start(1), ensemble.start(2)]);
  const tokens = () =>
    Promise.all(members.map((it) => readFile(path.join(it.dataDir, 'admin.token'), 'utf8')));
  await until(async () => new Set(await tokens()).size === 1);
  const authorization = `Bearer ${(await tokens())[0]!.trim()}`;
  for (const member of members) {
    const ask = async (route: string, body?: object): Promise<string> => {
      const headers = { authorization, 'content-type': 'application/json' };
      const post = body && { method: 'POST', body: JSON.stringify(body) };
      const reply = await fetch(`http://${member.address}/api/v1/${route}`, { headers, ...post });
      const text = await reply.text();
      assert.equal(reply.status, 200, text);
      return text;
    };
    const top = `/on${member.sid}`;
    await runInProcess(`create ${top} -s ${member.address}`);
    const deleted = await ask('changes', { changes: [{ op: 'delete', path: top, version: 0 }] });
    const row = JSON.parse(deleted).lastZxid;
    const plan: ApiUndoPlan = JSON.parse(await ask('undo/plan', { path: top, row }));
    await ask('undo', { ...plan.target, fingerprint: plan.fingerprint });
    const { rows }: ApiRows = JSON.parse(await ask(`rows?path=${top}`));
    const users = [{ scheme: 'token', name: '', isClaim: false }];
    const author = { address: '127.0.0.1', port: null, users };
    assert.deepEqual(
      rows.slice(0, 2).map((it) => 'author' in it && it.author),
      [author, author],
    );
    for (const operation of ['delete', 'create']) {
      const fields = ['user=token,127.0.0.1', 'ip=127.0.0.1', `operation=${operation}`];
      await member.untilLogged(new RegExp([...fields, `znode=${top}`].join('\\\\t')));
    }
  }
});
