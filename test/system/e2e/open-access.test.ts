import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { READ_ACL_UNSAFE } from '../../../protocol/permission.ts';
import { ChildHandle } from '../../support/child-handle.ts';
import { freePort } from '../../support/free-port.ts';
import { OKAPI_MAIN, startOkapi } from '../../support/okapi-server.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

test('the start and the doctor list what is open, with the stored ACL of /', async (t) => {
  const temp = await makeTempDir('open-access');
  const dataDir = `${temp.path}/data`;
  const server = await startOkapi({ dataDir });
  t.after(async () => {
    await server.stop();
    await temp.remove();
  });
  await until(() => server.log().includes('"open to everybody"'), server.log);
  assert.match(server.log(), /"open":".*client port \d+ .*ACL of \/ grants read write /);
  const client = await connect(`127.0.0.1:${server.port}`);
  await client.setACL('/', READ_ACL_UNSAFE);
  await client.close();
  await server.stop();

  const file = `${temp.path}/zoo.cfg`;
  await writeFile(file, `dataDir=${dataDir}\nclientPort=${server.port}\n`);
  const doctor = await runOkapi(['doctor', file]);
  assert.equal(doctor.exitCode, 0, doctor.stdout);
  assert.match(doctor.stdout, /^open +to everybody: client port \d+ .*ACL of \/ grants read, /m);
});

for (const [title, address, options, hint] of [
  ['points to the doctor', '0.0.0.0', [], / doctor \S+zoo\.cfg$/],
  ['points to the debug log with -D', '0.0.0.0', ['-DskipACL=yes'], /OKAPI_LOG_LEVEL=debug/],
  ['is absent on loopback', '127.0.0.1', [], null],
] as const) {
  test(`the one warning of a text log about open ports ${title}`, async (t) => {
    const temp = await makeTempDir('open-access');
    const [file, port] = [`${temp.path}/zoo.cfg`, await freePort()];
    await writeFile(
      file,
      `dataDir=${temp.path}/d\nclientPort=${port}\nclientPortAddress=${address}`,
    );
    // The test runner sets socket threads by a -D option.
    const env = { ...process.env, NODE_OPTIONS: '' };
    const args = [OKAPI_MAIN, 'server', '--log=text', ...options, file];
    const server = new ChildHandle(spawn(process.execPath, args, { stdio: 'pipe', env }));
    t.after(() => server.end().then(() => temp.remove()));
    await server.untilLog(/Ctrl-C stops it/);
    assert.doesNotMatch(server.log, /open to everybody|more open than|\\"/);
    const warnings = server.log.match(/ warn .* without credentials.*/g) ?? [];
    assert.equal(warnings.length, hint === null ? 0 : 1, server.log);
    if (hint === null) return;
    assert.match(warnings[0]!, new RegExp(` port ${port} `));
    assert.match(warnings[0]!, hint);
  });
}
