/** A volume with the dated folders of Helm chart 0.3.0, as the source of a restore. */
import assert from 'node:assert/strict';
import { readdir, rename, truncate, writeFile } from 'node:fs/promises';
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
  /** Backs up beside dated folders, as 0.5.0 did. */
  const addManifest = async (claim: string, ...options: string[]): Promise<string> => {
    const folder = makeFolder('backup');
    const output = await okapi('backup', ...options, folder);
    for (const name of await readdir(folder)) await rename(`${folder}/${name}`, `${claim}/${name}`);
    return output;
  };
  const newClaim = async (): Promise<string> => {
    const claim = makeFolder('claim');
    await writeFile(`${claim}/ensemble`, 'zk\n');
    for (const name of [FIRST, SECOND]) await save(`${claim}/${name}`);
    return claim;
  };

  test('a wrong name lists the backups of a folder that has only a manifest', async () => {
    const claim = makeFolder('claim');
    await write();
    await backUp(claim, own);
    assert.match(await restore(`${claim}/list`), /^failed.*name one of these\nrestorable: every/s);
  });

  test('a restore takes the newer kind, and a wrong name lists both', async () => {
    const claim = await newClaim();
    assert.match(await restore(claim, '--to=0x1'), /selects no dated directory/);
    assert.match(await restore(claim), new RegExp(SECOND));
    await write();
    const [zxid] = /zxid 0x\w+/.exec(await addManifest(claim, own, '--token-file', token))!;
    assert.match(await restore(claim), new RegExp(`restored ${zxid}\\b`));
    assert.match(await restore(`${claim}/list`), /^failed.*2020\w+\n.*2021\w+\nrestorable: every/s);
    // As after a rollback of the chart.
    const later = compactUtcTime(Date.now() + HOUR_MS);
    await save(`${claim}/${later}`);
    assert.match(await restore(claim), new RegExp(later));

    const [file] = await readdir(`${claim}/${later}/version-2`);
    await truncate(`${claim}/${later}/version-2/${file}`, 100);
    assert.match(await restore(claim), /^failed/);
  });

  test('each restore jumps from the highest epoch of the volume', async () => {
    const [claim, data] = [await newClaim(), makeFolder('data')];
    assert.match(await okapi('restore', `${claim}/${FIRST}`, data), /\(epoch 200000\)/);
    assert.match(await addManifest(claim, '--allow-stale', data), /^backed up/);
    assert.match(await restore(`${claim}/${SECOND}`), /\(epoch 400000\)/);
  });
});
