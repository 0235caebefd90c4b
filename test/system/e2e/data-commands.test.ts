/** One run of each command on znodes as a process. Their cases are in test/unit/cli/data/. */
import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { after, before, describe, test } from 'node:test';
import { promisify } from 'node:util';
import { connect } from '../../../client/index.ts';
import { freePort } from '../../support/free-port.ts';
import { OKAPI_MAIN, startOkapi } from '../../support/okapi-server.ts';
import { okapiOutput, runOkapi } from '../../support/run-okapi.ts';
import type { TestServer } from '../../support/test-server.ts';
import { fill } from '../../unit/cli/data/node/reading-cases.ts';

describe('commands on znodes', () => {
  let server: TestServer;
  let address: string;
  const bash = async (script: string) => {
    const env = { PATH: process.env['PATH'], OKAPI_SERVER: address, LC_ALL: 'C.UTF-8' };
    const okapi = `okapi() { '${process.execPath}' '${OKAPI_MAIN}' "$@"; }`;
    return promisify(execFile)('bash', ['--norc', '-c', `${okapi}; ${script}`], { env });
  };

  before(async () => {
    server = await startOkapi();
    address = `127.0.0.1:${server.port}`;
    const client = await connect(address);
    await fill(client);
    await client.close();
  });
  after(() => server?.stop());

  test('bash runs the printed undo command on the deleted znode, whatever its name', async (t) => {
    const client = await connect(address);
    t.after(() => client.close());
    for (const name of ['a\u202eb', "\u2066it's!\\n $x\u2069", '\u061c\u200f\u2028é']) {
      const path = await client.create(`/${name}`, name);
      const removed = await okapiOutput(['rm', '-r', path, '-s', address]);
      await bash(`${/^to undo: (.*)$/m.exec(removed)![1]} --yes`);
      assert.equal(String((await client.getData(path)).data), name);
      await client.delete(path);
    }
  });

  test('each command runs, and ends by itself', async () => {
    const env = { OKAPI_SERVER: address, EDITOR: 'printf three >' };
    const run = (line: string, input = '') => okapiOutput(line.split(' '), { env, input });
    const steps: readonly [line: string, printed: RegExp, input?: string][] = [
      ['create /r/a one --parents', /^\/r\/a\n$/],
      ['set /r/a -', /^$/, 'two'],
      ['get /r/a', /^two$/],
      ['edit /r/a', /\/r\/a/],
      ['grep three /r', /^\/r\/a:three\n$/],
      ['ls /r', /^a\n$/],
      ['tree /r', /^\/r\n└── a\n$/],
      ['stat /r/a', /^dataLength +5$/m],
      ['find /r', /^\/r\n\/r\/a\n$/],
      ['du /r', /^5\t2\t\/r$/m],
      ['acl /r', /^world:anyone:cdrwa\n$/],
      ['cp -r /r /r2', /copied/],
      ['diff /r /r2', /^$/],
      ['mv /r2 /r3', /moved/],
      ['wait /r2 --gone', /^$/],
      ['quota set /r3 -n 5', /^\/r3 +2 +5 /m],
      ['delete /r3/a', /^$/],
    ];
    for (const [line, printed, input] of steps) assert.match(await run(line, input), printed, line);
    const exported = await run('export /r');
    assert.match(await run('rm -r /r --yes'), /^deleted 2 znodes in \/r\n/);
    assert.match(await run('import', exported), /^imported \/r: 2 created/);
  });

  test('watch prints an event while it runs, and ends after -n', async () => {
    const script = `set -o pipefail; okapi watch /w -n 1 2>&1 | { read -r; okapi create /w >&2; cat; }`;
    assert.match((await bash(script)).stdout, / created +\/w\n$/);
  });

  test('the standard streams pass every byte', () => {
    const input = Buffer.from([0, 255, 10, 13, 200]);
    const run = (...line: string[]) =>
      spawnSync(process.execPath, [OKAPI_MAIN, ...line, '-s', address], { input }).stdout;
    run('create', '/bytes', '-');
    assert.deepEqual(run('get', '/bytes'), input);
  });

  test('OKAPI_SERVER names the server, and -s overrides it', async () => {
    const script = `okapi ls /app; okapi status; OKAPI_SERVER=127.0.0.1:${await freePort()} okapi status -s ${address}`;
    assert.match((await bash(script)).stdout, /^a\na-b\n(.*Mode: standalone\n){2}$/s);
  });

  test('bash completes paths, and nothing when no server answers', async () => {
    const { stdout, stderr } = await bash(`
        eval "$(okapi completion bash | sed 's/env SHELL/SHELL/')"
        tab() {
          COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1))
          # Completion gives up after 1.5 s. A slow attempt without a result proves nothing.
          for _ in 1 2 3 4 5; do
            began=$SECONDS; _okapi_yargs_completions
            [[ -z \${COMPREPLY[*]} && $SECONDS -gt $began ]] || break
          done
          echo "\${COMPREPLY[*]}"
        }
        tab okapi ls -l /app/a; tab okapi get /odd/tw
        tab okapi diff /app 127.0.0.1 : ${server.port}/co
        tab okapi get -s 127.0.0.1 : ${await freePort()} /`);
    assert.equal(stdout, `/app/a/ /app/a-b\n/odd/two\\ words\n${server.port}/copy/\n\n`);
    assert.equal(stderr, '');
  });

  test('a walk ends silently when the reader closes the pipe', async () => {
    const { stdout, stderr } = await bash(
      `set -o pipefail; okapi find /wide -s ${address} | head -1`,
    );
    assert.deepEqual([stdout, stderr], ['/wide\n', '']);
  });
});

test('a command fails immediately with the address when no server listens', async () => {
  const port = await freePort();
  const startMs = performance.now();
  const { exitCode, stderr } = await runOkapi(['ls', '--server', `localhost:${port}`]);
  assert.match(
    stderr,
    new RegExp(`^okapi ls: cannot connect to localhost:${port}: connection refused`),
  );
  assert.equal(exitCode, 1);
  // Much less than the time for which the client would retry.
  assert.ok(performance.now() - startMs < 9_000);
});
