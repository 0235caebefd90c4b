import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { mkdir, rm, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { watchFiles, watchTls } from '../../../../../security/tls/io/watch-tls.ts';
import { KeyStoreError } from '../../../../../security/tls/key-store-error.ts';
import type { TlsContext, TlsSettings } from '../../../../../security/tls/tls-settings.ts';
import { renameFile } from '../../../../../storage/io/file-system.ts';
import { EventQueue } from '../../../../support/event-queue.ts';
import { NEEDS_LINKS } from '../../../../support/platform.ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';
import { readTlsVector } from '../../../../support/vectors/tls/tls-vectors.ts';

const SERVER = pemOf('server');
const CLIENT = pemOf('client');

function pemOf(name: string): string {
  return `${readTlsVector(`${name}-pkcs8.pem`)}${readTlsVector(`${name}-chain.pem`)}`;
}

async function makeFolder(t: TestContext): Promise<string> {
  const folder = await makeTempDir('watch-tls');
  t.after(() => folder.remove());
  return folder.path;
}

/** Replaces a file at once, so that no reader sees a part of it. */
async function replace(file: string, content: string): Promise<void> {
  await writeFile(`${file}.new`, content);
  await renameFile(`${file}.new`, file);
}

/** Watches a key store. Returns functions that wait for the next event of each kind. */
function watch(t: TestContext, file: string) {
  const settings: TlsSettings = {
    keyStore: { path: file, type: null, password: '' },
    trustStore: null,
    minVersion: 'TLSv1.2',
    maxVersion: 'TLSv1.3',
    cipherSuites: null,
  };
  const emitter = new EventEmitter<{ change: [TlsContext]; problem: [string] }>();
  const events = {
    onChange: (context: TlsContext) => emitter.emit('change', context),
    onProblem: (message: string) => emitter.emit('problem', message),
  };
  const stop = watchTls(settings, events, 5);
  t.after(stop);
  // The watch does not keep the process running, so the test has to.
  const timer = setInterval(() => {}, 1000);
  t.after(() => clearInterval(timer));
  return {
    stop,
    emitter,
    async nextSubject(): Promise<string> {
      const [context] = await once(emitter, 'change');
      return new X509Certificate(context.cert).subject;
    },
    async nextProblem(): Promise<string> {
      return (await once(emitter, 'problem'))[0];
    },
  };
}

test('watchTls reports a file that is written in place', async (t) => {
  const file = path.join(await makeFolder(t), 'server.pem');
  await writeFile(file, SERVER);
  const { nextSubject } = watch(t, file);
  await writeFile(file, CLIENT);
  assert.match(await nextSubject(), /CN=client/);
  await writeFile(file, SERVER);
  assert.match(await nextSubject(), /CN=localhost/);
});

test('watchTls reports a secret of Kubernetes that is replaced', {
  skip: NEEDS_LINKS,
}, async (t) => {
  const folder = await makeFolder(t);
  const inFolder = (name: string): string => path.join(folder, name);
  for (const [version, content] of [
    ['..1', SERVER],
    ['..2', CLIENT],
  ] as const) {
    await mkdir(inFolder(version));
    await writeFile(path.join(folder, version, 'tls.pem'), content);
  }
  await symlink('..1', inFolder('..data'));
  await symlink('..data/tls.pem', inFolder('tls.pem'));
  const { nextSubject } = watch(t, inFolder('tls.pem'));
  await symlink('..2', inFolder('..data_tmp'));
  await renameFile(inFolder('..data_tmp'), inFolder('..data'));
  assert.match(await nextSubject(), /CN=client/);
});

test('watchTls reports a problem once, and the next valid content', async (t) => {
  const file = path.join(await makeFolder(t), 'server.pem');
  await writeFile(file, SERVER);
  const { emitter, nextProblem, nextSubject } = watch(t, file);
  const problems: string[] = [];
  emitter.on('problem', (message) => problems.push(message));
  await replace(file, SERVER.slice(0, -10));
  assert.match(await nextProblem(), /server\.pem \(keyStore\.location\): .+ no end; /);
  await rm(file);
  assert.match(await nextProblem(), /ENOENT/);
  await replace(file, CLIENT);
  assert.match(await nextSubject(), /CN=client/);
  assert.equal(problems.length, 2);
});

test('watchTls reports nothing after it is stopped', async (t) => {
  const file = path.join(await makeFolder(t), 'server.pem');
  await writeFile(file, SERVER);
  const stopped = watch(t, file);
  const other = watch(t, file);
  stopped.emitter.on('change', () => assert.fail('an event after the end'));
  stopped.stop();
  await writeFile(file, CLIENT);
  assert.match(await other.nextSubject(), /CN=client/);
});

test('watchFiles retries a file that could not be opened, and reports that once', async (t) => {
  const file = path.join(await makeFolder(t), 'revoked.pem');
  const failure = new KeyStoreError('UNREADABLE', 'EACCES', 'check the permissions');
  let attempts = 0;
  const load = async (): Promise<string> => (++attempts > 3 ? 'read' : Promise.reject(failure));
  const events = new EventQueue<string>();
  t.after(watchFiles([file], load, { onChange: events.push, onProblem: events.push }, 5));
  const timer = setInterval(() => {}, 1000);
  t.after(() => clearInterval(timer));
  await replace(file, 'a list');
  assert.deepEqual([await events.next(), await events.next()], [failure.message, 'read']);
});
