/** The console while members are drained, fail, and return. */
import assert from 'node:assert/strict';
import { after, before, describe, type TestContext, test } from 'node:test';
import type { Locator, Page } from 'playwright-core';
import { zxidToString } from '../../../protocol/zxid.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { button, confirm, editor, row, value } from './actions.ts';
import { skipWithoutChromium, useBrowser } from './browser.ts';
import { type ConsoleServers, OPERATOR, startServers } from './servers.ts';

const region = (page: Page, name: string): Locator => page.getByRole('region', { name });
const card = (page: Page, sid: number): Locator =>
  page.getByRole('listitem', { name: `server.${sid}`, exact: true });

describe('outages', { skip: skipWithoutChromium() }, () => {
  const openPage = useBrowser();
  let servers: ConsoleServers;
  before(async () => {
    servers = await startServers();
  });
  after(() => servers.stop());

  const open = (t: TestContext, view: string, sid = 1): Promise<Page> =>
    openPage(t, servers.url(`#/${view}`, sid), { login: OPERATOR });
  const status = () => runOkapi(['status', '--server', servers.ensemble.connectString]);

  test('verdict, advice and exit code count the drained members', async (t) => {
    const page = await open(t, 'ensemble');
    const act = async (sid: number, opener: string, action = opener): Promise<void> => {
      await button(card(page, sid), opener).click();
      await confirm(page, action);
      await button(card(page, sid), opener).waitFor({ state: 'detached' });
    };
    await act(2, 'Drain');
    await region(page, 'Verdict')
      .getByText(/tolerates 1 more failure.* is drained/)
      .waitFor();
    await card(page, 1).getByText('Can be restarted now').waitFor();

    await act(3, 'Drain');
    await card(page, 1).getByText('Do not restart now').waitFor();
    await card(page, 1).getByText('No other member accepts clients').waitFor();
    await card(page, 2).getByText('Can be restarted now').waitFor();
    await region(page, 'Verdict')
      .getByText(/tolerates no more failures.* are drained/)
      .waitFor();

    await act(1, 'Drain', 'Drain anyway');
    await region(page, 'Verdict').locator('.bad').getByText('refuses new clients').waitFor();
    await region(page, 'Advice').locator('.status.bad').nth(2).waitFor();
    assert.equal((await status()).exitCode, 5);

    for (const sid of [1, 2, 3]) await act(sid, 'Undrain');
    assert.equal((await status()).exitCode, 0);
  });

  test('without a quorum only the dead are missing, and each view returns with it', async (t) => {
    const { ensemble } = servers;
    const client = await servers.connect(undefined, 1);
    await client.create('/back/child', 'needle', { parents: true });
    const at = zxidToString(client.lastZxidSeen);
    await client.close();
    for (const sid of [2, 3]) await ensemble.member(sid).end('SIGKILL');

    const overview = await open(t, 'ensemble');
    const [one, two, three] = [1, 2, 3].map((sid) => ensemble.member(sid).address);
    const text = `2 of 3 members are missing: ${two}, ${three}; ${one} is running without a leader.`;
    await region(overview, 'Verdict').getByText(text).waitFor();
    const { exitCode, stdout } = await status();
    assert.equal(exitCode, 4);
    assert(stdout.includes(text), stdout);
    await overview.close();

    const views: Record<string, (page: Page) => Locator> = {
      'history?path=/back': (page) => page.locator('.history-row', { hasText: 'Created /back' }),
      'data?path=/back/child': (page) => row(page, 'child'),
      [`data?path=/back/child&at=${at}`]: (page) => row(page, 'child'),
      'search?path=/back&q=needle': (page) => page.getByText(/^1 match in/),
      'search?view=sizes': (page) => region(page, 'Most children'),
    };
    const pages: [Page, Locator][] = [];
    for (const [view, content] of Object.entries(views)) {
      const page = await open(t, view);
      await page.getByRole('main').getByRole('alert').first().waitFor();
      pages.push([page, content(page)]);
    }
    await ensemble.startAll([2, 3]);
    for (const [page, content] of pages) {
      await content.first().waitFor();
      await page.getByRole('alert').first().waitFor({ state: 'detached' });
    }
  });

  for (const isApplied of [false, true]) {
    test(`a save that a failover ${isApplied ? 'leaves unanswered' : 'interrupts'} is written once`, async (t) => {
      const { ensemble } = servers;
      const leader = await ensemble.leader();
      const sid = ensemble.running.find((it) => it !== leader)!.sid;
      const path = `/failover-${isApplied}`;
      const writer = await servers.connect(undefined, sid);
      await writer.create(path, 'text');
      await writer.close();
      const page = await open(t, `data?path=${path}`, sid);
      await button(page, 'Edit').click();
      await editor(page).press('#');
      await button(page, 'Save…').click();
      const followers = ensemble.running.filter((it) => it !== leader && it.sid !== sid);
      await page.route(
        '**/v1/changes',
        async (route) => {
          if (isApplied) await route.fetch();
          // Without a quorum, the request cannot succeed by a quick election.
          for (const member of [leader, ...followers]) await member.end('SIGKILL');
          await (isApplied ? route.abort('connectionreset') : route.continue());
        },
        { times: 1 },
      );
      const dialog = page.getByRole('dialog');
      await button(dialog, 'Save').click();
      await dialog.getByRole('alert').waitFor();
      await ensemble.startAll([leader, ...followers].map((it) => it.sid));
      const reader = await servers.connect(undefined, sid);
      await confirm(page, 'Save');
      await value(page).getByText('#text').waitFor();
      const { data, stat } = await reader.getData(path);
      assert.deepEqual([String(data), stat.version], ['#text', 1]);
      await reader.close();
    });
  }
});
