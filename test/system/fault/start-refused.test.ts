/** Conditions under which a server does not start, and their detection by `okapi doctor`. */
import assert from 'node:assert/strict';
import { mkdir, readdir, symlink, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import path from 'node:path';
import { test } from 'node:test';
import { freePort } from '../../support/free-port.ts';
import { skipWithoutOkapi } from '../../support/okapi-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { runOkapiTool } from '../../support/tool-run.ts';
import { OkapiRun } from './okapi-run.ts';

type Case = {
  readonly name: string;
  /** Creates the faulty state in a folder. Returns lines of zoo.cfg. */
  prepare(folder: string, port: number): Promise<Readonly<Record<string, string>>>;
  /** 1 for a problem of this machine, 2 for one of the configuration. */
  readonly exitCode: 1 | 2;
  readonly says: RegExp;
};

const CASES: readonly Case[] = [
  {
    name: 'a link to a disk that is not mounted',
    prepare: async (folder) => {
      await symlink(path.join(folder, 'mnt/zk'), path.join(folder, 'link'));
      return { dataDir: path.join(folder, 'link') };
    },
    exitCode: 1,
    says: /link is a link to .*mnt\/zk, which does not exist; mount the disk/,
  },
  {
    name: 'an address of another machine in its server line',
    prepare: async (folder) => {
      await writeFile(path.join(folder, 'data/myid'), '1\n');
      return {
        // The address is reserved for documentation. No machine has it, and nothing is sent to it.
        'server.1': `192.0.2.1:${await freePort()}:${await freePort()}`,
        'server.2': `127.0.0.1:${await freePort()}:${await freePort()}`,
        initLimit: '5',
        syncLimit: '5',
        electionPortBindRetry: '1',
      };
    },
    exitCode: 1,
    says: /does not have its address 192\.0\.2\.1; write 2 to myid.* or, .* quorumListenOnAllIPs=true/,
  },
  {
    name: 'a comment behind a directory',
    prepare: async (folder) => ({ dataDir: `${path.join(folder, 'data')} # snapshots` }),
    exitCode: 2,
    says: /names the directory .*: a comment needs a line of its own/,
  },
  {
    name: 'data one level below',
    prepare: async (folder) => {
      await mkdir(path.join(folder, 'data/zk/version-2'), { recursive: true });
      await writeFile(path.join(folder, 'data/zk/version-2/log.1'), '');
      return {};
    },
    exitCode: 1,
    says: /there is no data in .*data, but there is in .*data\/zk; write dataDir=/,
  },
];

for (const { name, prepare, exitCode, says } of CASES) {
  test(`okapi server does not start with ${name}, and changes no files`, {
    skip: skipWithoutOkapi(),
  }, async (t) => {
    const temp = await makeTempDir('start-refused');
    t.after(() => temp.remove());
    const dataDir = path.join(temp.path, 'data');
    await mkdir(dataDir);
    const port = await freePort();
    const config = await prepare(temp.path, port);
    const before = await readdir(temp.path, { recursive: true });
    const run = await OkapiRun.start(t, { dataDir, port, config });
    const end = await run.whenEnded();
    assert.equal(end.exitCode, exitCode, end.output);
    assert.match(end.output, says);
    assert.deepEqual(await readdir(temp.path, { recursive: true }), before);

    const lines = { dataDir, clientPort: `${port}`, clientPortAddress: '127.0.0.1', ...config };
    const zooCfg = path.join(temp.path, 'zoo.cfg');
    const text = Object.entries(lines).map(([key, value]) => `${key}=${value}\n`);
    await writeFile(zooCfg, text.join(''));
    const doctor = await runOkapiTool(['doctor', zooCfg]);
    assert.equal(doctor.exitCode, 1);
    assert.match(doctor.out.join(' '), says);
    assert.match(doctor.out.at(-1)!, /^okapi server would not start/);
  });
}

test('okapi server does not start when its port is in use, and okapi doctor reports it', {
  skip: skipWithoutOkapi(),
}, async (t) => {
  const temp = await makeTempDir('start-refused');
  t.after(() => temp.remove());
  const other = createServer((socket) => socket.end('HTTP/1.1 400 Bad Request\r\n\r\n'));
  await new Promise<void>((resolve) => other.listen(0, '127.0.0.1', resolve));
  t.after(() => other.close());
  const { port } = other.address() as { port: number };
  const run = await OkapiRun.start(t, { dataDir: temp.path, port });
  const { exitCode, output } = await run.whenEnded();
  assert.equal(exitCode, 1, output);
  const says = /port \d+ at 127\.0\.0\.1 for clients \(clientPort\) is in use by another process/;
  assert.match(output, says);
  const zooCfg = path.join(temp.path, 'zoo.cfg');
  await writeFile(
    zooCfg,
    `dataDir=${temp.path}\nclientPort=${port}\nclientPortAddress=127.0.0.1\n`,
  );
  assert.match((await runOkapiTool(['doctor', zooCfg])).out.join('\n'), says);
});

test('okapi server starts standalone when myid is -1', { skip: skipWithoutOkapi() }, async (t) => {
  const temp = await makeTempDir('start-myid');
  t.after(() => temp.remove());
  await writeFile(path.join(temp.path, 'myid'), '-1\n');
  const run = await OkapiRun.start(t, { dataDir: temp.path, port: await freePort() });
  await run.whenServing();
  assert.equal((await run.end('SIGTERM')).exitCode, 0);
});
