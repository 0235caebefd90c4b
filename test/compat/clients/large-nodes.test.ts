/**
 * Znodes and lists of children that are longer than Java clients accept. Both servers accept them,
 * and the same clients can or cannot read them.
 */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { type ProgramResult, runProgram } from '../../support/program.ts';
import { TARGETS } from '../../support/targets.ts';
import { javaClasspath, SMALL_JVM, skipWithoutJavaSide } from '../java-side.ts';

const PYTHON_FOLDER = path.resolve(import.meta.dirname, '../../../../test/compat/python');
const VENV_PYTHON = path.join(PYTHON_FOLDER, 'target/venv/bin/python');
const CHILD_COUNT = 6000;
/** With these names the list has 1.2 MB. */
const NAME = 'x'.repeat(200);
/**
 * Length of the longest data that fits in a setData of `/data`. The rest is xid, type, path, length
 * and version.
 */
const DATA_BYTES = 0xf_ffff - (8 + 4 + '/data'.length + 4 + 4);

function listByJava(port: number, properties: readonly string[]): Promise<ProgramResult> {
  const main = 'org.apache.zookeeper.ZooKeeperMain';
  const classpath = javaClasspath({ without: 'jline' });
  return runProgram({
    command: 'java',
    args: [
      ...[...SMALL_JVM, ...properties, '-cp', classpath, main],
      ...['-waitforconnection', '-timeout', '5000', '-server', `127.0.0.1:${port}`, 'ls', '/list'],
    ],
    timeoutMs: 60_000,
  });
}

for (const target of TARGETS) {
  test(`${target.name} accepts znodes and lists that Java clients cannot read by default`, {
    skip: target.skip || skipWithoutJavaSide(),
  }, async (t) => {
    const server = await target.start(t);
    const address = `127.0.0.1:${server.port}`;
    const client = await connect({ servers: address });
    t.after(() => client.close());
    await client.create('/data');
    await client.create('/list');
    await client.setData('/data', Buffer.alloc(DATA_BYTES, 'x'));
    const names = Array.from({ length: CHILD_COUNT }, (_, i) => `/list/${NAME}${i}`);
    await Promise.all(names.map((name) => client.create(name)));

    const refused = await listByJava(server.port, []);
    assert.match(refused.stdout + refused.stderr, /ConnectionLoss|Packet len/);
    const listed = await listByJava(server.port, ['-Djute.maxbuffer=4194304']);
    assert.equal(listed.stdout.split(NAME).length - 1, CHILD_COUNT);

    const python = existsSync(VENV_PYTHON) ? VENV_PYTHON : '/usr/bin/python3';
    const args = [path.join(PYTHON_FOLDER, 'long_nodes.py'), address, '/data', '/list'];
    const read = await runProgram({ command: python, args, timeoutMs: 60_000 });
    assert.equal(read.stdout.trim(), `${DATA_BYTES} ${CHILD_COUNT}`, read.stderr);
  });
}
