import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { READ_ACL_UNSAFE } from '../../../protocol/permission.ts';
import { ChildHandle } from '../../support/child-handle.ts';
import { freePort } from '../../support/free-port.ts';
import { OKAPI_MAIN, startOkapi } from '../../support/okapi-server.ts';
import { REPOSITORY } from '../../support/repository.ts';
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
  assert.match(server.log(), /"open":".*port \d+ \(sessions, all rights on \/, status/);
  const client = await connect(`127.0.0.1:${server.port}`);
  await client.setACL('/', READ_ACL_UNSAFE);
  await client.close();
  await server.stop();

  const file = `${temp.path}/zoo.cfg`;
  await writeFile(file, `dataDir=${dataDir}\nclientPort=${server.port}\n`);
  const doctor = await runOkapi(['doctor', file]);
  assert.equal(doctor.exitCode, 0, doctor.stdout);
  assert.match(
    doctor.stdout,
    /^open +port \d+ \(sessions, read on \/, status\); .* okapi secure$/m,
  );
});

for (const [title, line, isOpen] of [
  ['zoo.cfg.example', '', true],
  ['a client port on loopback', 'clientPortAddress=127.0.0.1', false],
] as const) {
  test(`the start and the doctor print no warning and only short lines with ${title}`, async (t) => {
    const temp = await makeTempDir('open-access');
    const [file, port] = [`${temp.path}/zoo.cfg`, await freePort()];
    const sample = await readFile(`${REPOSITORY}/zoo.cfg.example`, 'utf8');
    await writeFile(file, `${sample.replace(/^clientPort=.*/m, `clientPort=${port}`)}\n${line}\n`);
    const examine = async (): Promise<void> => {
      const { stdout } = await runOkapi(['doctor', 'zoo.cfg'], { cwd: temp.path });
      assert.match(stdout, /^okapi server would start: no problems found$/m);
      assert.doesNotMatch(stdout, /^.{131}/m);
    };
    await examine();
    const args = [OKAPI_MAIN, 'server', '--log=text', file];
    const server = new ChildHandle(
      spawn(process.execPath, args, { stdio: 'pipe', cwd: temp.path }),
    );
    t.after(() => server.end().then(() => temp.remove()));
    await server.untilLog(/Ctrl-C stops it/);
    assert.doesNotMatch(server.log, / (warn|error) |open to everybody|\\"/);
    assert.equal(server.log.includes(`Port ${port} can be used from other machines`), isOpen);
    await examine();
  });
}
