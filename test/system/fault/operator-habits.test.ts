/** What operators and their scripts do to a data directory of Apache's server. */
import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { connect } from '../../../client/io/connect.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { freePort } from '../../support/free-port.ts';
import { OKAPI_MAIN, skipWithoutOkapi } from '../../support/okapi-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { OkapiRun } from './okapi-run.ts';

const OPTIONS = { skip: skipWithoutOkapi(), timeout: 120_000 };

async function setUp(t: TestContext, kind: 'standalone' | 'member' | 'dataLogDir') {
  const temp = await makeTempDir('habits');
  t.after(() => temp.remove());
  const dataDir = path.join(temp.path, 'data');
  const dataLogDir = kind === 'dataLogDir' ? path.join(temp.path, 'logs') : dataDir;
  await mkdir(dataDir);
  await writeFile(path.join(dataDir, 'myid'), '1');
  const member = {
    initLimit: '10',
    syncLimit: '5',
    standaloneEnabled: 'false',
    'server.1': `127.0.0.1:${await freePort()}:${await freePort()}`,
  };
  const config = {
    dataLogDir,
    'snapshot.trust.empty': 'true',
    ...(kind === 'member' ? member : {}),
  };
  const place = { dataDir, port: await freePort(), config };
  const server = `127.0.0.1:${place.port}`;
  const filesOf = async (prefix: 'log' | 'snapshot'): Promise<string[]> => {
    const dir = path.join(prefix === 'log' ? dataLogDir : dataDir, 'version-2');
    const names = (await readdir(dir)).filter((name) => name.startsWith(`${prefix}.`));
    return names.sort((a, b) => zxidOf(a) - zxidOf(b)).map((name) => path.join(dir, name));
  };
  /** Last zxid of the previous run. */
  let earlierZxid = 0;
  const hasSnapshot = async (): Promise<boolean> => {
    const [log, snapshot] = [(await filesOf('log')).at(-1), (await filesOf('snapshot')).at(-1)];
    if (snapshot === undefined) return false;
    if (log === undefined) return true;
    const beginsEpoch = zxidOf(log) % 2 ** 32 === 1;
    return zxidOf(snapshot) >= (beginsEpoch ? earlierZxid : zxidOf(log) - 1);
  };
  return {
    dataDir,
    server,
    checkpoint: path.join(dataDir, 'version-2/checkpoint'),
    commitRecord: path.join(dataDir, 'version-2/committed'),
    filesOf,
    files: async () => [...(await filesOf('log')), ...(await filesOf('snapshot'))],
    /** Resolves when a snapshot replaces all logs but the newest. */
    async whenSnapshot() {
      while (!(await hasSnapshot())) await delay(25, null, { signal: t.signal });
    },
    refusal: async () => (await (await OkapiRun.start(t, place)).whenEnded()).output,
    /** Runs the server, and creates znodes. Returns the names of all that it then has. */
    async live(
      names: readonly string[],
      beforeStop?: () => Promise<void>,
      signal: NodeJS.Signals = 'SIGTERM',
    ) {
      const run = await OkapiRun.start(t, place);
      await run.whenServing();
      if (earlierZxid === 0) await run.whenSnapshot();
      const client = await connect(server);
      for (const name of names) await client.create(`/${name}`, Buffer.from(name));
      const all = await client.getChildren('/');
      await client.close();
      await beforeStop?.();
      earlierZxid = Number(/Zxid: (\w+)/.exec(await fourLetterWord(place.port, 'srvr'))![1]);
      await run.end(signal);
      return all.filter((name) => name !== 'zookeeper').sort();
    },
  };
}

function zxidOf(file: string): number {
  return Number.parseInt(path.extname(file).slice(1), 16);
}

async function removeAll(files: readonly string[]): Promise<void> {
  await Promise.all(files.map((file) => rm(file, { recursive: true })));
}

function okapi(...args: string[]): string {
  const { stdout, stderr } = spawnSync(process.execPath, [OKAPI_MAIN, ...args]);
  return `${stdout}${stderr}`;
}

