import assert from 'node:assert/strict';
import { Socket } from 'node:net';
import { test } from 'node:test';
import { systemDiskPorts } from '../../../../../cli/files/io/system-disk-ports.ts';
import { DirectoryLock } from '../../../../../storage/io/directory-lock.ts';
import { makeFolder } from '../../../../support/temp-dir.ts';
import { contextOf, KeptOutput } from '../../../../support/tool-run.ts';

test('a directory whose lock cannot be checked counts as in use', async (t) => {
  const directory = makeFolder('unchecked-lock');
  const ports = systemDiskPorts(contextOf(new KeptOutput()));
  assert.equal(await ports.directoryUser(directory), null);
  const lock = await DirectoryLock.acquire(directory);
  t.after(() => new Promise<void>((resolve) => lock.release(resolve)));
  t.mock.method(Socket.prototype, 'connect', function (this: Socket) {
    return this.destroy(Object.assign(new Error(), { code: 'EMFILE', syscall: 'connect' }));
  });
  assert.match(`${await ports.directoryUser(directory)}`, /^perhaps a process; cannot .*EMFILE/);
});
