import { equal, match, ok } from 'node:assert/strict';
import { readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { freePort } from '../../support/free-port.ts';
import { skipWithoutOkapi } from '../../support/okapi-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { OkapiRun } from './okapi-run.ts';

/** Exit code for data that cannot be read. */
const UNABLE_TO_START = 1;
/** Number of runs of the server. Each leaves a log file. */
const LIVES = 3;
const NODES_PER_LIFE = 20;

test('okapi server does not start with damaged or missing logs, and serves again when they are restored', {
  skip: skipWithoutOkapi(),
}, async (t) => {
  const temp = await makeTempDir('damaged');
  t.after(() => temp.remove());
  const place = { dataDir: temp.path, port: await freePort() };
  const servers = `127.0.0.1:${place.port}`;
  const logDir = path.join(temp.path, 'version-2');

  for (let life = 0; life < LIVES; life++) {
    const run = await OkapiRun.start(t, place);
    await run.whenServing();
    if (life === 0) await run.whenSnapshot();
    const client = await connect(servers);
    for (let node = 0; node < NODES_PER_LIFE; node++) {
      await client.create(`/life-${life}-node-${node}`, Buffer.from('data'));
    }
    await client.close();
    // Killed and stopped servers leave their files in different states.
    await run.end(life === 1 ? 'SIGTERM' : 'SIGKILL');
  }
  const logs = (await readdir(logDir))
    .filter((name) => name.startsWith('log.'))
    .sort((a, b) => zxidOf(a) - zxidOf(b));
  equal(logs.length, LIVES);
  // The run that was stopped has left a checkpoint, which would replace the earlier logs.
  const checkpoint = path.join(logDir, 'checkpoint');
  const checkpointAway = path.join(temp.path, 'checkpoint');
  await rename(checkpoint, checkpointAway);
  // So would the snapshots of the later logs.
  for (const name of await readdir(logDir)) {
    if (/^snapshot\.[^0]/.test(name)) await rm(path.join(logDir, name));
  }

  const refused = async (): Promise<string> => {
    const run = await OkapiRun.start(t, place);
    const { exitCode, output } = await run.whenEnded();
    equal(exitCode, UNABLE_TO_START, output);
    return output;
  };

  for (const log of logs) {
    const file = path.join(logDir, log);
    const whole = await readFile(file);
    const { damaged, at } = damage(whole);
    await writeFile(file, damaged);
    const output = await refused();
    const [, offset] = /at offset (\d+): the checksum of the entry is [0-9a-f]+/.exec(output) ?? [];
    ok(Number(offset) < at && Number(offset) > at - 200, output);
    ok(output.includes(file), output);
    match(output, /it is not the end of the log: the entry at \d+ is intact/);
    match(output, /restore the file from a backup/);
    ok((await readFile(file)).equals(damaged), 'a refusal changes nothing');
    await writeFile(file, whole);
  }

  const [, middle = ''] = logs;
  const away = path.join(temp.path, 'away');
  await rename(path.join(logDir, middle), away);
  match(await refused(), /expected zxid 0x[0-9a-f]+.*restore the log file/);
  await rename(away, path.join(logDir, middle));

  await rename(checkpointAway, checkpoint);
  const last = path.join(logDir, logs.at(-1) ?? '');
  const whole = await readFile(last);
  await writeFile(last, damage(whole).damaged);
  match(await refused(), /the checksum of the entry is/);
  await writeFile(last, whole);
  // A start needs only the logs after the checkpoint.
  const first = path.join(logDir, logs[0] ?? '');
  await writeFile(first, damage(await readFile(first)).damaged);

  const run = await OkapiRun.start(t, place);
  await run.whenServing();
  const client = await connect(servers);
  const names = (await client.getChildren('/')).filter((name) => name.startsWith('life-'));
  equal(names.length, LIVES * NODES_PER_LIFE);
  await client.close();
  equal((await run.end('SIGTERM')).exitCode, 0);
});

/** Changes a byte in the middle of a log. */
function damage(whole: Buffer): { readonly damaged: Buffer; readonly at: number } {
  const damaged = Buffer.from(whole);
  const at = damaged.indexOf(`node-${NODES_PER_LIFE / 2}`);
  ok(at > 0);
  damaged.write('X', at);
  return { damaged, at };
}

function zxidOf(log: string): number {
  return Number.parseInt(log.slice('log.'.length), 16);
}
