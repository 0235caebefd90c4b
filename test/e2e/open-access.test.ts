import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { connect } from '../../client/io/connect.ts';
import { READ_ACL_UNSAFE } from '../../protocol/permission.ts';
import { startOkapi } from '../support/okapi-server.ts';
import { runOkapi } from '../support/run-okapi.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';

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
