import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { readdir } from 'node:fs/promises';
import path from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { digestOf } from '../../../../../lib/io/lock/lock-socket.ts';
import { ChildHandle } from '../../../../support/child-handle.ts';

const MODULE = new URL(
  `../../../../../lib/io/lock/process-lock${path.extname(import.meta.url)}`,
  import.meta.url,
);
const PROGRAM = `
  import net from 'node:net';
  import { findLockHolder, takeLock } from ${JSON.stringify(MODULE)};
  const [, platform, name] = process.argv;
  Object.defineProperty(process, 'platform', { value: platform });
  const options = { subject: 'it', isOptional: true };
  let lock;
  const steps = {
    take: async () => (lock = await takeLock(name, options)).kind,
    release: () => lock.release(),
    find: async () => (await findLockHolder(name, options) ?? { pid: 'free' }).pid,
    fail: (code) => {
      net.Server.prototype.listen = net.Socket.prototype.connect = function () {
        process.nextTick(() => this.emit('error', Object.assign(new Error(), { code, syscall: 'socket' })));
        return this;
      };
    },
  };
  process.on('message', async ([step, value]) => {
    try { process.send([await steps[step](value)]); } catch (error) { process.send([error.message]); }
  });
  process.send('ready');`;

type Contender = { readonly handle: ChildHandle; run(...step: string[]): Promise<unknown> };

// Linux can also run the method of macOS.
for (const platform of process.platform === 'linux' ? ['linux', 'darwin'] : [process.platform]) {
  async function start(t: TestContext, name: string): Promise<Contender> {
    const child = spawn(process.execPath, ['--input-type=module', '-e', PROGRAM, platform, name], {
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
    });
    const handle = new ChildHandle(child);
    t.after(() => handle.kill('SIGKILL'));
    await once(child, 'message');
    const run = async (...step: string[]): Promise<unknown> => {
      child.send(step);
      return (await once(child, 'message'))[0][0];
    };
    return { handle, run };
  }
  const startPair = (
    t: TestContext,
    name: string = randomUUID(),
  ): Promise<[Contender, Contender]> => Promise.all([start(t, name), start(t, name)]);

  describe(`a lock on ${platform}`, () => {
    test('goes to exactly one of several contenders, after a release and after a kill', async (t) => {
      const name = randomUUID();
      const all = await Promise.all([1, 2, 3, 4].map(() => start(t, name)));
      for (let round = 1; all.length > 0; round++) {
        const results = await Promise.all(all.map((it) => it.run('take')));
        assert.deepEqual(
          results.filter((it) => it !== 'holder'),
          ['own'],
        );
        const at = results.indexOf('own');
        assert.equal(await all[0]!.run('find'), all[at]!.handle.pid);
        if (round % 10 === 0) await all.splice(at, 1)[0]!.handle.kill('SIGKILL');
        else await all[at]!.run('release');
      }
      const last = await start(t, name);
      assert.equal(await last.run('find'), 'free');
      assert.equal(await last.run('take'), 'own');
      await last.run('release');
      if (platform === 'darwin') assert(!`${await readdir('/tmp')}`.includes(digestOf(name)));
    });

    test('with a long name stays with a paused holder', {
      skip: platform === 'win32' && 'Windows has no SIGSTOP',
    }, async (t) => {
      const [first, second] = await startPair(t, randomUUID().repeat(4));
      assert.equal(await first.run('take'), 'own');
      await first.handle.kill('SIGSTOP');
      assert.equal(await second.run('take'), 'holder');
      assert.equal(await second.run('find'), first.handle.pid);
    });

    test('is neither taken nor free without a free descriptor', async (t) => {
      const [first, second] = await startPair(t);
      await first.run('take');
      await second.run('fail', 'EMFILE');
      assert.match(`${await second.run('take')}`, /^cannot lock it: .*EMFILE/);
      assert.match(`${await second.run('find')}`, /^cannot check whether it is in use: .*EMFILE/);
    });

    test('is skipped with a warning in a sandbox, unless a holder can be seen', async (t) => {
      const [first, second] = await startPair(t);
      await second.run('fail', 'EAFNOSUPPORT');
      assert.equal(await second.run('take'), 'own');
      await second.handle.untilLog(/cannot lock it: .*a second process is not refused/);
      await first.run('take');
      if (platform === 'linux') assert.equal(await second.run('take'), 'holder');
    });
  });
}
