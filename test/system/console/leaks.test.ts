/** The console neither shows nor publishes protected data, and loses no typed text. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { after, before, describe, type TestContext, test } from 'node:test';
import type { Page, Route } from 'playwright-core';
import {
  type ACL,
  CreateMode,
  digestId,
  type OkapiClient,
  OPEN_ACL_UNSAFE,
  Permission,
} from '../../../client/index.ts';
import type { ApiLoginRequest } from '../../../subtree/api/api-types.ts';
import { button, confirm, editor, logIn, openLogin, row, value } from './actions.ts';
import { assertAccessible, skipWithoutChromium, useBrowser } from './browser.ts';
import { ANN, type ConsoleServers, OPERATOR, startServers } from './servers.ts';

const BOB = { user: 'bob', password: 'secret' };

const entry = (user: string, perms: number = Permission.ALL): ACL => ({
  perms,
  id: { scheme: 'digest', id: digestId(user, 'secret') },
});
const OF_ANN = [entry('ann')];
const OF_BOTH = [entry('ann'), entry('bob')];

async function append(page: Page, text: string): Promise<void> {
  await editor(page).press('Control+End');
  await page.keyboard.type(text);
}

/** Holds the next request to a route, as a stalled server does. Resolves when it has arrived. */
async function stall(page: Page, name: string, send: () => Promise<void>): Promise<Route> {
  let onRoute: (route: Route) => void;
  const held = new Promise<Route>((resolve) => {
    onRoute = resolve;
  });
  await page.route(`**/v1/${name}`, (route) => onRoute(route), { times: 1 });
  await send();
  return held;
}

/** Ends the login of a page on the server, as its expiry or a restart does. */
async function expire(page: Page): Promise<void> {
  await page.evaluate(`fetch('../api/v1/logout', { method: 'POST', body: '{}', headers: {
    'content-type': 'application/json',
    'okapi-origin': location.origin,
    'okapi-ticket': sessionStorage.getItem('okapi-ticket /ui/'),
  } }).then(() => {})`);
  await page.getByText('You have been logged out').waitFor();
}

async function assertLacks(page: Page, text: string): Promise<void> {
  // Unlike the page's HTML, a locator also searches the shadow root of the editor.
  assert.equal(await page.getByText(text).count(), 0);
  assert(!(await page.content()).includes(text));
  const stored = await page.evaluate<string>('JSON.stringify([localStorage, sessionStorage])');
  assert(!stored.includes(text));
}

