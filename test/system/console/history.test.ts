/** The history screen in Chromium, on three real servers. */
import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { after, before, describe, test } from 'node:test';
import type { Locator, Page } from 'playwright-core';
import { CreateMode, digestId, type OkapiClient } from '../../../client/index.ts';
import { zxidToString } from '../../../protocol/zxid.ts';
import { button } from './actions.ts';
import { assertAccessible, type OpenPage, skipWithoutChromium, useBrowser } from './browser.ts';
import {
  ANN,
  type ConsoleServers,
  OPEN_TO_ANN,
  OPERATOR,
  SUPER_PASSWORD,
  startServers,
  TOKEN,
} from './servers.ts';

const ANN_ID = { scheme: 'digest', id: digestId('ann', 'secret') };
const READABLE = [
  { perms: 1, id: { scheme: 'world', id: 'anyone' } },
  { perms: 31, id: ANN_ID },
];
const HOSTILE = '<img src=x onerror=alert(1)>\u202egnp';

describe('the history screen', { skip: skipWithoutChromium() }, () => {
  const openPage = useBrowser();
  let servers: ConsoleServers;
  let ann: OkapiClient;

  before(async () => {
    servers = await startServers();
    ann = await servers.connect('ann:secret', 2, OPEN_TO_ANN);
  });
  after(() => servers.stop());

  /** The page's member is not that of the client. */
  const open: OpenPage = async (t, url, options) => {
    await servers.sync();
    return openPage(t, url, { login: OPERATOR, ...options });
  };
  const rowOf = (page: Page, text: string): Locator =>
    page.locator('.history-row', { hasText: text });

  async function submit(
    page: Page,
    button: string,
    user?: string,
    password = 'secret',
  ): Promise<void> {
    const dialog = page.getByRole('dialog');
    if (user !== undefined) {
      await dialog.locator('[name=okapi-user]').fill(user);
      await dialog.locator('[name=okapi-password]').fill(password);
    }
    await dialog.getByRole('button', { name: button, exact: true }).last().click();
  }

  async function stateOf(paths: readonly string[]): Promise<unknown[]> {
    await ann.sync('/');
    return Promise.all(
      paths.map(async (path) => [(await ann.getData(path)).data, (await ann.getACL(path)).acl]),
    );
  }

  test('an ambiguous time offers its zxids, and one click shows that state', async (t) => {
    await ann.create('/clock', 'chosen value');
    const zxid = zxidToString(ann.lastZxidSeen);
    await ann.setData('/clock', 'later value');
    const page = await open(t, servers.url('#/data?path=/clock'));
    const choices = ['0x1', zxid].map((it) => ({ zxid: it, wallMs: 1000, next: null }));
    const json = {
      code: 'AMBIGUOUS_TIME',
      message: '',
      remedy: null,
      details: { choices, count: 2 },
    };
    await page.route(/api\/v1\/.*at=2020/, (route) => route.fulfill({ status: 409, json }));
    await page.goto(servers.url('#/data?path=/clock&at=2020-01-01T00:00:00Z'));
    const pane = page.locator('.node-pane');
    await pane.getByRole('button', { name: zxid, exact: true }).click();
    await page.waitForURL(new RegExp(`at=${zxid}`));
    await pane.getByText('chosen value').first().waitFor();
  });

  test('it names who deleted a subtree, shows the tree then, and puts it back in two clicks', async (t) => {
    const paths = ['/app/config', `/app/config/${HOSTILE}`, '/app/config/null', '/app/config/key'];
    await ann.create('/app', '');
    await ann.create(paths[0]!, 'port=80\r\n', { acl: READABLE });
    await ann.create(paths[1]!, Buffer.from('<script>\x1b[2J\xff\x00', 'latin1'));
    await ann.create(paths[2]!, null);
    await ann.create(paths[3]!, 'hunter2', { acl: [{ perms: 31, id: ANN_ID }] });
    const then = await stateOf(paths);
    await ann.multi(paths.toReversed().map((path) => ({ kind: 'delete', path })));
    await ann.create('/app/lock', '', { mode: CreateMode.EPHEMERAL });

    const page = await open(t, servers.url('#/history?path=/app'), { login: ANN });
    const row = rowOf(page, 'Deleted /app/config and 3 znodes below it');
    await row.getByText('session').waitFor();
    await page.getByText('Not shown: 1 row of ephemeral znodes').waitFor();
    await page.getByRole('button', { name: 'Log in to see authors' }).click();
    await page.getByRole('button', { name: 'As a user' }).click();
    await submit(page, 'Log in', 'super', SUPER_PASSWORD);
    await row.getByText('ann claimed at 127.0.0.1').waitFor();

    await row.getByRole('button', { expanded: false }).click();
    await row.locator('summary', { hasText: '<img src=x onerror=alert(1)>\\u202egnp' }).click();
    await row.getByText('<script>\\u001b[2J\\xff\\u0000').waitFor();
    assert.equal(await page.locator('main img, main script').count(), 0);
    await assertAccessible(page);
    await page.reload();
    await row.getByRole('button', { expanded: true }).waitFor();

    await row.getByRole('link', { name: 'Show the tree at that time' }).click();
    await page.getByRole('region', { name: 'Point in time' }).waitFor();
    await page.getByText('port=80').first().waitFor();
    await page.goBack();

    await row.getByRole('button', { name: 'Restore', exact: true }).click();
    await page.getByText('create 4 znodes').waitFor();
    await page.getByText(/^okapi undo -s 127\.0\.0\.1:\d+ \/app\/config -r --row 0x/).waitFor();
    await assertAccessible(page);
    await submit(page, 'Restore');
    await page.getByText('Done: created 4 znodes.').waitFor();
    assert.deepEqual(await stateOf(paths), then);
    await rowOf(page, 'Created /app/config and 3 znodes below it').waitFor();
    await page.getByRole('button', { name: 'Show', exact: true }).click();
    await page.waitForURL(/#\/data\?path=\/app\/config$/);
  });

  test('a part leads to the whole, which leaves out a session and names whom to restart', async (t) => {
    const [first, second] = [await servers.connect(), await servers.connect()];
    for (const name of ['', '/a', '/b', '/c', '/item']) await ann.create(`/parts${name}`, name);
    await ann.create('/parts/provider', '', { mode: CreateMode.EPHEMERAL });
    const then = await stateOf(['/parts', '/parts/a', '/parts/b', '/parts/c']);
    for (const name of ['a', 'b', 'provider']) await first.delete(`/parts/${name}`);
    await ann.delete('/parts/item');
    await second.multi(['/parts/c', '/parts'].map((path) => ({ kind: 'delete', path })));

    const page = await open(t, servers.url('#/history?path=/parts'));
    const row = rowOf(page, 'Deleted /parts and 1 znode below it');
    await row.getByRole('button', { expanded: false }).click();
    await row.getByRole('button', { name: 'Restore what is missing since' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByText('This is a partial restore: /parts will lack 3 znodes').waitFor();
    await dialog.getByText('Stop the application first').waitFor();
    await assertAccessible(page);
    await dialog.getByRole('button', { name: 'Preview full restore' }).click();
    await dialog.getByText('create 5 znodes').waitFor();
    await dialog.getByRole('checkbox', { name: '/parts/item' }).click();
    await dialog.getByText('create 4 znodes').waitFor();
    const session = zxidToString(ann.session!.id);
    await dialog.getByText(`/parts --except ${session} --missing-since 0x`).waitFor();
    await submit(page, 'Restore');
    await page.getByText(`still missing: restart the client of session ${session}`).waitFor();
    assert.deepEqual(await stateOf(['/parts', '/parts/a', '/parts/b', '/parts/c']), then);
    assert.equal(await ann.exists('/parts/item'), null);
  });

  test('the page of a deleted znode puts it back in two clicks', async (t) => {
    await ann.create('/gone', 'value');
    await ann.delete('/gone');
    const page = await open(t, servers.url('#/data?path=/gone'));
    await page.getByRole('button', { name: 'Restore', exact: true }).click();
    await submit(page, 'Restore');
    await page.getByText('Done: created 1 znode.').waitFor();
    await ann.sync('/');
    assert.equal(String((await ann.getData('/gone')).data), 'value');
  });

  test('the token alone restores znodes whose ACLs forbid that, and gains no other right', async (t) => {
    const everyone = (perms: number) => [{ perms, id: { scheme: 'world', id: 'anyone' } }];
    const paths = ['/token', '/token/cdr', '/token/cdr/a', '/token/read', '/token/read/b'];
    for (const path of paths) await ann.create(path, path);
    await ann.setData('/token/cdr', 'version 1');
    await ann.setACL('/token/cdr', everyone(13));
    await ann.setACL('/token/read', everyone(9));
    const then = await stateOf(paths);
    await ann.multi(paths.toReversed().map((path) => ({ kind: 'delete', path })));
    const page = await open(t, servers.url('#/history?path=/token'));
    await button(rowOf(page, 'Deleted /token'), 'Restore').click();
    await submit(page, 'Restore');
    await page.getByText('Done: created 5 znodes.').waitFor();
    assert.deepEqual(await stateOf(paths), then);
    await page.locator('.history-row').first().getByText('the operator at 127.0.0.1').waitFor();
    assert.equal(await page.getByText('okapi-http').count(), 0);

    const ofAddress = [...everyone(1), { perms: 31, id: { scheme: 'ip', id: '127.0.0.1' } }];
    await ann.create('/token/ip', '', { acl: ofAddress });
    await servers.sync();
    await page.goto(servers.url('#/data?path=/token/ip'));
    await button(page, 'New znode').click();
    await page.getByRole('dialog').getByLabel('Path').fill('/token/ip/new');
    await submit(page, 'Create');
    await page.getByText('the ACL of /token/ip denies CREATE').waitFor();
    await page.getByRole('dialog').getByLabel('Path').focus();
    await page.getByRole('dialog').getByLabel('Path').fill('/token/new');
    await page.getByRole('dialog').getByRole('combobox').selectOption('Only my login');
    await button(page.getByRole('dialog'), 'As the operator').click();
    await page.getByRole('dialog').getByLabel('Token').fill(TOKEN);
    await submit(page, 'Create');
    await page.getByText('auth needs the login of a user').waitFor();
  });

  test('an address with its port, as Clients shows it, finds the changes of that client', async (t) => {
    await ann.create('/by', '');
    const clients = await Promise.all([1, 2, 3].map((sid) => servers.connect(undefined, sid)));
    for (const [index, client] of clients.entries()) await client.create(`/by/${index}`);
    const page = await open(t, servers.url('#/data'));
    for (const [index, client] of clients.entries()) {
      await page.goto(servers.url(`#/clients?session=${zxidToString(client.session!.id)}`));
      const session = page.getByRole('region', { name: 'Session', exact: true });
      const address = await session.getByRole('definition').first().innerText();
      assert.match(address, /^127\.0\.0\.1:\d+$/);
      await page.goto(servers.url('#/history?path=/by'));
      await page.getByLabel('By', { exact: true }).fill(address);
      await page.keyboard.press('Enter');
      await page.getByText(`--author ${address}`).waitFor();
      await rowOf(page, `Created /by/${index}`).waitFor();
    }
    await page.goto(servers.url('#/history?path=/by/0&author=127.0.0.1:1'));
    await button(page, 'Show all ports').click();
    await rowOf(page, 'Created /by/0').waitFor();
  });

  test('while a busy server delays the rows, the chart says as of when they are', async (t) => {
    await ann.create('/lag', '');
    const page = await open(t, servers.url('#/data'));
    await page.route(/v1\/rows\?.*live=true/, async (route) => {
      const json = await (await route.fetch()).json();
      await route.fulfill({ json: { ...json, pauseMs: 3_600_000 } });
    });
    const caption = page.locator('.strip figcaption');
    const lastRead = page.waitForResponse(/v1\/rows\?.*live=true/);
    await page.clock.setFixedTime('2100-01-01T10:00:00+01:00');
    await page.goto(servers.url('#/history?path=/lag'));
    await lastRead;
    await caption.getByText('as of 10:00:00').waitFor();
    await page.clock.setFixedTime('2100-01-01T10:00:30+01:00');
    // The pointer makes the chart draw again.
    await page.getByRole('img', { name: 'Activity' }).hover();
    await caption.getByText(' – ').waitFor();
    assert.match(await caption.innerText(), /as of 10:00:00$/);
  });

  test('a refusal and a change since the plan each leave the znode as it is', async (t) => {
    await ann.create('/guarded', 'one', { acl: READABLE });
    await ann.setData('/guarded', 'two');
    const page = await open(t, servers.url('#/history?path=/guarded'), {
      login: { ...OPERATOR, user: 'eve' },
    });
    await rowOf(page, 'Changed /guarded')
      .getByRole('button', { name: 'Restore', exact: true })
      .click();
    await submit(page, 'Restore');
    await page.getByText('an ACL does not permit setData of /guarded').waitFor();
    // The dialog keeps the plan that it has shown.
    await page.route('**/undo', async (route) => {
      await ann.setData('/guarded', 'three');
      await route.continue();
    });
    await submit(page, 'Restore', 'ann');
    await page.getByText('have changed since the plan').waitFor();
    await page.getByText('/guarded: it was changed later.').waitFor();
    await page
      .getByRole('dialog')
      .getByRole('button', { name: 'Restore', disabled: true })
      .waitFor();
    assert.equal(String((await ann.getData('/guarded')).data), 'three');
  });

  test('new rows wait while the pointer is on the list, and older ones come by scrolling', async (t) => {
    await ann.create('/live', '');
    await Promise.all(Array.from({ length: 60 }, (_, i) => ann.setData('/live', String(i))));
    const page = await open(t, servers.url('#/history?path=/live&unfold=1'));
    await page.locator('.history-row').first().hover();
    await ann.create('/live/new', '');
    await page.getByRole('button', { name: '1 new row' }).waitFor();
    assert.equal(await page.locator('.history-row').count(), 50);
    await page.mouse.move(0, 0);
    await rowOf(page, 'Created /live/new').waitFor();
    await page.getByText('History reaches back to').scrollIntoViewIfNeeded();
    await page.locator('.history-row').nth(61).getByText('Created /live').waitFor();
    await page.getByLabel('Until').fill('2001-01-01');
    await page.keyboard.press('Enter');
    await page.getByText('No visible changes in /live').waitFor();
    assert.match(page.url(), /until=2000-12-31T23:00:00Z/);
  });

  test('a link opens a row of a later page, and a typed time or a drag selects a period', async (t) => {
    await ann.create('/period', '');
    const zxid = zxidToString((await ann.exists('/period'))!.czxid);
    await Promise.all(Array.from({ length: 60 }, (_, i) => ann.setData('/period', String(i))));
    const page = await open(t, servers.url(`#/history?path=period/&unfold=1&row=${zxid}`));
    const linked = page.getByRole('list', { name: 'Linked row' });
    await linked.getByText('Created /period').waitFor();
    await page.getByLabel('Since').fill('1h');
    await page.keyboard.press('Enter');
    await linked.waitFor({ state: 'detached' });
    const strip = page.getByRole('img', { name: 'Activity: 61 changes' });
    await strip.dragTo(strip, { sourcePosition: { x: 9, y: 9 }, targetPosition: { x: 99, y: 9 } });
    await page.getByText('No visible changes in /period').waitFor();
    assert.match(page.url(), /since=.*until=/);
  });

  test('heartbeats are folded around a wrong value, and a delete in progress stays one row', async (t) => {
    const beat = (count: number) =>
      Promise.all(Array.from({ length: count }, () => ann.setData('/beat', 'alive')));
    await ann.multi(['/beat', '/beat/t', '/beat/t/a'].map((path) => ({ kind: 'create', path })));
    await beat(60);
    await (await servers.connect()).setData('/beat', 'wrong');
    await ann.delete('/beat/t/a');
    await beat(5);
    const page = await open(t, servers.url('#/history?path=/beat'));
    await rowOf(page, 'last of 5 ').waitFor();
    await beat(2);
    await ann.delete('/beat/t');
    await rowOf(page, 'Deleted /beat/t and 1 znode').waitFor();
    await rowOf(page, 'last of 7 ').getByRole('button', { expanded: false }).click();
    assert.equal(await page.locator('.history-row').count(), 5);
    await page.getByRole('link', { name: 'Show all 7' }).click();
    await page.locator('.history-row').nth(6).waitFor();
    await page.getByLabel('Kind').selectOption('Deletes');
    await page.getByText('No visible changes of /beat').waitFor();
  });

  test('a member with a new disk says where its logs begin, and links to the others', async (t) => {
    await ann.create('/early', '');
    await servers.ensemble.member(3).end('SIGTERM');
    await rm(`${servers.ensemble.member(3).dataDir}/version-2`, { recursive: true });
    const writer = await servers.connect();
    await Promise.all(Array.from({ length: 1000 }, () => writer.setData('/', '')));
    await servers.ensemble.start(3);
    const page = await open(t, servers.url('#/history?path=/early', 3));
    const note = page.locator('.history-gap', { hasText: 'no logs from before' });
    const link = await note.getByRole('link').first().getAttribute('href');
    assert.equal(link, servers.url('#/history?path=/early'));
    assert.equal(await page.getByText('No changes').count(), 0);
  });

  test('a server without history says so', async (t) => {
    const plain = await startServers({ 'http.history': 'false' }, 1);
    t.after(() => plain.stop());
    const page = await open(t, plain.url('#/history'));
    await page.getByText('History is disabled').waitFor();
    assert.equal((await page.request.get(plain.url('../api/v1/rows?path=/'))).status(), 403);
  });
});
