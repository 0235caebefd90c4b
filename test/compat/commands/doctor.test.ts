import assert from 'node:assert/strict';
import { copyFile, mkdir } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { CreateMode } from '../../../protocol/create-mode.ts';
import { skipWithoutApache, startApache } from '../../support/apache-server.ts';
import { fingerprintOf } from '../../support/fingerprint.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { skipWithoutOkapi, startOkapi } from '../../support/okapi-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { runOkapiTool, type ToolRun } from '../../support/tool-run.ts';

const CONFIG = { extendedTypesEnabled: 'true', tickTime: '2000' };

type Total = { starts: boolean; zxid: string; znodes: number; errors: number; warnings: number };

function totalOf({ out }: ToolRun): Total {
  return JSON.parse(out.at(-1)!) as Total;
}

/** Returns the zxid and the node count in `srvr`. */
async function stateOf(port: number): Promise<{ zxid: string; nodeCount: number }> {
  const answer = await fourLetterWord(port, 'srvr');
  const zxid = /^Zxid: (0x[0-9a-f]+)$/m.exec(answer)?.[1] ?? '';
  return { zxid, nodeCount: Number(/^Node count: (\d+)$/m.exec(answer)?.[1]) };
}

test('okapi doctor reports before a takeover what the server will serve', {
  skip: skipWithoutApache() || skipWithoutOkapi(),
}, async (t) => {
  const temp = await makeTempDir('doctor');
  t.after(() => temp.remove());
  const dataDir = path.join(temp.path, 'data');
  // Apache's server would let every user read its files, which is a warning.
  await mkdir(dataDir, { mode: 0o750 });
  const apache = await startApache({ dataDir, config: CONFIG });
  t.after(() => apache.stop());
  const zooCfg = path.join(temp.path, 'zoo.cfg');
  await copyFile(apache.configFile, zooCfg);
  const zk = await connect({ servers: `127.0.0.1:${apache.port}`, sessionTimeoutMs: 40_000 });
  for (let i = 0; i < 30; i++) await zk.create(`/n${i}`, Buffer.from(`${i}`));
  await zk.create('/eph', null, { mode: CreateMode.EPHEMERAL });
  await zk.create('/ttl', null, { mode: CreateMode.PERSISTENT_WITH_TTL, ttlMs: 3_600_000 });

  const beside = await runOkapiTool(['doctor', zooCfg]);
  assert.equal(beside.exitCode, 0, beside.out.join('\n'));
  assert.match(beside.out.join('\n'), /^warning {2}running server: a server answers at 127/m);
  assert.match(beside.out.join('\n'), /^warning {2}Apache ZooKeeper: javax.net.ssl.trustStore is/m);
  assert.match(beside.out.at(-1)!, /^okapi server would start: 2 warnings$/);

  await apache.kill('SIGKILL');
  const before = await fingerprintOf(dataDir);
  const predicted = totalOf(await runOkapiTool(['doctor', zooCfg, '--json']));
  assert.deepEqual(await fingerprintOf(dataDir), before);
  assert.equal(predicted.starts, true);
  assert.equal(predicted.errors + predicted.warnings, 0);

  const okapi = await startOkapi({ dataDir, config: CONFIG });
  t.after(() => okapi.stop());
  const { zxid, nodeCount } = await stateOf(okapi.port);
  // ZooKeeper counts the root twice.
  assert.deepEqual([zxid, nodeCount], [predicted.zxid, predicted.znodes + 1]);

  const running = await runOkapiTool(['doctor', zooCfg]);
  assert.match(
    running.out.join('\n'),
    /^note {5}running server: an Okapi server uses .* \(process \d+\)/m,
  );
  assert.equal(running.exitCode, 0);
  await zk.close();
});
