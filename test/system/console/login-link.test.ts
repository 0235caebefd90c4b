/** The links that a start prints, and what a browser without one is told. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { describe, type TestContext, test } from 'node:test';
import type { Page } from 'playwright-core';
import { ChildHandle } from '../../support/child-handle.ts';
import { freePort } from '../../support/free-port.ts';
import { OKAPI_MAIN } from '../../support/okapi-server.ts';
import { okapiOutput } from '../../support/run-okapi.ts';
import { makeFolder } from '../../support/temp-dir.ts';
import { TemporaryRun } from '../../support/temporary-run.ts';
import { assertAccessible, skipWithoutChromium, useBrowser } from './browser.ts';

const LINK = /^The console is at (\S+)\n/m;

/** Starts `okapi server` without a file, with a znode, and returns its link. */
async function quickStart(t: TestContext) {
  const port = await freePort();
  const args = [OKAPI_MAIN, 'server', '--log=text', `-DclientPort=${port}`];
  const server = new ChildHandle(spawn(process.execPath, args, { cwd: makeFolder('link') }));
  t.after(() => server.end());
  await server.untilLog(LINK);
  const okapi = (...words: string[]) => okapiOutput([...words, '-s', `127.0.0.1:${port}`]);
  await okapi('create', '/hello', 'world');
  return { link: LINK.exec(server.log)![1]!, okapi };
}

const untilData = (page: Page): Promise<void> =>
  page.locator('main').getByText('hello').first().waitFor();
const untilAsked = (page: Page): Promise<void> =>
  page.getByRole('heading', { name: 'Log in to see this' }).waitFor();

describe('a login link', { skip: skipWithoutChromium() }, () => {
  const open = useBrowser();

  test('of the quick start logs in once, and leaves the address and the history', async (t) => {
    const { link } = await quickStart(t);
    const page = await open(t, link);
    await untilData(page);
    assert.doesNotMatch(page.url(), /ticket/);
    await page.goBack();
    assert.equal(page.url(), 'about:blank');

    const again = await page.context().newPage();
    await again.goto(link);
    await untilData(again);
    assert.equal(await again.getByText('Cannot log in').count(), 0);

    const stranger = await open(t, link);
    await stranger.getByText(/Cannot log in: this link has .*okapi console/).waitFor();
    await untilAsked(stranger);
  });

  test('of a temporary ensemble logs in as the super user', async (t) => {
    const run = new TemporaryRun(['--members', '3', '--first-port', '0']);
    t.after(() => run.stop());
    const page = await open(t, await run.printed(LINK));
    await page.getByRole('button', { name: 'Logged in as super' }).waitFor();
  });

  test('is not needed: each screen says how to log in, and okapi token does it', async (t) => {
    const { link, okapi } = await quickStart(t);
    const page = await open(t, link.split('#')[0]!);
    for (const screen of ['History', 'Clients', 'Data']) {
      await page.getByRole('navigation', { name: 'Screens' }).getByText(screen).click();
      await untilAsked(page);
      assert.match(await page.locator('main').innerText(), /okapi console.*okapi token/s);
      assert.equal(await page.getByRole('alert').count(), 0);
    }
    await assertAccessible(page);
    await page.locator('main').getByRole('button', { name: 'Log in' }).click();
    await page.getByRole('button', { name: 'As the operator' }).click();
    await page.getByLabel('Token').fill(await okapi('token'));
    await page.keyboard.press('Enter');
    await untilData(page);
  });
});
