/**
 * `okapi vip` tells IPVS of real servers through `ipvsadm`, for which a recorder stands. A machine
 * has one agent with virtual servers, so this test needs a layer that runs one file at a time.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:net';
import { test } from 'node:test';
import { ChildHandle } from '../../../support/child-handle.ts';
import { freePort } from '../../../support/free-port.ts';
import { inRepository } from '../../../support/repository.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';
import { until } from '../../../support/until.ts';

const OKAPI = inRepository('dist/cli/main.js');
const IPVSADM = inRepository('dist/test/support/ipvsadm.js');
const VIP = '-t 192.0.2.100:80';

async function listen(port: number): Promise<Server> {
  const server = createServer((socket) => socket.destroy()).listen(port, '127.0.0.1');
  await once(server, 'listening');
  return server;
}

test('okapi vip keeps the table of IPVS as the real servers are', async (t) => {
  const dir = await makeTempDir('ipvs');
  t.after(() => dir.remove());
  const record = `${dir.path}/record`;
  await writeFile(record, '{"lines":[],"table":[]}');
  const script = `#!/bin/sh\nexec "${process.execPath}" "${IPVSADM}" "$@"\n`;
  await writeFile(`${dir.path}/ipvsadm`, script, { mode: 0o755 });
  const metrics = await freePort();
  const ports = [await freePort(), await freePort()];
  const servers = await Promise.all(ports.map(listen));
  t.after(() => {
    for (const server of servers) server.close();
  });
  const real = ports.map((port, at) => {
    return `real_server 127.0.0.1 ${port} {\n weight ${at + 1}\n TCP_CHECK {\n }\n }`;
  });
  await writeFile(
    `${dir.path}/ka.conf`,
    `@okapi metrics ${metrics}
    virtual_server 192.0.2.100 80 {
      protocol TCP
      delay_loop 0.1
      retry 0
      persistence_timeout 50
      ${real.join('\n')}
    }`,
  );
  const env = {
    ...process.env,
    PATH: `${dir.path}:${process.env['PATH']}`,
    OKAPI_IPVS_RECORD: record,
  };
  const args = [OKAPI, 'vip', '-C', '-f', `${dir.path}/ka.conf`];
  const agent = new ChildHandle(spawn(process.execPath, args, { env }));
  t.after(() => agent.end());
  const [one, two] = ports.map((port) => `${VIP} -r 127.0.0.1:${port}`);
  /** Waits for the lines of a change. */
  const untilRecorded = async (...lines: readonly string[]): Promise<void> => {
    let found: readonly string[] = [];
    await until(
      async () => {
        found = JSON.parse(await readFile(record, 'utf8')).lines;
        return found.length >= lines.length;
      },
      () => `${found.join('\n')}\n${agent.log}`,
    );
    assert.deepEqual(found.slice(-lines.length), lines);
  };
  const start = [`-A ${VIP} -s wlc -p 50`, `-a ${one} -m -w 1`, `-a ${two} -m -w 2`];
  await untilRecorded(...start);
  servers[1]!.close();
  await untilRecorded(...start, `-d ${two}`);
  const labels = `virtual_server="[192.0.2.100]:tcp:80",real_server="[127.0.0.1]:tcp:${ports[1]}"`;
  const reply = await fetch(`http://127.0.0.1:${metrics}/metrics`);
  assert.ok((await reply.text()).includes(`okapi_vip_real_server_up{${labels}} 0\n`));
  servers[1] = await listen(ports[1]!);
  await untilRecorded(...start, `-d ${two}`, `-a ${two} -m -w 2`);
  await agent.end();
  assert.equal(agent.exitText, 'exit code 0');
  await untilRecorded(...start, `-d ${two}`, `-a ${two} -m -w 2`, `-D ${VIP}`);
});
