/** The servers of a run have its number of socket threads, whichever command starts them. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { describe, type TestContext, test } from 'node:test';
import { ChildHandle } from '../../support/child-handle.ts';
import { freePort } from '../../support/free-port.ts';
import { OKAPI_MAIN, startOkapi } from '../../support/okapi-server.ts';
import { runProgram } from '../../support/program.ts';
import { REPOSITORY } from '../../support/repository.ts';
import {
  CAN_COUNT_THREADS,
  checkSocketThreads,
  RUN_THREADS,
  socketThreadsOf,
} from '../../support/socket-threads.ts';
import { makeFolder } from '../../support/temp-dir.ts';
import { ContainerScripts } from '../../unit/cli/run/container/container-process.ts';

const SERVING = /serving clients/;
const isBelowRunner = process.env['OKAPI_TEST_PROGRESS'] !== undefined;
const skip =
  (!isBelowRunner && 'needs the runner, test/run.ts') ||
  (!CAN_COUNT_THREADS && process.env['CI'] !== 'true' && 'needs Linux and Node.js 24.6');

async function assertThreads(pid: number): Promise<void> {
  await checkSocketThreads(pid);
  assert.ok(CAN_COUNT_THREADS && RUN_THREADS !== null, 'the other tests check their servers');
  assert.equal(socketThreadsOf(pid), RUN_THREADS);
}

async function assertThreadsOfChild(t: TestContext, child: ChildHandle): Promise<void> {
  t.after(() => child.end());
  await child.untilLog(SERVING);
  await assertThreads(child.pid);
}

function okapi(...args: string[]): ChildHandle {
  return new ChildHandle(spawn(process.execPath, [OKAPI_MAIN, ...args]));
}

/** Writes a zoo.cfg. Returns its directory, which is also the data directory. */
async function makeSite(): Promise<string> {
  const folder = makeFolder('threads');
  const lines = [`dataDir=${folder}`, `clientPort=${await freePort()}`];
  await writeFile(`${folder}/zoo.cfg`, [...lines, 'clientPortAddress=127.0.0.1'].join('\n'));
  return folder;
}

describe(`a server has ${RUN_THREADS} socket threads`, { skip }, () => {
  test('from okapi server with a port and a directory', async (t) => {
    const args = ['-DclientPortAddress=127.0.0.1', `${await freePort()}`, makeFolder('threads')];
    await assertThreadsOfChild(t, okapi('server', ...args));
  });

  test('from okapi start-foreground', async (t) => {
    await assertThreadsOfChild(t, okapi('--config', await makeSite(), 'start-foreground'));
  });

  test('from okapi start', async (t) => {
    const folder = await makeSite();
    const control = (command: string) => {
      const args = [OKAPI_MAIN, command, `${folder}/zoo.cfg`];
      return runProgram({ command: process.execPath, args, timeoutMs: 120_000 });
    };
    t.after(() => control('stop'));
    assert.match((await control('start')).stdout, /STARTED/);
    await assertThreads(Number(await readFile(`${folder}/zookeeper_server.pid`, 'utf8')));
  });

  test('from zkServer.sh in a container', async (t) => {
    const variables = {
      OKAPI_ROOT: makeFolder('threads'),
      ZOO_SERVERS: `server.1=localhost:2888:3888;127.0.0.1:${await freePort()}`,
      ZOO_ADMINSERVER_ENABLED: 'false',
    };
    const command = ['zkServer.sh', 'start-foreground'];
    await assertThreadsOfChild(t, new ContainerScripts(REPOSITORY).start(command, variables));
  });

  test('unless its test sets another number', async (t) => {
    const server = await startOkapi({ config: { socketThreads: RUN_THREADS === 0 ? '1' : '0' } });
    t.after(() => server.stop());
    assert.notEqual(socketThreadsOf(server.pid), RUN_THREADS);
    assert.doesNotMatch(server.log(), /zookeeper\.socketThreads/);
  });
});
