/** The screen of the clients, in Chromium, on real servers. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { Locator } from 'playwright-core';
import { CreateMode, connect, type OkapiClient, Permission } from '../../../client/index.ts';
import { Lock } from '../../../client/recipes/index.ts';
import { int64ToHex } from '../../../protocol/int64.ts';
import { startOkapi } from '../../support/okapi-server.ts';
import { until } from '../../support/until.ts';
import { logIn } from './actions.ts';
import { assertAccessible, skipWithoutChromium, useBrowser } from './browser.ts';
import { type ConsoleServers, generatedLogin, startServers, TOKEN } from './servers.ts';

const skip = skipWithoutChromium();
const openPage = useBrowser();

const LOCK = '/<i>lock\u202e &#';
const HOLDER = '<b>holder</b>';

function idOf(client: OkapiClient): string {
  return `0x${int64ToHex(client.session!.id)}`;
}

function press(area: Locator, name: string): Promise<void> {
  return area.getByRole('button', { name, exact: true }).click();
}

async function queueUp(client: OkapiClient): Promise<void> {
  await client.create(`${LOCK}/lock-`, null, { mode: CreateMode.EPHEMERAL_SEQUENTIAL });
}

describe('three members', { skip }, () => {
  let servers: ConsoleServers;
  before(async () => {
    // Only then can a visitor reach a session, and enter the token in the dialog that ends it.
    servers = await startServers({ 'http.anonymous': 'true' });
  });
  after(() => servers.stop());

  test('an operator sees who holds a lock, ends that session, and lists the others', async (t) => {
    const holder = await servers.connect(`${HOLDER}:x`, 2);
    const waiter = await servers.connect('waiter:x', 3);
    await holder.create(LOCK, null);
    await queueUp(holder);
    await queueUp(waiter);
    const holderId = idOf(holder);
    const page = await openPage(t, servers.url('#/clients'));
    const dialog = page.getByRole('dialog');
    const queue = page.getByRole('list', { name: 'Holder and waiters' }).getByRole('listitem');
    const session = page.getByRole('region', { name: 'Session', exact: true });
    const table = page.getByRole('table', { name: 'Sessions' });
    const rows = table.getByRole('rowgroup').getByRole('row');

    await t.test('the path of a lock shows its queue, here and on the data screen', async () => {
      await page.goto(servers.url(`#/data?${new URLSearchParams({ path: LOCK })}`));
      await queue.nth(1).getByText('waits · 1').waitFor();
      await page
        .getByRole('navigation', { name: 'Screens' })
        .getByRole('link', { name: 'Clients' })
        .click();
      await page.getByLabel('Path of a lock').fill(LOCK);
      await page.keyboard.press('Enter');
      await queue.nth(1).waitFor();
      assert.match(await queue.nth(0).innerText(), /^holds/);
      assert.match(await queue.nth(1).innerText(), /^waits · 1/);
      assert(!(await page.getByRole('main').innerText()).includes('\u202e'));
    });

    await t.test('a session ends only after the list of what it loses', async () => {
      await queue.first().getByTitle(`Session ${holderId}`).click();
      const changes = session.getByRole('link', { name: 'Show its changes' });
      assert.match((await changes.getAttribute('href'))!, new RegExp(`history.*=${holderId}$`));
      await press(session, 'End session');
      await dialog.getByText('It loses 1 ephemeral znode').waitFor();
      await dialog.getByRole('link', { name: /lock-0000000000$/ }).waitFor();
      await dialog.getByLabel('Token').fill('a guess');
      await press(dialog, 'End session');
      await dialog.getByRole('alert').waitFor();
      await holder.sync(LOCK);
      assert.equal((await holder.getChildren(LOCK)).length, 2);
      await assertAccessible(page);

      await dialog.getByLabel('Token').fill(TOKEN);
      await press(dialog, 'End session');
      await session.getByText('This session has ended').waitFor();
      await until(
        () => holder.state === 'expired',
        () => `the holder is ${holder.state}`,
      );
      await page.goBack();
      await queue.filter({ hasText: /^holds.*waiter claimed/ }).waitFor();
      assert.equal(await queue.count(), 1);
      await assertAccessible(page);
      await page.keyboard.press('Escape');
      await queue.waitFor({ state: 'detached' });
    });

    await t.test('the list draws only the rows in view, and loads more at its end', async () => {
      await Promise.all(Array.from({ length: 230 }, () => servers.connect()));
      await page.getByText(/^2\d\d of 231 sessions|^231 sessions$/).waitFor();
      assert((await rows.count()) < 100);
      await table.getByRole('rowgroup').evaluate((list) => list.scrollTo(0, 1e6));
      await page.getByText(/^231 sessions$/).waitFor();
    });

    await t.test('the busiest client is first, and the filter is in the address', async (t) => {
      const flooder = await servers.connect(`${HOLDER}:x`, 1);
      const flood = setInterval(() => void flooder.exists('/').catch(() => {}), 10);
      t.after(() => clearInterval(flood));
      await page.mouse.move(0, 0);
      await table.getByRole('rowgroup').evaluate((list) => list.scrollTo(0, 0));
      await page.locator('[aria-rowindex="2"]').getByText(HOLDER).waitFor();
      await press(table, 'Ephemerals');
      await page.locator('[aria-rowindex="2"]').getByText('waiter').waitFor();

      await page.getByLabel('Filter sessions').fill('<b>HOLD');
      await page.reload();
      await page.getByText(/^1 session$/).waitFor();
      await rows.getByRole('link').click();
      await session.getByRole('heading', { name: idOf(flooder) }).waitFor();
      await session.getByText('server.1').waitFor();
    });
  });
});

test('with http.anonymous, clients are counted and locks shown', { skip }, async (t) => {
  const server = await startOkapi({
    config: { '4lw.commands.whitelist': 'srvr', 'http.anonymous': 'true' },
  });
  const client = await connect(`127.0.0.1:${server.port}`);
  t.after(() => client.close().finally(() => server.stop()));
  await client.create(LOCK, null);
  await queueUp(client);
  const view = `#/clients?${new URLSearchParams({ lock: LOCK })}`;
  const page = await openPage(t, `http://127.0.0.1:${server.port}/ui/${view}`);
  const list = page.getByRole('region', { name: 'Sessions' });
  await list.getByText('1 client connected').waitFor();
  await list.getByText(/^To see .*token/).waitFor();
  await page.getByRole('link', { name: idOf(client) }).waitFor();
  await assertAccessible(page);
});

test('by default, clients and locks are shown after a login with the generated token', {
  skip,
}, async (t) => {
  const server = await startOkapi({ config: { '4lw.commands.whitelist': 'srvr' } });
  const client = await connect(`127.0.0.1:${server.port}`);
  t.after(() => client.close().finally(() => server.stop()));
  await client.create(LOCK, null);
  await queueUp(client);
  const view = `#/clients?${new URLSearchParams({ lock: LOCK })}`;
  const page = await openPage(t, `http://127.0.0.1:${server.port}/ui/${view}`);
  await page.getByRole('main').getByRole('button', { name: 'Log in' }).first().waitFor();
  assert(!(await page.content()).includes(idOf(client)));
  await logIn(page, await generatedLogin(server.dataDir));
  await page.getByText(/^1 session$/).waitFor();
  await page.getByRole('list', { name: 'Holder and waiters' }).getByText('holds').waitFor();
});

test('the token shows a protected lock from its parent, and no holder in a lock-delay', {
  skip,
}, async (t) => {
  const server = await startOkapi();
  const open = (): Promise<OkapiClient> =>
    connect({
      servers: `127.0.0.1:${server.port}`,
      auth: { scheme: 'digest', credentials: 'team:x' },
    });
  const [holder, waiter] = [await open(), await open()];
  t.after(() => Promise.all([holder.close(), waiter.close()]).finally(() => server.stop()));
  const acl = [{ perms: Permission.ALL, id: { scheme: 'auth', id: '' } }];
  const options = { acl, lockDelayMs: 600_000, data: `${HOLDER}\u202e` };
  const { fencingToken } = await new Lock(holder, '/team/job', options).acquire();
  new Lock(waiter, '/team/job', { acl }).acquire().catch(() => {});
  const page = await openPage(t, `http://127.0.0.1:${server.port}/ui/#/clients?lock=/team`);
  await logIn(page, await generatedLogin(server.dataDir));
  const queue = page.getByRole('list', { name: 'Holder and waiters' }).getByRole('listitem');
  await queue.nth(1).waitFor();
  const text = await queue.first().innerText();
  assert.match(text, new RegExp(`^holds.*${HOLDER}.*token ${fencingToken}`, 's'));
  assert(!text.includes('\u202e'));
  await page.getByRole('link', { name: '/team/job', exact: true }).waitFor();
  await assertAccessible(page);
  await holder.close();
  await page.getByText(/^Nobody holds this lock\. .* lock-delay of 10 min, until/).waitFor();
  assert.equal(await queue.count(), 1);
  assert.match(await queue.innerText(), /^waits · 1/);
});
