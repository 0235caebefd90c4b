/** The rankings of paths, users and addresses, in Chromium, on a real server. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { Locator, Page } from 'playwright-core';
import { CreateMode } from '../../../client/index.ts';
import { int64ToHex } from '../../../protocol/int64.ts';
import { assertAccessible, skipWithoutChromium, useBrowser } from './browser.ts';
import { type ConsoleServers, OPERATOR, startServers } from './servers.ts';

const skip = skipWithoutChromium();
const openPage = useBrowser();

async function start(t: TestContext): Promise<ConsoleServers> {
  const servers = await startServers({}, 1);
  t.after(() => servers.stop());
  return servers;
}

/** Sends a request a hundred times a second, until the returned function is called. */
function flood(t: TestContext, send: (k: number) => Promise<unknown>): () => void {
  let k = 0;
  const timer = setInterval(() => send(k++).catch(() => {}), 10);
  t.after(() => clearInterval(timer));
  return () => clearInterval(timer);
}

const ranking = (page: Page, name: string): Locator => page.getByRole('region', { name });

test('under a resting pointer, the paths keep their places, and a new one appears', {
  skip,
}, async (t) => {
  const servers = await start(t);
  const client = await servers.connect();
  const stop = flood(t, (k) => client.exists(`/old${k % 12}`));
  const page = await openPage(t, servers.url('#/ensemble'), { login: OPERATOR });
  const links = ranking(page, 'Busiest paths').getByRole('link');
  await links.nth(7).waitFor();
  await links.first().hover();
  const held = await links.allInnerTexts();
  stop();
  flood(t, () => client.exists('/new'));
  await links.getByText('/new').waitFor();
  assert.deepEqual((await links.allInnerTexts()).slice(0, held.length), held);
});

test('long paths are shown whole, and sequential creates link to their parent', {
  skip,
}, async (t) => {
  const servers = await start(t);
  const client = await servers.connect();
  const long = ['a', 'b'].map((it) => `/${'tables'.repeat(15)}${it}${'replicas'.repeat(15)}`);
  await client.create('/queue', 'value of the queue');
  for (const path of long) flood(t, () => client.exists(path));
  flood(t, () => client.create('/queue/job-', null, { mode: CreateMode.PERSISTENT_SEQUENTIAL }));
  const page = await openPage(t, servers.url('#/ensemble'), { login: OPERATOR });
  const paths = ranking(page, 'Busiest paths');
  for (const name of long) {
    const cell = paths.getByRole('cell', { name });
    assert(await cell.evaluate((it) => it.scrollWidth <= it.clientWidth), 'a path is cut');
  }
  await paths.getByRole('link', { name: /^\/queue/ }).click();
  await page.getByText('value of the queue').waitFor();
});

test('Clients shows subtrees, users and addresses, and where a session watches', {
  skip,
}, async (t) => {
  const servers = await start(t);
  const clients = [await servers.connect('<b>cron</b>:x'), await servers.connect('<b>cron</b>:x')];
  await servers.connect('idle:x');
  flood(t, (k) => clients[k % 2]!.exists(`/billing/jobs/${k}`, { watch: () => {} }));
  const page = await openPage(t, servers.url('#/clients'), { login: OPERATOR });
  const row = (title: string, name: RegExp): Locator =>
    ranking(page, title).getByRole('row', { name });
  await row('Busiest paths', /^\/billing\/jobs [1-9].*B /).waitFor();
  await row('Busiest addresses', /^127\.0\.0\.1 [1-9]/).waitFor();
  await assertAccessible(page);
  await row('Busiest users', /^<b>cron<\/b> claimed [1-9]/)
    .getByRole('link')
    .click();
  await page.getByText(/^2 sessions$/).waitFor();
  await page.goto(servers.url(`#/clients?session=0x${int64ToHex(clients[0]!.session!.id)}`));
  await page.getByText(/^\/billing\/jobs about \d+ watches$/).waitFor();
});