describe('leaks and lost input', { skip: skipWithoutChromium() }, () => {
  const openPage = useBrowser();
  let servers: ConsoleServers;
  let client: OkapiClient;
  before(async () => {
    servers = await startServers({}, 1);
    client = await servers.connect('ann:secret');
  });
  after(() => servers.stop());

  const open = (t: TestContext, view: string, login: ApiLoginRequest = ANN): Promise<Page> =>
    openPage(t, servers.url(`#/${view}`), { login });
  const create = (path: string, data = '', acl: readonly ACL[] = OF_ANN): Promise<string> =>
    client.create(path, data, { acl, parents: true });
  const read = async (path: string): Promise<string> => String((await client.getData(path)).data);
  const aclOf = async (path: string): Promise<readonly ACL[]> => (await client.getACL(path)).acl;
  const edit = async (t: TestContext, path: string, text: string): Promise<Page> => {
    const page = await open(t, `data?path=${path}`);
    await button(page, 'Edit').click();
    await append(page, text);
    return page;
  };

  test('a logout asks about unsaved text, and then drops all that the login has read', async (t) => {
    await create('/out/db', 'HUSH');
    await create('/out/other-HUSH', 'HUSH too');
    const page = await edit(t, '/out/other-HUSH', '1');
    await button(page, 'Discard').click();
    await row(page, 'db').click();
    await button(page, 'Edit').click();
    await append(page, '2');
    const dialog = await openLogin(page);
    await button(dialog, 'Log out').click();
    await dialog.getByText('You have unsaved text').waitFor();
    await assertAccessible(page);
    await button(dialog, 'Close').click();
    await editor(page).getByText('HUSH2').waitFor();

    await button(await openLogin(page), 'Log out').click();
    // The data must go even if the server does not answer.
    const logout = await stall(page, 'logout', () => button(dialog, 'Discard and log out').click());
    await editor(page).waitFor({ state: 'detached' });
    await assertLacks(page, 'HUSH');
    assert.equal(await button(page, 'Keep editing').count(), 0);
    await logout.continue();
    await dialog.waitFor({ state: 'detached' });
    await logIn(page, ANN);
    await value(page).getByText('HUSH', { exact: true }).waitFor();
  });

  for (const [name, end] of Object.entries({
    'a logout': async (page: Page) => {
      await button(await openLogin(page), 'Log out').click();
      await page.getByRole('dialog').waitFor({ state: 'detached' });
    },
    'an expiry': expire,
    'another user': (page: Page) => logIn(page, BOB),
    'another password': (page: Page) => logIn(page, { ...ANN, password: 'wrong' }),
  })) {
    test(`the excerpts of a search end with ${name}`, async (t) => {
      const path = `/found/${name.replace(' ', '-')}`;
      await create(path, 'password=HUSH');
      const page = await open(t, `search?path=${path}&q=password`);
      await page.getByText('=HUSH').waitFor();
      await end(page);
      await assertLacks(page, 'HUSH');
    });
  }

  test('after an expiry, only the same login gets the unsaved texts back', async (t) => {
    await create('/expired', 'HUSH', OF_BOTH);
    const page = await edit(t, '/expired', '-TYPED');
    await button(page, 'New znode').click();
    await page.getByRole('dialog').getByLabel('Value').fill('NEW-TYPED');
    await expire(page);
    await page.getByText('Unsaved text of an earlier login is hidden').waitFor();
    await assertLacks(page, 'HUSH');
    await logIn(page, BOB);
    await value(page).getByText('HUSH').waitFor();
    await button(page, 'New znode').click();
    assert.equal(await page.getByRole('dialog').getByLabel('Value').inputValue(), '');
    await confirm(page, 'Cancel');
    await assertLacks(page, 'TYPED');

    await logIn(page, ANN);
    await editor(page).getByText('HUSH-TYPED').waitFor();
    await button(page, 'New znode').click();
    assert.equal(await page.getByRole('dialog').getByLabel('Value').inputValue(), 'NEW-TYPED');
  });

  test('a login that replaces another gets only the editors that it may read', async (t) => {
    await create('/swap', '', OF_BOTH);
    await create('/swap/shared', 'shared', [entry('ann', Permission.READ), entry('bob')]);
    await create('/swap/own', 'HUSH');
    const page = await edit(t, '/swap/own', '1');
    await row(page, 'shared').click();
    await button(page, 'Edit').click();
    await append(page, '2');
    await button(page, 'Save…').click();
    const dialog = page.getByRole('dialog');
    await button(dialog, 'Save').click();
    await dialog.getByLabel('User', { exact: true }).fill(BOB.user);
    await dialog.getByLabel('Password').fill(BOB.password);
    await confirm(page, 'Save');
    assert.equal(await read('/swap/shared'), 'shared2');
    await button(page, 'Edit').click();
    await append(page, '3');
    await row(page, 'own').click();
    await page.getByText('Your password may be wrong').waitFor();
    await assertLacks(page, 'HUSH');

    await logIn(page, ANN);
    await editor(page).getByText('HUSH1').waitFor();
    await page.getByRole('link', { name: 'Unsaved text in /swap/shared' }).click();
    await editor(page).getByText('shared23').waitFor();
  });

  test('text that is typed after a cancelled save stays, and is no conflict', async (t) => {
    await create('/stalled', 'a');
    const page = await edit(t, '/stalled', 'b');
    await button(page, 'Save…').click();
    const save = await stall(page, 'changes', () => button(page, 'Save').click());
    await confirm(page, 'Cancel');
    await page.getByText('The request is already sent').waitFor();
    await append(page, 'c');
    await save.continue();
    await page.getByText('“Save” was carried out').waitFor();
    await page.getByText('Unsaved changes · version 1').waitFor();
    assert.deepEqual([await read('/stalled'), await editor(page).innerText()], ['ab', 'abc']);
    await button(page, 'Save…').click();
    await confirm(page, 'Save');
    assert.equal(await read('/stalled'), 'abc');
  });

  test('a cancelled request reports its outcome, and leaves the next dialog alone', async (t) => {
    await create('/late/gone');
    const page = await open(t, 'data?path=/late/gone');
    const dialog = page.getByRole('dialog');
    const cancelDelete = async (): Promise<Route> => {
      await button(page, 'Delete').click();
      const held = await stall(page, 'changes', () => button(dialog, 'Delete 1 znode').click());
      await page.keyboard.press('Escape');
      await page.getByText('The request is already sent').waitFor();
      return held;
    };
    const refused = await cancelDelete();
    await client.setData('/late/gone', 'changed');
    await refused.continue();
    await page.getByText('“Delete 1 znode” failed').waitFor();

    const deletion = await cancelDelete();
    await button(page, 'New znode').click();
    await dialog.getByLabel('Value').fill('typed');
    await deletion.continue();
    await page.getByText('Deleted 1 znode').waitFor();
    assert.equal(await dialog.getByLabel('Value').inputValue(), 'typed');
    assert.match(page.url(), /late\/gone$/);
  });

  test('Cancel stops a change that has not been sent yet', async (t) => {
    await create('/unsent/a');
    const page = await open(t, 'data?path=/unsent/a');
    const sent: boolean[] = [];
    const held = new Promise<Route>((resolve) => {
      void page.route('**/v1/copy', (route) => {
        sent.push(route.request().postDataJSON().dryRun);
        // The first dry run is that of the dialog, and the second that of its button.
        if (sent.length === 2) resolve(route);
      });
    });
    const planned = page.waitForRequest('**/v1/copy');
    await button(page, 'Copy to…').click();
    await planned;
    await button(page.getByRole('dialog'), 'Copy').click();
    // The second waits for the first, which Cancel aborts.
    await confirm(page, 'Cancel');
    await (await held).continue();
    await page.getByText('“Copy” changed nothing').waitFor();
    assert.deepEqual(sent, [true, true]);
  });

  test('“Keep editing” shows the text that it brings back, and loses no other', async (t) => {
    await create('/drafts', 'v');
    const page = await edit(t, '/drafts', '-first');
    await button(page, 'Discard').click();
    await button(page, 'Edit').click();
    await append(page, '-second');
    for (const text of ['v-first', 'v-second', 'v-first']) {
      await button(page, 'Keep editing').click();
      await editor(page).getByText(text).waitFor();
    }
    await button(page, 'Save…').click();
    await confirm(page, 'Save');
    assert.equal(await read('/drafts'), 'v-first');
  });

  test('an ACL that names the user protects from a lockout only with the password', async (t) => {
    await create('/lockout', '', [...OF_ANN, ...OPEN_ACL_UNSAFE]);
    for (const password of ['mistyped', ANN.password]) {
      const page = await open(t, 'data?path=/lockout', { ...ANN, ...OPERATOR, password });
      await button(page, 'Change ACL').click();
      await button(page.getByRole('group', { name: 'Entry 2' }), 'Remove entry').click();
      await page.getByRole('group', { name: 'Entry 2' }).waitFor({ state: 'detached' });
      const isWrong = password !== ANN.password;
      assert.equal(await page.getByText('not the password of this login').isVisible(), isWrong);
      assert.equal(await button(page.getByRole('dialog'), 'Change ACL').isDisabled(), isWrong);
    }
  });

  test('a delete warns of ephemeral znodes at any depth', async (t) => {
    await create('/held/a/b');
    const page = await open(t, 'data?path=/held');
    await button(page, 'Delete').click();
    await button(page, 'Delete 3 znodes').waitFor();
    assert.equal(await page.getByRole('dialog').getByText('ephemeral').count(), 0);
    await confirm(page, 'Cancel');
    await client.create('/held/a/b/lock', '', { acl: OF_ANN, mode: CreateMode.EPHEMERAL });
    await button(page, 'Delete').click();
    await page.getByText(/includes 1 ephemeral znode.*as if it still held it/).waitFor();
  });

  test('a new znode gets the ACL of its real parent, not of the selection', async (t) => {
    await create('/sec');
    const page = await open(t, 'data?path=/', { ...ANN, ...OPERATOR });
    const dialog = page.getByRole('dialog');
    const parent = dialog.getByRole('region', { name: 'ACL of the parent' });
    await button(page, 'New znode').click();
    await parent.getByText('Everyone').waitFor();
    await dialog.getByLabel('Path').fill('/sec/deep/key');
    await parent.filter({ hasText: /\/sec.*digest:ann/ }).waitFor();
    await dialog.getByLabel('Access').selectOption('Everyone has full access');
    await dialog.getByText('The parent’s ACL does not protect').waitFor();
    await assertAccessible(page);
    await dialog.getByLabel('Access').selectOption('Same as the parent');
    await confirm(page, 'Create');

    await page.goto(servers.url('#/data?path=/sec/missing'));
    await button(page, 'Create it').click();
    await parent.getByText('digest:ann').waitFor();
    await confirm(page, 'Create');
    for (const path of ['/sec/deep', '/sec/deep/key', '/sec/missing']) {
      assert.deepEqual(await aclOf(path), OF_ANN, path);
    }
  });

  test('create, copy and import ask for an ACL if that of the parent is masked', async (t) => {
    await create('/masked', '', [...OF_ANN, entry('bob', Permission.ALL - Permission.ADMIN)]);
    await create('/bobs', 'x', [entry('bob')]);
    const page = await open(t, 'data?path=/bobs', BOB);
    const dialog = page.getByRole('dialog');
    const answer = async (action: string): Promise<void> => {
      await dialog.getByText('Choose an ACL under “Access”').waitFor();
      assert(await button(dialog, action).isDisabled());
      await dialog.getByLabel('Access').selectOption('Only my login');
      await dialog.getByText('--acl=auth::cdrwa').waitFor();
      if (action !== 'Create') await dialog.getByText(/To copy: |Znodes: /).waitFor();
      await confirm(page, action);
    };
    const download = page.waitForEvent('download');
    await button(page, 'Export').click();
    await button(page, 'Copy to…').click();
    await dialog.getByLabel('New path').fill('/masked/copy/a');
    await answer('Copy');

    await button(page, 'Import').click();
    await dialog.getByLabel('Export file').setInputFiles(await (await download).path());
    await dialog.getByLabel('Destination path').fill('/masked/import');
    await dialog.getByLabel('Access').selectOption('Same as the parent');
    await answer('Import');

    await button(page, 'New znode').click();
    await dialog.getByLabel('Path').fill('/masked/new');
    await button(dialog, 'Create').click();
    await answer('Create');
    const bob = await servers.connect('bob:secret');
    for (const name of ['copy', 'copy/a', 'import', 'new']) {
      assert.deepEqual((await bob.getACL(`/masked/${name}`)).acl, [entry('bob')], name);
    }
  });

  test('an import that replaces a value also sets the ACL of the file', async (t) => {
    await create('/vault', '', OPEN_ACL_UNSAFE);
    await create('/vault/db', 'HUSH');
    await create('/stage/db', 'open', OPEN_ACL_UNSAFE);
    const page = await open(t, 'data?path=/vault', { ...ANN, ...OPERATOR });
    const download = page.waitForEvent('download');
    await button(page, 'Export').click();
    await button(page, 'Import').click();
    await page.getByLabel('Export file').setInputFiles(await (await download).path());
    await page.getByLabel('Destination path').fill('/stage');
    await page.getByLabel('If a znode exists').selectOption('Replace its value and ACL');
    await page.getByText(/\d to replace/).waitFor();
    await confirm(page, 'Import');
    assert.deepEqual([await read('/stage/db'), await aclOf('/stage/db')], ['HUSH', OF_ANN]);
  });

  test('an export warns of masked hashes, also in the parent of a selection', async (t) => {
    const acl = [...OF_ANN, entry('bob', Permission.READ)];
    for (const name of ['a', 'b']) await create(`/hashes/${name}`, '', acl);
    const page = await open(t, 'data?path=/hashes/a', BOB);
    await button(page, 'Export').click();
    await page.locator('.toast.warn', { hasText: /1 znode lack.? the hashes/ }).waitFor();
    await row(page, 'b').click({ modifiers: ['Control'] });
    const download = page.waitForEvent('download', (it) => it.suggestedFilename() !== 'a.jsonl');
    await button(page.getByRole('region', { name: 'Tree' }), 'Export').click();
    await page.locator('.toast.warn', { hasText: '3 znodes lack the hashes' }).waitFor();
    assert.match(await readFile(await (await download).path(), 'utf8'), /"masked":3\b.*\n$/);
  });

  test('History names the operator and the address of a change with only the token', async (t) => {
    await create('/authored', '', OPEN_ACL_UNSAFE);
    const page = await open(t, 'data?path=/authored', OPERATOR);
    await button(page, 'Delete').click();
    await confirm(page, 'Delete 1 znode');
    await button(page.locator('.toast'), 'Restore').click();
    await confirm(page, 'Restore');
    await page.goto(servers.url('#/history?path=/authored'));
    const authored = page.locator('.history-row', { hasText: 'the operator at 127.0.0.1' });
    await authored.nth(1).waitFor();
  });
});
