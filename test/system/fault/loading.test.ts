import { equal, match } from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { handshakeFrame } from '../../support/frames.ts';
import { freePort } from '../../support/free-port.ts';
import { skipWithoutOkapi } from '../../support/okapi-server.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import { WireClient } from '../../support/wire-client.ts';
import { OkapiRun } from './okapi-run.ts';

const NOT_SERVING = 'This ZooKeeper instance is not currently serving requests\n';
const UNABLE_TO_START = 1;

async function untilAnswering(port: number): Promise<void> {
  await until(async () => (await fourLetterWord(port, 'ruok', 1000).catch(() => '')) !== '');
}

test('okapi server answers four-letter words, and reports a port in use, while it loads its data', {
  skip: process.platform === 'win32' ? 'needs a named pipe' : skipWithoutOkapi(),
}, async (t) => {
  const temp = await makeTempDir('loading');
  t.after(() => temp.remove());
  const version2 = path.join(temp.path, 'version-2');
  mkdirSync(version2);
  // Opening a pipe blocks until there is a writer. So the server keeps loading until the test ends
  // it.
  equal(spawnSync('mkfifo', [path.join(version2, 'acceptedEpoch')]).status, 0);
  const port = await freePort();
  const config = { '4lw.commands.whitelist': 'srvr, stat, ruok, mntr, isro' };
  const run = await OkapiRun.start(t, { dataDir: temp.path, port, config });
  await untilAnswering(port);

  equal(await fourLetterWord(port, 'ruok'), 'imok');
  for (const word of ['srvr', 'stat', 'mntr']) equal(await fourLetterWord(port, word), NOT_SERVING);
  equal(await fourLetterWord(port, 'isro'), 'null');
  match(await fourLetterWord(port, 'conf'), /not in the whitelist/);
  const wire = await WireClient.open({ port });
  wire.send(handshakeFrame({ timeOutMs: 30_000, readOnly: undefined }));
  await wire.expect(() => false);
  equal(wire.totalBytes, 0, 'the connection is closed without an answer');
  const status = await runOkapi(['status', `127.0.0.1:${port}`]);
  match(status.stdout, /is loading its data/);
  equal(status.exitCode, 1);

  // The data directory is in use too, but the port is checked first.
  const second = await OkapiRun.start(t, { dataDir: temp.path, port });
  const { exitCode, output } = await second.whenEnded();
  equal(exitCode, UNABLE_TO_START, output);
  match(output, /port \d+ .*is in use by another process; stop .*, or set another clientPort/);
  await run.end('SIGKILL');
});
