/** A volume with the dated folders of Helm chart 0.3.0, as a destination and as a source. */
import assert from 'node:assert/strict';
import { mkdir, readdir, truncate, writeFile } from 'node:fs/promises';
import { after, before, describe, test } from 'node:test';
import { compactUtcTime } from '../../../../../lib/utc-time.ts';
import { freePort } from '../../../../support/free-port.ts';
import { skipWithoutOkapi, startOkapi } from '../../../../support/okapi-server.ts';
import { makeFolder } from '../../../../support/temp-dir.ts';
import type { TestServer } from '../../../../support/test-server.ts';
import { runOkapiTool } from '../../../../support/tool-run.ts';

const [FIRST, SECOND] = ['20200101T000000Z', '20210101T000000Z'];
const HOUR_MS = 3_600_000;

async function okapi(...args: string[]): Promise<string> {
  const { exitCode, out, errors } = await runOkapiTool(args);
  return (exitCode === 0 ? out : ['failed', ...out, ...errors]).join('\n');
}

const restore = (place: string, ...options: string[]): Promise<string> =>
  okapi('restore', place, makeFolder('restored'), ...options);
const datedIn = async (claim: string): Promise<string[]> =>
  (await readdir(claim)).filter((name) => /^\d/.test(name)).sort();

describe('dated folders', { skip: skipWithoutOkapi() }, () => {
  const token = `${makeFolder('token')}/token`;
  const servers: TestServer[] = [];
  const start = async (): Promise<string> => {
    const config = {
      'http.tokenFile': token,
      'admin.enableServer': 'true',
      'admin.serverPort': `${await freePort()}`,
      'admin.rateLimiterIntervalInMS': '0',
    };
    servers.push(await startOkapi({ config }));
    return `--server=127.0.0.1:${servers.at(-1)!.port}`;
  };
  let own = '';
  before(async () => {
    await writeFile(token, 'a-token-for-the-backups-0123456789abcdef', { mode: 0o600 });
    own = await start();
  });
  after(() => Promise.all(servers.map((it) => it.stop())));

  let nodeCount = 0;
  const write = async (server = own): Promise<void> =>
    assert.doesNotMatch(await okapi('create', `/n${nodeCount++}`, server), /^failed/);
  const backUp = (claim: string, ...options: string[]): Promise<string> =>
    okapi('backup', claim, '--token-file', token, ...options);
  const save = async (folder: string): Promise<void> => {
    await write();
    assert.match(await okapi('snapshot', 'save', folder, own, '--token-file', token), /^saved/);
  };
  const newClaim = async (): Promise<string> => {
    const claim = makeFolder('claim');
    await writeFile(`${claim}/ensemble`, 'zk\n');
    for (const name of [FIRST, SECOND]) await save(`${claim}/${name}`);
    return claim;
  };

  test('an empty or foreign server removes none, and does not become the newest backup', async () => {
    const [claim, other] = [await newClaim(), await start()];
    for (const reason of [/does not have txn/, /has other data/]) {
      assert.match(await backUp(claim, other, '--keep=1', '--snapshots-only'), reason);
      assert.match(await backUp(claim, other, '--keep=1'), reason);
      for (let left = nodeCount + 1; left > 0; left--) await write(other);
    }
    assert.deepEqual(await datedIn(claim), [FIRST, SECOND]);
    assert.match(await restore(claim), new RegExp(SECOND));
  });

  test('they expire with the snapshots, and other files stay', async () => {
    const claim = await newClaim();
    await mkdir(`${claim}/unfinished-pod/version-2`, { recursive: true });
    await mkdir(`${claim}/20190101T000000Z/notes`, { recursive: true });
    for (const [rules, left] of [
      [[], [FIRST, SECOND]],
      [['--keep=4'], [FIRST, SECOND]],
      [['--keep=4'], [SECOND]],
      [['--keep=1', '--keep-days=1'], [SECOND]],
      [['--keep=4'], []],
    ] as const) {
      await write();
      const output = await backUp(claim, own, '--snapshots-only', ...rules);
      assert.match(output, /^backed up/);
      assert.deepEqual(output.match(/(?<=the folder )\w+/g) ?? [], left);
      assert.deepEqual(await datedIn(claim), ['20190101T000000Z', ...left]);
    }
    assert.ok(!(await readdir(claim)).includes('unfinished-pod'));
  });

  test('a restore takes the newer kind, and a wrong name lists both', async () => {
    const claim = await newClaim();
    assert.match(await restore(claim, '--to=0x1'), /selects no dated directory/);
    await write();
    const [zxid] = /zxid 0x\w+/.exec(await backUp(claim, own))!;
    assert.match(await restore(claim), new RegExp(`restored ${zxid}\\b`));
    assert.match(await restore(`${claim}/list`), /^failed.*2020\w+\n.*2021\w+\nrestorable: every/s);
    // As after a rollback of the chart.
    const later = compactUtcTime(Date.now() + HOUR_MS);
    await save(`${claim}/${later}`);
    assert.match(await restore(claim), new RegExp(later));

    assert.match(await okapi('backup', '--verify', claim), /no problems/);
    const [file] = await readdir(`${claim}/${later}/version-2`);
    await truncate(`${claim}/${later}/version-2/${file}`, 100);
    assert.match(await okapi('backup', '--verify', claim), /^failed/);
    assert.match(await restore(claim), /^failed/);
  });

  test('each restore jumps from the highest epoch of the volume', async () => {
    const [claim, data] = [await newClaim(), makeFolder('data')];
    assert.match(await okapi('restore', `${claim}/${FIRST}`, data), /\(epoch 200000\)/);
    assert.match(await okapi('backup', data, claim, '--keep=1', '--allow-stale'), /^backed up/);
    assert.deepEqual(await datedIn(claim), [SECOND]);
    assert.match(await restore(`${claim}/${SECOND}`), /\(epoch 400000\)/);
  });
});
