/** The data screen and the search, in a browser, against three servers. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { after, before, describe, type TestContext, test } from 'node:test';
import { gunzipSync, gzipSync } from 'node:zlib';
import type { Page } from 'playwright-core';
import { CreateMode, digestId, type OkapiClient, Permission } from '../../../client/index.ts';
import { zxidToString } from '../../../protocol/zxid.ts';
import { button, editor, logIn, row, value } from './actions.ts';
import { assertAccessible, type PageOptions, skipWithoutChromium, useBrowser } from './browser.ts';
import { ANN, ANN_AS_OPERATOR, type ConsoleServers, OPERATOR, startServers } from './servers.ts';

const MARKUP = '<img src=x onerror=alert(1)>';
const OF_ANN = [{ perms: Permission.ALL, id: { scheme: 'digest', id: digestId('ann', 'secret') } }];

const selected = (page: Page, name: string): Promise<void> =>
  page.getByRole('treeitem', { name, exact: true, selected: true }).waitFor();

async function typeInField(page: Page, text: string): Promise<void> {
  await page.getByRole('combobox', { name: 'Go to a path' }).fill(text);
  await page.keyboard.press('Enter');
}

/** Presses the button of a dialog, with a login if the dialog asks for one. */
async function submit(page: Page, action: string): Promise<void> {
  const dialog = page.getByRole('dialog');
  await button(dialog, action).waitFor();
  if (await dialog.getByLabel('User', { exact: true }).isVisible()) {
    await dialog.getByLabel('User', { exact: true }).fill('ann');
    await dialog.getByLabel('Password').fill('secret');
  }
  await button(dialog, action).click();
}

async function confirm(page: Page, action: string): Promise<void> {
  await submit(page, action);
  await page.getByRole('dialog').waitFor({ state: 'detached' });
}

