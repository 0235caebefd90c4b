/** `okapi shell` as a process. `compat/commands/shell.test.ts` compares it with zkCli. */
import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { type ProgramResult, runProgram } from '../../support/program.ts';
import { okapiOutput } from '../../support/run-okapi.ts';
import { OKAPI } from '../../support/targets.ts';

const ZKCLI_SH = path.resolve(import.meta.dirname, '../../../../cli/container/bin/zkCli.sh');

function zkCli(args: readonly string[]): Promise<ProgramResult> {
  return runProgram({ command: ZKCLI_SH, args, timeoutMs: 60_000 });
}

test('the zkCli.sh of the image runs probes, and its earlier forms', {
  skip: OKAPI.skip,
}, async (t) => {
  const server = `127.0.0.1:${(await OKAPI.start(t)).port}`;
  const lastLine = async (...words: string[]): Promise<string | undefined> => {
    const { exitCode, stdout, stderr } = await zkCli(['-server', server, ...words]);
    assert.equal(exitCode, 0, stderr);
    return stdout.trimEnd().split('\n').at(-1);
  };
  await lastLine('create', '/a/b', 'two words', '--parents');
  assert.equal(await lastLine('get', '/a/b'), 'two words');
  assert.equal(await lastLine('ls'), '[a, zookeeper]');
  await lastLine('rmr', '/a');
  await lastLine('setAcl', '/zookeeper/quota', 'world:anyone:r,ip:127.0.0.1:cdrwa');
  assert.equal(await lastLine('-r', '-timeout', '9000', 'ls', '/'), '[zookeeper]');
  const option = await zkCli(['-server', server, 'create', '/d', '-Dkey=value']);
  assert.match(option.stderr, /Unrecognized option: -Dkey=value/);

  // As after zkCli, an ephemeral znode stays until its session expires, unless the script quits.
  await okapiOutput(['shell', '-server', server], { input: 'create -e /closed\nquit\n' });
  await okapiOutput(['shell', '-server', server], {
    input: 'create -e /closed\nexit\ncreate /closed\n',
  });
  await lastLine('create', '-e', '/left');
  const client = await connect(server);
  t.after(() => client.close());
  assert.deepEqual((await client.getChildren('/')).toSorted(), ['left', 'zookeeper']);
});
