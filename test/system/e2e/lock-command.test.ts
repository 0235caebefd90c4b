/** `okapi lock` with real processes, signals and a terminal. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { after, before, describe, type TestContext, test } from 'node:test';
import { GuardedProgram } from '../../../cli/data/lock/io/guarded-program.ts';
import { ProcessTree } from '../../../cli/data/lock/io/process-tree.ts';
import { parseAcl } from '../../../cli/data/node/acl-operand.ts';
import { connect, type OkapiClient } from '../../../client/index.ts';
import { Lock, ReadWriteLock } from '../../../client/recipes/index.ts';
import { failReads } from '../../support/fail-reads.ts';
import {
  assertCutEndsAll,
  isRunning,
  SKIP_LOCK,
  STUBBORN,
  start,
  startLock,
} from '../../support/lock-run.ts';
import { OKAPI_MAIN, startOkapi } from '../../support/okapi-server.ts';
import { TcpProxy } from '../../support/tcp-proxy.ts';
import { makeFolder } from '../../support/temp-dir.ts';
import type { TestServer } from '../../support/test-server.ts';
import { until } from '../../support/until.ts';

describe('okapi lock', { skip: SKIP_LOCK, timeout: 120_000, concurrency: 3 }, () => {
  let server: TestServer;
  let client: OkapiClient;
  before(async () => {
    server = await startOkapi({ config: { tickTime: '500' } });
    client = await connect(`${server.host}:${server.port}`);
  });
  after(async () => {
    await client.close();
    await server.stop();
  });
  const okapi = (t: TestContext, args: readonly string[], port = server.port) =>
    startLock(t, port, args);

  test('a cut connection ends all processes before another client has the lock', (t) =>
    assertCutEndsAll(t, server, client));

  test('its znodes take the ACL of the nearest ancestor, or that of --acl', async (t) => {
    const shared = parseAcl('ip:127.0.0.1:cdrwa');
    await client.create('/team', null, { acl: shared });
    await client.create('/no-writer', null, { acl: parseAcl('world:anyone:cdr') });
    const refused = await okapi(t, ['/no-writer/a', '--', 'true']).ended;
    assert.equal(refused.code, 1);
    assert.match(refused.errors, /nobody could write the new znode; .* with --acl/);
    assert.deepEqual(await client.getChildren('/no-writer'), []);
    for (const [top, ...more] of [['/team'], ['/no-writer', '--acl', 'ip:127.0.0.1:cdrwa']]) {
      const script = 'echo "$OKAPI_LOCK_SEQUENCER."; exec sleep 60';
      const run = okapi(t, [`${top}/a/b`, ...more, '--', 'sh', '-c', script]);
      const holder = (await run.printed(/(\S+)\./))[1]!;
      for (const path of [`${top}/a`, `${top}/a/b`, holder])
        assert.deepEqual((await client.getACL(path)).acl, shared);
      run.child.kill('SIGTERM');
      await run.ended;
    }
  });

  for (const signal of ['SIGKILL', 'SIGSTOP'] as const) {
    test(`the command ends in time after ${signal} to okapi`, async (t) => {
      const run = okapi(t, [`/${signal}`, '--session-timeout', '4', '--', 'sh', '-c', STUBBORN]);
      const pids = await run.pids();
      run.child.kill(signal);
      await new Lock(client, `/${signal}`).acquire();
      assert.deepEqual(pids.filter(isRunning), []);
      run.child.kill('SIGCONT');
      assert.equal((await run.ended).code, signal === 'SIGSTOP' ? 75 : null);
    });
  }

  test('the command ends before the release if the guard is killed', async (t) => {
    const run = okapi(t, ['/guard', '--', 'sh', '-c', STUBBORN]);
    const pids = await run.pids();
    const { pid } = run.child;
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'latin1').match(/\d+/g)!;
    process.kill(children.map(Number).find((it) => it !== pids[0])!, 'SIGKILL');
    await new Lock(client, '/guard').acquire();
    assert.deepEqual(pids.filter(isRunning), []);
    const { code, errors } = await run.ended;
    assert.equal(code, 75);
    assert.match(errors, /the guard process has ended with SIGKILL/);
  });

  test('a process that cannot be found keeps the lock also if the guard is killed', async (t) => {
    const unseen = '(setsid env -i sleep 6 20>&15 15>&- & echo $!.)';
    const run = okapi(t, ['/unseen', '--', 'bash', '-c', unseen]);
    const sleeper = Number((await run.printed(/(\d+)\./))[1]);
    await run.reported(/holding \/unseen/);
    const { pid } = run.child;
    const [guard] = readFileSync(`/proc/${pid}/task/${pid}/children`, 'latin1').match(/\d+/g)!;
    process.kill(Number(guard), 'SIGKILL');
    await new Lock(client, '/unseen').acquire();
    assert.equal(isRunning(sleeper), false);
  });

  const works = 'exec /bin/ps "$@"';
  /** Runs okapi as on a system without /proc, with a script as `ps`. */
  function withPs(t: TestContext, script: string, args: readonly string[]) {
    const folder = makeFolder('ps');
    writeFileSync(
      `${folder}/no-proc.cjs`,
      `const fs = require('fs'), { existsSync } = fs;
      fs.existsSync = (file) => !String(file).startsWith('/proc') && existsSync(file);
      process.env.PATH = __dirname + ':' + process.env.PATH;
      process.execPath = __dirname + '/node';`,
    );
    writeFileSync(`${folder}/ps`, '#!/bin/sh\n. "$0.sh"', { mode: 0o755 });
    // The guard is started through this script.
    writeFileSync(
      `${folder}/node`,
      `#!/bin/sh\nexec "${process.execPath}" -r "${folder}/no-proc.cjs" "$@"`,
      { mode: 0o755 },
    );
    const setPs = (text: string): void => writeFileSync(`${folder}/ps.sh`, text);
    setPs(script);
    const line = [OKAPI_MAIN, 'lock', '-s', `127.0.0.1:${server.port}`, ...args];
    return { ...start(t, `${folder}/node`, line), setPs };
  }

  test('the command is not started if ps fails, prints nothing or hangs', async (t) => {
    for (const script of ['exit 1', 'exit 0', 'exec sleep 60']) {
      const { code, out, errors } = await withPs(t, script, ['/no-ps', 'echo', 'ran']).ended;
      assert.deepEqual([code, out], [1, '']);
      assert.match(errors, /cannot supervise the command, so it was not started: ps /);
    }
  });

  test('while ps fails, signals reach the command and the lock is held', async (t) => {
    const run = withPs(t, works, ['/ps', 'sh', '-c', 'echo runs; exec cat']);
    await run.printed(/runs/);
    run.setPs('exit 1');
    run.child.kill('SIGTERM');
    await run.reported(/holding \/ps, because it is unknown .* ps fails with exit code 1/);
    assert.equal(await new Lock(client, '/ps').tryAcquire(), null);
    run.setPs(works);
    assert.equal((await run.ended).code, 143);
  });

  test('the guard ends the command in time although ps hangs', async (t) => {
    const run = withPs(t, works, [
      '/hangs',
      '--session-timeout',
      '4',
      'sh',
      '-c',
      `trap 'echo passed' TERM; echo $$.; sleep 30 & wait; exec sleep 30`,
    ]);
    const pid = Number((await run.printed(/(\d+)\./))[1]);
    // When okapi passes signals on, it has told the guard of the command.
    run.child.kill('SIGTERM');
    await run.printed(/passed/);
    run.child.kill('SIGSTOP');
    run.setPs('exec sleep 10');
    await new Lock(client, '/hangs').acquire();
    assert.equal(isRunning(pid), false);
    run.setPs(works);
  });

  test('a short loss of the connection is harmless, and a deleted znode is not', async (t) => {
    const proxy = await TcpProxy.start(server);
    t.after(() => proxy.stop());
    const script = 'echo "$OKAPI_LOCK_SEQUENCER."; exec cat';
    const run = okapi(t, ['/deleted', '--lock-delay', '1h', '--', 'sh', '-c', script], proxy.port);
    const [, node] = await run.printed(/(.*)\.\n/);
    proxy.cut();
    await until(() => proxy.openCount > 0);
    run.child.stdin.write('alive\n');
    await run.printed(/alive/);
    await client.delete(node!);
    const { code, errors } = await run.ended;
    assert.equal(code, 75);
    assert.match(errors, /znode was deleted/);
    assert.equal(await new Lock(client, '/deleted').tryAcquire(), null);
  });

  test('a loss that only the release shows is exit code 75', async (t) => {
    const proxy = await TcpProxy.start(server);
    t.after(() => proxy.stop());
    const script = 'echo "$OKAPI_LOCK_SEQUENCER."; exec cat';
    const run = okapi(t, ['/late', '--', 'sh', '-c', script], proxy.port);
    const [, node] = await run.printed(/(.*)\.\n/);
    proxy.stall();
    await client.delete(node!);
    run.child.stdin.end();
    // The guard, which is the last child, is ended just before the release.
    const family = new ProcessTree({ pid: run.child.pid!, variable: 'NO_MARK', socket: '' });
    family.follow();
    await until(() => family.running().length <= 1);
    proxy.resume();
    const { code, errors } = await run.ended;
    assert.equal(code, 75);
    assert.match(errors, /was lost: the holder's znode was deleted; .* exited with 0/);
  });

  test('arguments, input, the token and the exit code pass through', async (t) => {
    const words = ['-Dx=1', '--help', '--', '-n', '', '007', '1e3', '--version', '-Xmx1g', 'a b'];
    const script = 'echo $OKAPI_FENCING_TOKEN; printf "%s|" "$@"; cat; exit 42';
    let lastToken = 0;
    for (const options of [
      ['/pass', '--timeout=60', '--'],
      ['-w', '60', '/pass'],
    ]) {
      const run = okapi(t, [...options, 'sh', '-c', script, 'sh', ...words]);
      run.child.stdin.end('input');
      const { code, out, errors } = await run.ended;
      const [token, rest] = out.split('\n');
      assert.deepEqual([code, rest, errors], [42, `${words.join('|')}|input`, '']);
      assert(Number(token) > lastToken);
      lastToken = Number(token);
    }
  });

  test('each failure of the command has its exit code, and leaves no znode', async (t) => {
    const held = await new ReadWriteLock(client, '/codes/read').read.acquire();
    for (const [args, code, message] of [
      [['-n', '--shared', '/codes/read', '--', 'sh', '-c', 'kill -9 $$'], 137, /^$/],
      [['/codes/free', '--', 'no-such-program'], 127, /not found/],
      [['/codes/free', '--', '/dev/null'], 126, /EACCES/],
    ] as const) {
      const end = await okapi(t, args).ended;
      assert.equal(end.code, code, end.errors);
      assert.match(end.errors, message);
    }
    const left = await new Lock(client, '/codes/read').contenders();
    assert.deepEqual(
      left.map(({ path }) => path),
      [held.sequencer],
    );
    assert.equal(await new Lock(client, '/codes/free').holder(), null);
  });

  test('SIGTERM ends a wait, and a holder passes it on and keeps the lock', async (t) => {
    const script = 'trap "echo term; read x; exit 3" TERM; sleep 60 & echo up; wait';
    const holder = okapi(t, ['/term', '--', 'sh', '-c', script]);
    await holder.printed(/up/);
    holder.child.kill('SIGTERM');
    await holder.printed(/term/);
    const lock = new Lock(client, '/term');
    const waiter = okapi(t, ['/term', '--', 'echo', 'too early']);
    await until(async () => (await lock.contenders()).length >= 2);
    waiter.child.kill('SIGTERM');
    assert.deepEqual(await waiter.ended, { code: 143, out: '', errors: '' });
    holder.child.stdin.end('\n');
    assert.equal((await holder.ended).code, 3);
    assert.equal(await lock.holder(), null);
  });

  /** Resolves when okapi waits for a process that its command has started in this way. */
  async function leave(t: TestContext, path: string, prefix: string) {
    const script = `(${prefix} sh -c 'echo $$.; exec sleep 60' &)`;
    const run = okapi(t, [path, '--', 'bash', '-c', script]);
    const pid = Number((await run.printed(/(\d+)\./))[1]);
    await run.reported(new RegExp(`holding ${path} for .*${pid} \\(\\w+\\).*--close`));
    const holder = await new Lock(client, path).holder();
    assert(holder !== null);
    return { ...run, pid, node: holder.path };
  }

  for (const [mark, prefix] of [
    ['group', '15>&- env -i nohup'],
    ['variable', '15>&- setsid'],
    ['descriptor', 'env -i setsid'],
  ] as const) {
    test(`the lock is held for an orphan that has only the ${mark}`, async (t) => {
      const run = await leave(t, `/${mark}`, prefix);
      process.kill(run.pid);
      assert.equal((await run.ended).code, 0);
      assert.equal(await new Lock(client, `/${mark}`).holder(), null);
    });
  }

  for (const [event, code] of [
    ['SIGTERM', 143],
    ['SIGKILL', null],
    ['loss', 75],
  ] as const) {
    test(`${event} during that wait ends the orphan`, { timeout: 40_000 }, async (t) => {
      const run = await leave(t, `/orphan-${event}`, 'env -i setsid');
      if (event === 'loss') await client.delete(run.node);
      else run.child.kill(event);
      // The orphan has the output, which must close for this.
      assert.equal((await run.ended).code, code);
    });
  }

  test('the lock is held for a child that outlasts a signal', async (t) => {
    const script = `sh -c 'trap "" TERM; echo up; read x'; echo never`;
    const run = okapi(t, ['/outlast', '--', 'sh', '-c', script]);
    await run.printed(/up/);
    run.child.kill('SIGTERM');
    await run.reported(/holding/);
    assert.equal(await new Lock(client, '/outlast').tryAcquire(), null);
    run.child.stdin.end();
    assert.equal((await run.ended).code, 143);
  });

  test('with -o, a daemon goes on without the lock', async (t) => {
    const run = okapi(t, ['-o', '/daemon', 'sh', '-c', 'sleep 60 >/dev/null 2>&1 & echo $!']);
    const { code, out, errors } = await run.ended;
    assert.deepEqual([code, errors, isRunning(Number(out))], [0, '', true]);
    process.kill(Number(out));
    assert.equal(await new Lock(client, '/daemon').holder(), null);
  });

  const hasScript = spawnSync('script', ['--version']).status === 0;
  test('the command has the terminal', { skip: !hasScript && 'no script(1)' }, async (t) => {
    const script = 'trap "exit 5" INT; read x </dev/tty; echo "got $x"; read x';
    const words = [
      process.execPath,
      OKAPI_MAIN,
      'lock',
      '-s',
      `127.0.0.1:${server.port}`,
      '/tty',
      '--',
      'sh',
      '-c',
      script,
    ];
    const command = `exec ${words.map((it) => `'${it}'`).join(' ')}`;
    const run = start(t, 'script', ['-qec', command, '/dev/null']);
    run.child.stdin.write('keys\n');
    await run.printed(/got keys/);
    run.child.stdin.write('\x03\n');
    assert.equal((await run.ended).code, 5);
  });
});

