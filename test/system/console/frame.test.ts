/** What surrounds all screens: navigation, the field for paths, logins, and a lost server. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { Locator, Page } from 'playwright-core';
import { digestId, Permission } from '../../../client/index.ts';
import { logIn } from './actions.ts';
import { assertAccessible, skipWithoutChromium, untilTrue, useBrowser } from './browser.ts';
import { type ConsoleServers, OPEN_TO_ANN, OPERATOR, startServers, TOKEN } from './servers.ts';

/** Resolves to the loopback, which the page cannot know. */
const NAME = 'console.internal';
const HOSTILE = '<img src=x>\u202etxt';

const fieldOf = (page: Page): Locator => page.getByRole('combobox', { name: 'Go to a path' });
const loginOf = (page: Page, name: string): Locator =>
  page.locator('header').getByRole('button', { name });

/** Resolves when the address has a screen, and a parameter with a value. */
function untilView(page: Page, screen: string, name: string, value: string): Promise<void> {
  return page.waitForURL(({ hash }) => {
    const [path, query] = hash.split('?');
    return path === `#/${screen}` && new URLSearchParams(query).get(name) === value;
  });
}

async function logInAs(page: Page, user: string): Promise<void> {
  await loginOf(page, 'Log in').press('Enter');
  await page.getByRole('dialog').locator(':focus').and(page.getByLabel('User')).waitFor();
  await page.keyboard.type(user);
  await page.keyboard.press('Tab');
  await page.keyboard.type('secret\n');
  await loginOf(page, `Logged in as ${user}`).waitFor();
}

