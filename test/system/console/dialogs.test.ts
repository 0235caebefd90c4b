/** What the dialogs of the data screen do with odd values, slips and concurrent changes. */
import assert from 'node:assert/strict';
import { after, before, describe, type TestContext, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import type { Page } from 'playwright-core';
import { type ACL, type OkapiClient, Permission } from '../../../client/index.ts';
import { zxidToString } from '../../../protocol/zxid.ts';
import { button, confirm, editor, row, value } from './actions.ts';
import { assertAccessible, skipWithoutChromium, useBrowser } from './browser.ts';
import { type ConsoleServers, OPERATOR, startServers } from './servers.ts';

const entry = (scheme: string, id: string, perms: number): ACL => ({ perms, id: { scheme, id } });
const everyone = (perms: number): ACL => entry('world', 'anyone', perms);

describe('the dialogs of the data screen', { skip: skipWithoutChromium() }, () => {
  const openPage = useBrowser();
  let servers: ConsoleServers;
  let client: OkapiClient;
  before(async () => {
    servers = await startServers({}, 1);
    client = await servers.connect();
  });
  after(() => servers.stop());

  const open = (t: TestContext, query: string): Promise<Page> =>
    openPage(t, servers.url(`#/data?${query}`), { login: OPERATOR });
  const create = (nodes: Record<string, string | Buffer | null>): Promise<unknown> =>
    client.multi(Object.entries(nodes).map(([path, data]) => ({ kind: 'create', path, data })));
  const read = async (path: string): Promise<string> => String((await client.getData(path)).data);

  test('in an earlier state, a value is restored without its subtree, and null stays null', async (t) => {
    await create({ '/then': 'old', '/then/null': null, '/then/null/child': 'old' });
    const at = zxidToString(client.lastZxidSeen);
    for (const path of ['/then', '/then/null', '/then/null/child'])
      await client.setData(path, 'new');
    await client.create('/then/later');
    const page = await open(t, `path=/then&at=${at}`);
    await button(page, 'Restore only the value').click();
    await confirm(page, 'Save');
    await button(page, 'Edit').waitFor();
    assert.deepEqual([await read('/then'), await read('/then/null')], ['old', 'new']);
    assert(await client.exists('/then/later'));

    await page.goto(servers.url(`#/data?path=/then/null&at=${at}`));
    await button(page, 'Restore only the value').click();
    await confirm(page, 'Save');
    assert.equal((await client.getData('/then/null')).data, null);
    assert.equal(await read('/then/null/child'), 'new');
  });

  test('gzip of several members is shown and edited as one text', async (t) => {
    const members = [gzipSync('first '), gzipSync(''), gzipSync('second'), Buffer.alloc(20)];
    await create({ '/packed': Buffer.concat(members) });
    await create({ '/damaged': Buffer.concat(members).subarray(0, 60) });
    const page = await open(t, 'path=/packed');
    await value(page).getByText('first second').waitFor();
    await button(page, 'Edit').click();
    await editor(page).getByText('first second').waitFor();
    await row(page, 'damaged').click();
    await value(page).getByText('corrupt gzip').waitFor();
  });

  test('a refused path is quoted with the reason, in each dialog', async (t) => {
    await create({ '/slip': '' });
    const page = await open(t, 'path=/slip');
    const dialog = page.getByRole('dialog');
    const download = page.waitForEvent('download');
    await button(page, 'Export').click();
    const file = await (await download).path();
    for (const [opener, label, action, path, why] of [
      ['Rename', 'New path', 'Rename', 't2', 'a path must start with /'],
      ['Copy to…', 'New path', 'Copy', '/a//b', 'a name is empty at 3'],
      ['New znode', 'Path', 'Create', 'app/x', 'a path must start with /'],
      ['Import', 'Destination path', 'Import', '/a/', 'a path must not end with /'],
    ] as const) {
      await button(page, opener).click();
      if (opener === 'Import') await dialog.getByLabel('Export file').setInputFiles(file);
      await dialog.getByLabel(label, { exact: true }).fill(path);
      await button(dialog, action).click();
      await dialog.getByText(`Cannot use "${path}": ${why}`).first().waitFor();
      await confirm(page, 'Cancel');
    }
  });

  test('an ACL that was changed meanwhile is loaded again, and keeps the edits', async (t) => {
    await create({ '/acl': '' });
    const page = await open(t, 'path=/acl');
    const dialog = page.getByRole('dialog');
    await button(page, 'Change ACL').click();
    await dialog.getByLabel('delete').uncheck();
    const theirs = [everyone(Permission.ALL), entry('ip', '10.0.0.1', Permission.READ)];
    await client.setACL('/acl', theirs);
    await button(dialog, 'Change ACL').click();
    await dialog.getByText('another client has set this ACL meanwhile').waitFor();
    assert.deepEqual((await client.getACL('/acl')).acl, theirs);
    await assertAccessible(page);
    await confirm(page, 'Change ACL');
    const mine = everyone(Permission.ALL & ~Permission.DELETE);
    assert.deepEqual((await client.getACL('/acl')).acl, [theirs[1], mine]);
  });

  test('unsaved texts follow a rename, and are saved without a conflict', async (t) => {
    await create({ '/old': 'a', '/old/below': gzipSync('b'), '/old-other': 'c' });
    const page = await open(t, 'path=/old/below');
    for (const name of ['below', 'old-other', 'old']) {
      await row(page, name).click();
      await button(page, 'Edit').click();
      await editor(page).press('#');
    }
    await button(page, 'Rename').click();
    await page.getByLabel('New path').fill('/new');
    await confirm(page, 'Rename');
    await page.getByRole('textbox', { name: 'Value of /new' }).getByText('#a').waitFor();
    await button(page, 'Save…').click();
    await confirm(page, 'Save');
    assert.equal(await read('/new'), '#a');
    await page.getByRole('link', { name: 'Unsaved text in /new/below' }).click();
    await editor(page).getByText('#b').waitFor();
    await button(page, 'Save…').click();
    await confirm(page, 'Save');
    const links = page.getByRole('link', { name: 'Unsaved text in' });
    assert.match(await links.innerText(), /in \/old-other$/);
  });

  test('Escape and the cross ask before they discard typed text', async (t) => {
    await create({ '/typed': '' });
    const page = await open(t, 'path=/typed');
    const dialog = page.getByRole('dialog');
    const question = dialog.getByText('Discard what you have typed?');
    await button(page, 'New znode').click();
    await dialog.press('Escape');
    await dialog.waitFor({ state: 'detached' });

    await button(page, 'New znode').click();
    await dialog.getByLabel('Value').fill('typed');
    for (let count = 0; count < 3; count++) {
      await page.keyboard.press('Escape');
      await question.waitFor();
    }
    await assertAccessible(page);
    await dialog.getByLabel('Path').press('End');
    await page.keyboard.type('new');
    await question.waitFor({ state: 'detached' });
    await confirm(page, 'Create');
    assert.equal(await read('/typed/new'), 'typed');

    await value(page).getByText('typed').waitFor();
    await button(page, 'Import').click();
    // The chooser of files sends this event when it is cancelled.
    await dialog.getByLabel('Export file').dispatchEvent('cancel');
    await dialog.getByLabel('Destination path').fill('/elsewhere');
    await button(dialog, 'Close').click();
    await question.waitFor();
    await confirm(page, 'Discard');
  });
});
