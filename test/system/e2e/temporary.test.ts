/** `okapi server --temporary`, used as its output says. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { createServer } from 'node:net';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { lookUpProcess } from '../../../cli/run/control/io/process-lookup.ts';
import { freePort } from '../../support/free-port.ts';
import { okapiOutput } from '../../support/run-okapi.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { TemporaryRun } from '../../support/temporary-run.ts';
import { until } from '../../support/until.ts';

async function start(t: TestContext, ...args: string[]): Promise<[TemporaryRun, string]> {
  const temp = await makeTempDir('try');
  const run = new TemporaryRun(args, { TMPDIR: temp.path });
  t.after(() => run.stop().then(() => temp.remove()));
  return [run, temp.path];
}

function pidsOf({ text }: TemporaryRun): number[] {
  return [...text.matchAll(/process (\d+)$/gm)].map((it) => Number(it[1]));
}

function untilGone(temp: string, pids: readonly number[]): Promise<void> {
  assert.notEqual(pids.length, 0);
  return until(
    async () => {
      const found = await Promise.all(pids.map((pid) => lookUpProcess(pid, '')));
      return found.every(({ kind }) => kind === 'ended') && readdirSync(temp).length === 0;
    },
    () => 'expected: the servers and their directory are gone',
  );
}

test('three members serve status, handover and member, and outlive a killed one', async (t) => {
  const [run, temp] = await start(t, '--members', '3', '--first-port', '0');
  const env = await run.environment();
  const directory = path.dirname(env['OKAPI_CLIENT_CONFIGURATION']!);
  assert.equal(statSync(directory).mode & 0o777, 0o700);
  assert.match(await okapiOutput(['status'], { env }), /tolerates 1 more failure/);

  await okapiOutput(['start', await run.printed(/okapi start (\S+)/)], { env });
  const spare = Number(readFileSync(`${directory}/okapi-4/zookeeper_server.pid`, 'utf8'));
  assert.match(
    await okapiOutput(['member', 'add', await run.printed(/add '(.*)'/)], { env }),
    /4 is a voter/,
  );
  assert.match(await okapiOutput(['member', 'remove', '4'], { env }), /has 3 voters/);

  await okapiOutput(['handover', '--to', '1'], { env });
  process.kill(pidsOf(run)[0]!, 'SIGKILL');
  await run.printed(/server 1 has ended with signal SIGKILL/);
  await until(
    async () => {
      const states = [2, 3].map((id) => run.text.match(new RegExp(`server ${id} .*`, 'g'))!.at(-1));
      return /as leader/.test(states.join()) && /as follower/.test(states.join());
    },
    () => 'expected: the others have a leader',
  );
  // The first server of the client configuration is the killed one.
  assert.match(await okapiOutput(['handover'], { env }), /^Server [23] leads/);

  assert.equal(await run.stop(), 0);
  assert.deepEqual(readdirSync(temp), []);
  await untilGone(temp, [...pidsOf(run), spare]);
  assert.doesNotMatch(run.text, /[{}]"|digest:/);
});

for (const signal of ['SIGTERM', 'SIGHUP', 'SIGKILL'] as const) {
  test(`nothing remains of a standalone server after ${signal}`, async (t) => {
    const [run, temp] = await start(t, '--first-port', '0');
    await run.environment();
    assert.match(run.text, /server 1 {2}127\.0\.0\.1:\d+ {2}standalone/);
    run.child.kill(signal);
    assert.equal(await run.ended, signal === 'SIGKILL' ? null : 0);
    await untilGone(temp, pidsOf(run));
  });
}

test('it says so if a port is in use, and takes free ones', async (t) => {
  const port = await freePort();
  const other = createServer().listen(port, '127.0.0.1');
  t.after(() => other.close());
  await once(other, 'listening');
  const [run] = await start(t, '--members', '1', '--first-port', String(port));
  await run.environment();
  assert.match(run.text, new RegExp(`^Port ${port} is in use, so free ports were chosen`, 'm'));
  assert.match(run.text, /server 1 .* leader/);
});

for (const [args, exitCode, message] of [
  [
    ['--members', '2', '--first-port', '0', '-DsocketThreads=x'],
    1,
    /cannot start: [\s\S]*socketThreads/,
  ],
  [['--members', '10'], 2, /1 to 9 members/],
  [['zoo.cfg'], 2, /makes its own configuration/],
] as const) {
  test(`${args.join(' ')} is explained, and leaves nothing`, async (t) => {
    const [run, temp] = await start(t, ...args);
    await run.printed(/^okapi server: |Ctrl-C/m);
    assert.match(run.text, message);
    assert.equal(await run.ended, exitCode);
    assert.deepEqual(readdirSync(temp), []);
  });
}