describe('the frame', { skip: skipWithoutChromium() }, () => {
  const open = useBrowser([`--host-resolver-rules=MAP ${NAME} 127.0.0.1`]);
  let servers: ConsoleServers;

  before(async () => {
    servers = await startServers({ 'http.allowedHosts': NAME }, 1);
    const client = await servers.connect('ann:secret', 1, OPEN_TO_ANN);
    for (const path of ['/app', '/app/config', '/app/locks', `/app/${HOSTILE}`]) {
      await client.create(path);
    }
    const acl = [
      { perms: Permission.ALL, id: { scheme: 'digest', id: digestId('ann', 'secret') } },
    ];
    await client.create('/private', 'only for Ann', { acl });
    await client.close();
  });
  after(() => servers.stop());

  test('shows the ensemble while the server does not say who the caller is', async (t) => {
    const page = await open(t, servers.url());
    const json = { code: 'UNAVAILABLE', message: 'the server is loading its data', remedy: null };
    await page.route('**/api/v1/me*', (route) => route.fulfill({ status: 503, json }));
    await page.reload();
    await page.getByRole('link', { name: 'Show the ensemble' }).click();
    await page.getByRole('list', { name: 'Members' }).waitFor();
  });

  test('completes paths and searches, with the keyboard alone', async (t) => {
    const page = await open(t, servers.url(), { login: OPERATOR });
    const { keyboard } = page;
    const option = (name: string): Locator => page.getByRole('option', { name });
    await page.locator('main > :not(.loading)').first().waitFor();
    await keyboard.press('/');
    await keyboard.type('/ap');
    await option('/app 3 children').waitFor();
    await keyboard.press('Tab');
    assert.equal(await fieldOf(page).inputValue(), '/app/');
    await option('/app/<img src=x>').waitFor();
    assert.equal(await option('/app/<img').textContent(), '/app/<img src=x>\\u202etxt');
    await assertAccessible(page);
    for (const key of ['ArrowDown', 'Enter']) await keyboard.press(key);
    await untilView(page, 'data', 'path', `/app/${HOSTILE}`);
    await untilTrue(page, `document.title.startsWith('/app/<img src=x>\\\\u202etxt · Data')`);

    await keyboard.press('Control+k');
    await keyboard.type('10.0.0.5\n');
    await untilView(page, 'search', 'q', '10.0.0.5');
    await untilTrue(page, `!document.title.includes('· Data')`);
    await page.goBack();
    await untilView(page, 'data', 'path', `/app/${HOSTILE}`);
    await untilTrue(page, `document.title.includes('· Data')`);
    await page.getByRole('navigation', { name: 'Screens' }).getByText('History').press('Enter');
    await untilView(page, 'history', 'path', `/app/${HOSTILE}`);
  });

  test('logs in after a refusal, refuses a wrong token, and logs out', async (t) => {
    const page = await open(t, servers.url('#/data?path=/private'));
    const dialog = page.getByRole('dialog');
    const refusal = page.getByRole('main').getByRole('button', { name: 'Log in' }).first();
    await refusal.waitFor();
    await logInAs(page, 'ann');
    await page.getByText('only for Ann').waitFor();

    await page.reload();
    await loginOf(page, 'Logged in as ann').click();
    await dialog.getByText('You may read and change what the ACLs allow').waitFor();
    await dialog.getByRole('button', { name: 'As the operator' }).click();
    await dialog.getByLabel('Token').fill('wrong');
    await page.keyboard.press('Enter');
    await dialog.getByRole('alert').waitFor();
    assert.equal(await dialog.getByText('plain HTTP').count(), 0);
    await assertAccessible(page);
    await dialog.getByLabel('Token').fill(TOKEN);
    await page.keyboard.press('Enter');
    await dialog.waitFor({ state: 'detached' });

    // The focus has returned to the button that opens the dialog.
    await page.keyboard.press('Enter');
    await dialog.getByText('You have operator permissions.').waitFor();
    await dialog.getByRole('button', { name: 'Log out' }).click();
    await refusal.waitFor();
    await page.getByText('only for Ann').waitFor({ state: 'detached' });
    assert.equal(await page.evaluate('sessionStorage.length'), 0);
  });

  test('fits a phone, keeps the theme, and warns of plain HTTP', async (t) => {
    const url = servers.url('#/data?path=/app').replace('127.0.0.1', NAME);
    const viewport = { width: 360, height: 640 };
    const page = await open(t, url, { viewport, hasTouch: true, isMobile: true });
    await loginOf(page, 'Log in').tap();
    await page.getByRole('dialog').getByText('This page uses plain HTTP').waitFor();
    await assertAccessible(page);
    await page.getByRole('button', { name: 'Close' }).tap();
    await logIn(page, OPERATOR);
    await page.getByRole('button', { name: 'Switch to the dark theme' }).tap();
    await page.reload();
    await page.getByRole('button', { name: 'Switch to the light theme' }).waitFor();
    for (const name of ['History', 'Ensemble', 'Clients', 'Data']) {
      const link = page.getByRole('navigation', { name: 'Screens' }).getByRole('link', { name });
      assert((await link.boundingBox())!.height >= 44);
      await link.tap();
      await link.and(page.locator('[aria-current]')).waitFor();
      await page.locator('main > :not(.loading)').first().waitFor();
      const widths = await page.evaluate(
        `[innerWidth, document.querySelector('main').scrollWidth]`,
      );
      assert.deepEqual(widths, [viewport.width, viewport.width], name);
    }
  });

  test('has no stream of events while the tab is hidden, and catches up', async (t) => {
    // A stream of an earlier page would end without an event, so the count begins on an empty page.
    const page = await open(t, servers.url(), { login: OPERATOR });
    await page.goto('about:blank');
    const client = await servers.connect();
    const setHidden = (value: boolean): Promise<unknown> =>
      page.evaluate(`Object.defineProperty(document, 'hidden', { value: ${value}, configurable: true })
        .dispatchEvent(new Event('visibilitychange'))`);
    const streams = new Set<unknown>();
    page.on('request', (it) => void (it.url().includes('/events?') && streams.add(it)));
    page.on('requestfailed', (it) => streams.delete(it));
    await page.goto(servers.url('#/data?path=/app/locks'));
    while (streams.size === 0) await page.waitForEvent('request');
    await client.setData('/app/locks', 'while visible');
    await page.getByText('while visible').first().waitFor();
    await setHidden(true);
    while (streams.size > 0) await page.waitForEvent('requestfailed');
    await client.setData('/app/locks', 'while hidden');
    await setHidden(false);
    await page.getByText('while hidden').first().waitFor();
    await client.close();
  });

  test('says that its server is lost, and goes on when it returns', async (t) => {
    const page = await open(t, servers.url('#/data?path=/app/config'));
    const banner = page.getByRole('alert').filter({ hasText: 'The server is not responding' });
    await logInAs(page, 'ann');
    await logIn(page, OPERATOR);
    await page.getByRole('main').getByText('locks').waitFor();
    await page.locator('header .status:not(.info)').waitFor();
    await servers.ensemble.member(1).end('SIGKILL');
    await banner.waitFor();
    await page.locator('header').getByText('state unknown').waitFor();
    await page.locator('main.lost').getByText('locks').waitFor();
    await assertAccessible(page);

    await servers.ensemble.start(1);
    await banner.waitFor({ state: 'detached' });
    await page.getByText('You have been logged out').waitFor();
    await logInAs(page, 'ann');
    await page.getByText('You have been logged out').waitFor({ state: 'detached' });
    await (await servers.connect()).setData('/app/config', 'after the restart');
    await page.getByText('after the restart').first().waitFor();
  });
});
