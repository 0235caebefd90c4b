import assert from 'node:assert/strict';
import { test } from 'node:test';
import { followName } from '../../../../vip/lease/server-names.ts';
import { continuations, ScriptedWorld } from '../../client/scripted-ports.ts';

test('an agent has a session with each address that a name has at present', async () => {
  const world = new ScriptedWorld();
  const answers = ['1', '12', null, '32', '3', '32'].map((ids) =>
    ids === null ? null : [...ids].map((id) => `1.0.0.${id}`),
  );
  const changes: string[] = [];
  const open = (server: string) => {
    changes.push(`+${server}`);
    return () => changes.push(`-${server}`);
  };
  const lookUp = async () => answers.shift() ?? null;
  const end = followName({ host: 'zk', port: 1 }, { clock: world.ports.clock, lookUp, open });
  for (const expected of [
    '+zk:1',
    '+zk=1.0.0.1:1 +zk=1.0.0.2:1',
    '',
    '+zk=1.0.0.3:1',
    '-zk:1',
    '-zk=1.0.0.1:1',
  ]) {
    await continuations();
    assert.equal(changes.splice(0).join(' '), expected);
    world.advance(5000);
  }
  end();
  await continuations();
  assert.equal(world.pendingTimerCount, 0);
});
