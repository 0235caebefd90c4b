import assert from 'node:assert/strict';
import { test } from 'node:test';
import { InProcessPort } from '../../../../support/in-process-port.ts';
import { TcpProxy } from '../../../../support/tcp-proxy.ts';
import { BOB, InProcessConsole, listen } from './console-cases.ts';

test('it opens a new session with its login after the old one has expired', async (t) => {
  const server = await InProcessPort.start({
    config: { maxSessionTimeout: '4000', tickTime: '200' },
  });
  const proxy = await TcpProxy.start(server);
  t.after(() => Promise.all([proxy.stop(), server.stop()]));
  const run = await new InProcessConsole(t, ['-s', proxy.address, ...BOB]).logIn();
  const acl = [{ scheme: 'auth', id: '', perms: 31 }];
  await run.json('changes', { changes: [{ op: 'create', path: '/own', acl }] });
  const next = await listen(t, run, 'path=/own');
  await proxy.stop();
  await next(/"unavailable".*cannot connect/);
  assert.match(await run.outcome('me'), /^200 /);
  await proxy.accept();
  await next(/"\/own","stat":\{/);
  await run.json('rows?path=/own');
});