describe('the data screen', { skip: skipWithoutChromium() }, () => {
  const openPage = useBrowser();
  let servers: ConsoleServers;
  let client: OkapiClient;
  before(async () => {
    servers = await startServers();
    // The member of the page, so that each sees the writes of the other at once.
    client = await servers.connect('ann:secret', 1);
  });
  after(() => servers.stop());

  const open = (t: TestContext, query: string, options?: PageOptions): Promise<Page> =>
    openPage(t, servers.url(`#/data?${query}`), { login: ANN_AS_OPERATOR, ...options });
  const create = (nodes: Record<string, string | Buffer | null>): Promise<unknown> =>
    client.multi(Object.entries(nodes).map(([path, data]) => ({ kind: 'create', path, data })));
  const read = async (path: string): Promise<string> =>
    Buffer.from((await client.getData(path)).data!).toString('latin1');

  test('keys move through the tree, and names and values are shown as text', async (t) => {
    await create({
      '/see': null,
      [`/see/${MARKUP}\u202e`]: Buffer.from(`${MARKUP}\x1b\xff`, 'latin1'),
      '/see/empty': '',
      '/see/json': '{"id":9223372036854775807}',
      '/see/packed': gzipSync('opened text'),
      '/see/very-long': 'x'.repeat(1_000_000),
    });
    await client.create('/see/secret', 'hush', { acl: OF_ANN });
    const page = await open(t, 'path=/see', { login: OPERATOR });
    await value(page).getByText('No value (null)').waitFor();
    await row(page, 'json').waitFor();
    await page.getByRole('tree').press('ArrowRight');
    await selected(page, `${MARKUP}\\u202e`);
    await value(page).getByText(`${MARKUP}\\u001b\\xff`).waitFor();
    await button(page, 'Hex').click();
    await value(page).getByText('1b ff').waitFor();
    for (const text of [
      'Empty value',
      '"id": 9223372036854775807',
      'opened text',
      'Log in',
      'Showing the first 2 %',
    ]) {
      await page.getByRole('tree').press('ArrowDown');
      await page.getByRole('region', { name: 'Znode' }).getByText(text).first().waitFor();
    }
    const download = page.waitForEvent('download');
    await button(page, 'Download value').click();
    assert.equal((await readFile(await (await download).path())).length, 1_000_000);
    await page.getByRole('tree').press('j');
    await selected(page, 'json');
    await value(page).getByText('9223372036854775807').waitFor();
    await assertAccessible(page);
    await page.keyboard.press('ArrowLeft');
    await selected(page, 'see');
    await page.keyboard.press('ArrowLeft');
    await row(page, 'json').waitFor({ state: 'detached' });
    assert.equal(await page.locator('main img').count(), 0);
  });

  test('changes appear live, and do not move the row under the pointer', async (t) => {
    await create({ '/live': null, '/live/m': 'old' });
    const page = await open(t, 'path=/live/m');
    await value(page).getByText('old').waitFor();
    await row(page, 'm').hover();
    const box = await row(page, 'm').boundingBox();
    await client.create('/live/z');
    await row(page, 'z').waitFor();
    await client.create('/live/a');
    await client.setData('/live/m', 'new');
    await value(page).getByText('new').waitFor();
    await page.getByText('Updates are paused while you hover').waitFor();
    assert.deepEqual(await row(page, 'm').boundingBox(), box);
    await value(page).hover();
    await row(page, 'a').waitFor();
    await client.create('/live/m/lock-', null, { mode: CreateMode.EPHEMERAL_SEQUENTIAL });
    await page.getByRole('list', { name: 'Holder and waiters' }).getByText('holds').waitFor();
    await client.delete('/live/m/lock-0000000000');
    await client.delete('/live/m');
    await page.getByText('There is no znode at this path').waitFor();
  });

  test('a link, a filter, a key and a search find one among many children', async (t) => {
    await create({ '/wide': null });
    await create(
      Object.fromEntries(
        Array.from({ length: 2000 }, (_, n) => [`/wide/n${n + 1000}`, `at ${n}.`]),
      ),
    );
    const page = await open(t, 'path=/wide/n2500');
    await selected(page, 'n2500');
    await row(page, 'n2501').waitFor();
    assert.equal(await row(page, 'n2500').getAttribute('aria-posinset'), '1501');
    assert((await page.getByRole('treeitem').count()) < 100);
    await page.getByRole('searchbox', { name: 'Filter the children of wide' }).fill('N177');
    await page.getByText('Showing 10 of 2,000 children').waitFor();
    await row(page, 'n1777').click();
    await value(page).getByText('at 777.').waitFor();
    await page.reload();
    await page.getByText('Showing 10 of 2,000 children').waitFor();
    await typeInField(page, 'at 1999.');
    await page.getByText(/^1 match in/).waitFor();
    await assertAccessible(page);
    await page.getByRole('link', { name: /n2999/ }).click();
    await selected(page, 'n2999');
    await page.getByRole('tree').press('Home');
    await selected(page, '/');
    await page.getByRole('link', { name: 'Space usage' }).click();
    await page.getByRole('region', { name: 'Most children' }).getByText('2,000').waitFor();
  });

  test('an edit takes four clicks, and keeps each untouched byte', async (t) => {
    const odd = '\xef\xbb\xbfa\r\nb\nc\rd\0\xff\xe2\x80\xa8\xef\xbf\xbf \xc2\xa0end';
    await create({ '/mixed': Buffer.from(odd, 'latin1'), '/crlf': 'a \r\nb\r\n' });
    const page = await open(t, '');
    await typeInField(page, '/mixed');
    await button(page, 'Edit').click();
    await editor(page).press('Control+End');
    await page.keyboard.type('!');
    await page.keyboard.press('Control+Home');
    await page.keyboard.press('End');
    await page.keyboard.press('ArrowLeft');
    await page.keyboard.type('?');
    await button(page, 'Save…').click();
    await confirm(page, 'Save');
    assert.equal(await read('/mixed'), `${odd.replace('a', 'a?')}!`);

    await typeInField(page, '/crlf');
    await button(page, 'Edit').click();
    await editor(page).press('End');
    await page.keyboard.type('\nx');
    await row(page, 'mixed').click();
    await page.getByRole('link', { name: 'Unsaved text in /crlf' }).click();
    await editor(page).press('Control+s');
    await confirm(page, 'Save');
    assert.equal(await read('/crlf'), 'a \r\nx\r\nb\r\n');
  });

  test('pasted paths and links, double clicks and a wrong password do no harm', async (t) => {
    await create({ '/slip': null, '/slip/a%3A%2F%2Fb': Buffer.from('\ufeffa=1', 'utf16le') });
    await client.create('/slip/secret', '', { acl: OF_ANN });
    const page = await open(t, '', { login: { ...ANN_AS_OPERATOR, password: 'wrong' } });
    await typeInField(page, ' /slip/a%3A%2F%2Fb/ ');
    await page.getByText('Stored as /slip/a%3A%2F%2Fb').waitFor();
    await selected(page, 'a://b');
    await button(page, 'Edit').click();
    await editor(page).press('End');
    await page.keyboard.type('2');
    await button(page, 'Save…').click();
    const dialog = page.getByRole('dialog');
    // Only the second half of a double click reaches the dialog.
    await button(dialog, 'Cancel').dispatchEvent('click', { detail: 2 });
    await button(dialog, 'Save').click();
    await value(page).getByText('a=12').waitFor();
    assert.equal(await read('/slip/a%3A%2F%2Fb'), '\xff\xfea\0=\x001\x002\0');
    await button(page, 'Copy link').click();
    await page.goto(servers.url('#/data?path=slip/secret/'));
    await page.getByText('Your password may be wrong').waitFor();
    await page.getByRole('combobox', { name: 'Go to a path' }).press('Control+v');
    await page.getByRole('option', { name: /^Open http/ }).click();
    await value(page).getByText('a=12').waitFor();
  });

  test('a conflict shows both changes, and overwrites nothing unasked', async (t) => {
    await create({ '/shared': 'a=1\nb=1\n' });
    const page = await open(t, 'path=/shared');
    await button(page, 'Edit').click();
    await editor(page).press('End');
    await page.keyboard.type('0');
    await button(page, 'Save…').click();
    await page.getByRole('dialog').getByText('a=10').waitFor();
    await client.setData('/shared', 'a=1\nb=2\n');
    await submit(page, 'Save');
    await page.getByRole('region', { name: 'Their change' }).getByText('b=2').waitFor();
    await page.getByRole('region', { name: 'Your change' }).getByText('a=10').waitFor();
    assert(await button(page, 'Save').isDisabled());
    assert.equal(await read('/shared'), 'a=1\nb=2\n');
    await page.getByLabel('Keep both changes').check();
    await assertAccessible(page);
    await confirm(page, 'Save');
    assert.equal(await read('/shared'), 'a=10\nb=2\n');

    await value(page).getByText('a=10').waitFor();
    await button(page, 'Edit').click();
    await editor(page).press('#');
    await button(page, 'Save…').click();
    // The successor has the same version as the edited znode.
    await client.delete('/shared');
    await client.create('/shared');
    await client.setData('/shared', 'second');
    await client.setData('/shared', 'second');
    await submit(page, 'Save');
    await page.getByText('deleted this znode and created a new one').waitFor();
    assert.equal(await read('/shared'), 'second');
    await client.delete('/shared');
    await page.getByLabel('Overwrite their change').check();
    await submit(page, 'Save');
    await page.getByLabel('Recreate it').check();
    await confirm(page, 'Save');
    assert.equal(await read('/shared'), '#a=10\nb=2\n');
  });

  test('a parent has a table, also in the past, which leads to gzip that is edited', async (t) => {
    await create({ '/t': null, '/t/10': gzipSync('a=1\nb=1\n'), '/t/9': 'nine' });
    const { stat } = await client.createWithStat('/t/secret', 'hush', { acl: OF_ANN });
    const page = await open(t, 'path=/t', { login: OPERATOR });
    const table = page.getByRole('table');
    const shows = (text: RegExp) => table.filter({ hasText: text }).waitFor();
    await shows(/nine.*a=1 b=1.*no read permission/);
    await button(table, 'Size').click();
    await shows(/a=1 b=1.*nine/);
    await client.create('/t/11', 'new');
    await shows(/nine.*new/);
    await assertAccessible(page);

    await table.getByRole('link', { name: '10' }).click();
    await value(page).getByText('a=1').waitFor();
    await button(page, 'Edit').click();
    await editor(page).press('#');
    await button(page, 'Save…').click();
    await page.getByRole('dialog').waitFor();
    await client.setData('/t/10', gzipSync('a=1\nb=2\n'));
    await submit(page, 'Save');
    await page.getByLabel('Keep both changes').check();
    await confirm(page, 'Save');
    assert.equal(String(gunzipSync((await client.getData('/t/10')).data!)), '#a=1\nb=2\n');

    await logIn(page, ANN);
    await page.goto(servers.url(`#/data?path=/t&sort=-name&at=${zxidToString(stat.czxid)}`));
    await shows(/hush10.*a=1 b=1.*nine/);
  });

  test('an export of 20,000 znodes is imported, and one above the limit names the command', async (t) => {
    await client.create('/many');
    for (let first = 0; first < 20_000; first += 2000) {
      const paths = Array.from({ length: 2000 }, (_, i) => `/many/n${first + i}`);
      await client.multi(paths.map((path) => ({ kind: 'create', path, data: 'x'.repeat(100) })));
    }
    const page = await open(t, 'path=/many');
    const download = page.waitForEvent('download');
    await button(page, 'Export').click();
    const file = await (await download).path();
    await button(page, 'Import').click();
    await page.getByLabel('Destination path').fill('/many-again');
    await page.getByLabel('Export file').setInputFiles(file);
    await page.getByText('This takes several transactions').waitFor();
    await confirm(page, 'Import');
    assert.equal((await client.exists('/many-again'))?.numChildren, 20_000);

    // JSON has six characters for each of these bytes.
    for (let i = 0; i < 11; i++) await client.create(`/many-again/z${i}`, Buffer.alloc(1_000_000));
    await selected(page, 'many-again');
    const large = page.waitForEvent('download');
    await button(page, 'Export').click();
    await page.getByText('64 MiB, so only okapi import can read it').waitFor();
    const lines = (await readFile(await (await large).path(), 'utf8')).trimEnd().split('\n');
    assert.deepEqual([lines.length, JSON.parse(lines.at(-1)!).count], [20_014, 20_012]);
  });

  test('a selection is exported, deleted and put back, and its file is imported', async (t) => {
    await create({
      '/from': '',
      '/from/a': '1',
      '/from/a/x': '2',
      '/from/a-b': '3',
      '/from/c': '',
    });
    const page = await open(t, 'path=/from/a');
    await row(page, 'a-b').click({ modifiers: ['Control'] });
    const pane = page.getByRole('region', { name: 'Tree' });
    const download = page.waitForEvent('download');
    await button(pane, 'Export').click();
    const file = await (await download).path();
    await button(pane, 'Delete').click();
    await confirm(page, 'Delete 3 znodes');
    assert.deepEqual(await client.getChildren('/from'), ['c']);
    await button(page.locator('.toast'), 'Restore').click();
    await page.getByRole('dialog').locator('[type=submit]').click();
    await row(page, 'a-b').waitFor();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    assert.equal(await read('/from/a/x'), '2');

    await button(page, 'Import').click();
    await page.getByLabel('Export file').setInputFiles(file);
    await page.getByLabel('Destination path').fill('/to');
    await page.getByText('fencing tokens can fall').waitFor();
    await page.getByText('Znodes: 4 new').waitFor();
    await confirm(page, 'Import');
    assert.deepEqual((await client.getChildren('/to')).toSorted(), ['a', 'a-b']);
    assert.equal(await read('/to/a/x'), '2');

    await t.test('the result is renamed, and copied without counters only by choice', async () => {
      await button(page, 'Rename').click();
      await page.getByLabel('New path').fill('/far/away');
      await confirm(page, 'Rename');
      await selected(page, 'away');
      assert.deepEqual([await client.exists('/to'), await read('/far/away/a/x')], [null, '2']);

      // The reply of an ensemble whose leader cannot raise counters.
      const json = { code: 'COUNTERS', message: '', details: { count: 1, paths: ['/far/queue'] } };
      await page.route('**/v1/copy', (route) =>
        route.request().postDataJSON().counters
          ? route.fulfill({ status: 409, json })
          : route.continue(),
      );
      await button(page, 'Copy to…').click();
      await page.getByRole('dialog').getByText('/far/queue').waitFor();
      assert(await button(page, 'Copy').isDisabled());
      await page.getByLabel('Continue without the counters').check();
      await page.getByText('To copy: 4 znodes').waitFor();
      await confirm(page, 'Copy');
      assert.deepEqual([await read('/far/away/a/x'), await read('/far/away-copy/a/x')], ['2', '2']);
    });
  });

  test('a copy of several transactions warns before it writes, also without an earlier login', async (t) => {
    const anonymous = await startServers({ 'http.anonymous': 'true' }, 1);
    t.after(() => anonymous.stop());
    const client = await anonymous.connect();
    await client.create('/large');
    for (const name of ['a', 'b']) await client.create(`/large/${name}`, Buffer.alloc(600_000));
    const page = await openPage(t, anonymous.url('#/data?path=/large'));
    await button(page, 'Copy to…').click();
    await submit(page, 'Copy');
    await page.getByRole('dialog').getByText('Stop the application first').waitFor();
    assert.equal(await client.exists('/large-copy'), null);
    await confirm(page, 'Copy');
    assert.equal((await client.exists('/large-copy'))?.numChildren, 2);
  });

  test('the past shows deleted znodes, is read-only, and can be put back', async (t) => {
    await create({ '/then': null, '/then/gone': 'old value', '/then/kept': '' });
    const { czxid } = (await client.exists('/then'))!;
    await client.delete('/then/gone');
    const page = await open(t, `path=/then/gone&at=${zxidToString(czxid)}`);
    await value(page).getByText('old value').waitFor();
    await page.getByText('This znode has since been deleted').waitFor();
    await row(page, 'gone').locator('.gone').waitFor();
    assert.equal(await page.locator('.tree .gone').count(), 1);
    assert.equal(await page.getByRole('button', { name: /^(Edit|Delete|New znode)$/ }).count(), 0);
    await assertAccessible(page);
    await button(page.locator('.notice'), 'Restore').click();
    await page.getByRole('dialog').locator('[type=submit]').click();
    await button(page, 'Edit').waitFor();
    assert.equal(await read('/then/gone'), 'old value');
  });

  test('on a phone, a znode is created, and its ACL is changed after a warning', async (t) => {
    const page = await open(t, '', { viewport: { width: 390, height: 800 }, hasTouch: true });
    await button(page, 'New znode').click();
    await page.getByRole('dialog').getByLabel('Path').fill('/a-phone/new');
    await confirm(page, 'Create');
    await value(page).getByText('Empty value').waitFor();
    assert(await page.getByRole('tree').isHidden());
    await client.create('/a-phone/new/below');
    await page.getByRole('table').waitFor();
    await button(page, 'Change ACL').click();
    await page.getByLabel('all descendants').check();
    await page.getByLabel('admin').uncheck();
    await page.getByText('You may lock yourself out').waitFor();
    assert(await button(page.getByRole('dialog'), 'Change ACL').isDisabled());
    await page.getByLabel('Change it anyway').check();
    await confirm(page, 'Change ACL');
    assert.equal((await client.getACL('/a-phone/new')).acl[0]!.perms, 15);
    assert.equal((await client.getACL('/a-phone/new/below')).acl[0]!.perms, 15);
    await button(page, 'Back to the tree').click();
    await selected(page, 'new');
  });

  test('unsaved text outlasts a lost server', async (t) => {
    await create({ '/kept': 'text' });
    const page = await openPage(t, servers.url('#/data?path=/kept', 2), { login: OPERATOR });
    await button(page, 'Edit').click();
    await editor(page).press('#');
    await servers.ensemble.member(2).end('SIGKILL');
    await page.locator('main.lost').waitFor();
    await servers.ensemble.start(2);
    await servers.connect(undefined, 2);
    // The restart has ended the login.
    await page.getByText('You have been logged out').waitFor();
    await logIn(page, OPERATOR);
    await button(page, 'Save…').click();
    await confirm(page, 'Save');
    await value(page).getByText('#text').waitFor();
  });
});