test('a child without any mark stays in the family when its parent has ended', async (t) => {
  const parent = start(t, 'sh', ['-c', 'sleep 60 >/dev/null 2>&1 & echo $!.; read x']);
  const pid = Number((await parent.printed(/(\d+)\./))[1]);
  t.after(() => process.kill(pid));
  const family = new ProcessTree({ pid: parent.child.pid!, variable: 'NO_MARK', socket: '' });
  family.follow();
  parent.child.stdin.end();
  await parent.ended;
  assert.deepEqual(family.running(), [pid]);
});

for (const code of ['EMFILE', 'ENOENT', 'EPERM']) {
  test(`a process stays in the family and is killed if /proc gives ${code}`, {
    skip: SKIP_LOCK,
  }, async (t) => {
    const { child, ended } = start(t, 'sleep', ['60']);
    failReads(t, new RegExp(`^/proc/${child.pid}/`), code);
    const family = new ProcessTree({ pid: child.pid!, variable: 'NO_MARK', socket: '' });
    family.follow();
    assert.deepEqual(family.running(), [child.pid]);
    await family.kill();
    await ended;
    assert.equal(child.signalCode, 'SIGKILL');
  });
}

test('an unexpected error ends the processes before the run ends', {
  skip: SKIP_LOCK,
}, async (t) => {
  const program = new GuardedProgram();
  t.after(() => program.close());
  await program.whenReady();
  const error = new Error('unexpected');
  let pids: number[] = [];
  const end = await program.run({
    command: ['sh', '-c', "trap '' TERM; sleep 60 &"],
    variables: {},
    lease: { signal: new AbortController().signal, remainingMs: () => 60_000 },
    graceMs: 1000,
    awaitsDescendants: true,
    onWaiting: (processes) => {
      pids = processes.map((it) => Number.parseInt(it, 10));
      throw error;
    },
    onLost: () => {},
  });
  assert.deepEqual([end, pids.map(isRunning)], [{ kind: 'unsupervised', error }, [false]]);
});

