/** `okapi console` for Apache ZooKeeper, in a browser. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { connect, digestId } from '../../../client/index.ts';
import { skipWithoutApache, startApache } from '../../support/apache-server.ts';
import { LocalConsole } from '../../support/local-console.ts';
import { assertAccessible, skipWithoutChromium, useBrowser } from './browser.ts';

const openPage = useBrowser();

const showsValue = (page: Page, text: string): Promise<void> =>
  page.getByRole('region', { name: 'Value', exact: true }).getByText(text).waitFor();

test('the link opens Apache ZooKeeper for all tabs of one browser, with the login of the command', {
  skip: skipWithoutChromium() || skipWithoutApache(),
}, async (t) => {
  const server = await startApache({});
  const servers = `127.0.0.1:${server.port}`;
  const client = await connect({ servers });
  t.after(() => client.close().then(() => server.stop()));
  await client.addAuth('digest', 'bob:pw');
  const acl = [{ perms: 31, id: { scheme: 'digest', id: digestId('bob', 'pw') } }];
  await client.create('/config', 'first', { acl });
  const run = new LocalConsole(t, ['-s', servers, '--auth', 'digest:bob:pw']);
  const link = await run.link();

  const page = await openPage(t, link);
  await page.getByRole('treeitem', { name: 'config', exact: true }).click();
  await showsValue(page, 'first');
  assert.doesNotMatch(page.url(), /code=/);
  await page.getByText(`okapi get -s ${servers} /config`).waitFor();
  await client.setData('/config', 'second');
  await showsValue(page, 'second');
  await page.reload();
  await showsValue(page, 'second');

  const tab = await page.context().newPage();
  await tab.goto(page.url());
  await showsValue(tab, 'second');
  await tab.getByRole('link', { name: 'History', exact: true }).first().click();
  await tab.getByText('These servers do not serve their history').waitFor();
  await tab.close();

  const stranger = await openPage(t, link);
  await stranger
    .getByRole('main')
    .getByText(/press Enter in the terminal/i)
    .waitFor();
  assert.equal(await stranger.getByRole('button', { name: 'Log in' }).count(), 0);
  await assertAccessible(stranger);
  const from = run.text.length;
  run.child.stdin.write('\n');
  await stranger.goto(await run.link(from));
  await stranger.getByRole('treeitem', { name: 'config', exact: true }).waitFor();
});