for (const kind of ['member', 'dataLogDir'] as const) {
  test(
    `the checkpoint overrules neither a restore by copy nor emptying (${kind})`,
    OPTIONS,
    async (t) => {
      const it = await setUp(t, kind);
      await it.live(['good']);
      const copy = new Map<string, Buffer>();
      for (const file of await it.files()) copy.set(file, await readFile(file));
      await it.live(['accident']);
      for (const [files, names] of [
        [copy, ['good']],
        [[], []],
      ] as const) {
        await removeAll(await it.files());
        for (const [file, bytes] of files) await writeFile(file, bytes);
        const output = await it.refusal();
        ok(output.includes(`remove the directory ${it.checkpoint},`), output);
        ok(output.includes('and any file committed beside it'), output);
        await removeAll([it.checkpoint, it.commitRecord]);
        deepEqual(await it.live([]), names);
      }
    },
  );
}

test(
  'the newest snapshot and the newest log have the data of several epochs',
  OPTIONS,
  async (t) => {
    const it = await setUp(t, 'member');
    await it.live(['a']);
    for (const name of ['b', 'c']) await it.live([name], it.whenSnapshot);
    for (const kind of ['log', 'snapshot'] as const)
      await removeAll((await it.filesOf(kind)).slice(0, -1));
    await removeAll([it.checkpoint]);
    deepEqual(await it.live([]), ['a', 'b', 'c']);
  },
);

test(
  'a server replaces files that are removed while it runs, also when it stops',
  OPTIONS,
  async (t) => {
    const it = await setUp(t, 'dataLogDir');
    const cleanUp = async () => {
      await it.whenSnapshot();
      await removeAll(await it.files());
    };
    await it.live(['a'], () => cleanUp().then(it.whenSnapshot), 'SIGKILL');
    await it.live(['b'], cleanUp);
    await removeAll([it.checkpoint]);
    deepEqual(await it.live([]), ['a', 'b']);
  },
);

test(
  'data that only the checkpoint has is reported, served, and gets a snapshot',
  OPTIONS,
  async (t) => {
    const it = await setUp(t, 'member');
    for (const name of ['a', 'b']) await it.live([name]);
    await removeAll((await it.filesOf('snapshot')).slice(1));
    const isReported = () =>
      okapi('doctor', it.dataDir).replace(/\s+/g, ' ').includes('only the checkpoint has');
    equal(isReported(), false);
    await removeAll((await it.filesOf('log')).slice(0, 1));
    equal(isReported(), true);
    await rename(it.checkpoint, `${it.dataDir}/away`);
    match(
      await it.refusal(),
      /log\.200000001: txns are missing: epoch 2 continues from zxid 0x100000003, but the files before it end at 0x0;/,
    );
    await rm(it.checkpoint, { recursive: true, force: true });
    await rename(`${it.dataDir}/away`, it.checkpoint);
    deepEqual(
      await it.live([], async () => {
        while ((await it.filesOf('snapshot')).length < 2)
          await delay(25, null, { signal: t.signal });
      }),
      ['a', 'b'],
    );
    equal(isReported(), false);
  },
);

test('undo reaches across the carry of the zxid of a standalone server', OPTIONS, async (t) => {
  const it = await setUp(t, 'standalone');
  await it.live([]);
  const [empty = ''] = await it.filesOf('snapshot');
  equal(path.basename(empty), 'snapshot.0');
  await removeAll([it.checkpoint, ...(await it.filesOf('log'))]);
  await rename(empty, empty.replace(/0$/, '30d40fffffffc'));
  await it.live(['config', 'a', 'b', 'c', 'd'], async () => {
    okapi('rm', '/config', '--server', it.server);
    match(okapi('undo', '/config', '--yes', '--server', it.server), /created 1 znode/);
  });
  deepEqual(await it.live([]), ['a', 'b', 'c', 'config', 'd']);
});