/** Runs a command under a lease that the test controls, and records the signals to it. */
async function runGuarded(t: TestContext) {
  const program = new GuardedProgram();
  t.after(() => program.close());
  await program.whenReady();
  const lease = { lost: new AbortController(), remainingMs: 60_000 };
  const end = program.run({
    command: ['sleep', '60'],
    variables: {},
    lease: { signal: lease.lost.signal, remainingMs: () => lease.remainingMs },
    graceMs: 1000,
    awaitsDescendants: true,
    onWaiting: () => {},
    onLost: () => {},
  });
  // Not `process.kill`: the guard has the same deadline, and can end the command first.
  const signal = t.mock.method(ProcessTree.prototype, 'signal');
  return { lease, end, firstSignal: () => signal.mock.calls[0]?.arguments[0] };
}

test('the command is killed before the znode of an expired lease can be deleted', async (t) => {
  const { lease, end, firstSignal } = await runGuarded(t);
  lease.remainingMs = 0;
  lease.lost.abort(new Error('unconfirmed'));
  const signal = firstSignal();
  assert.deepEqual([await end, signal], [{ kind: 'lost' }, 'SIGKILL']);
});

test('the command gets no grace if the lease has ended during a suspend', async (t) => {
  const { lease, end, firstSignal } = await runGuarded(t);
  lease.remainingMs = 0;
  assert.deepEqual([await end, firstSignal()], [{ kind: 'lost' }, 'SIGKILL']);
});
