/** The screen of the ensemble, in Chromium, on real servers. */
import assert from 'node:assert/strict';
import { after, before, describe, type TestContext, test } from 'node:test';
import type { Locator, Page } from 'playwright-core';
import { startOkapi } from '../../support/okapi-server.ts';
import { assertAccessible, skipWithoutChromium, untilTrue, useBrowser } from './browser.ts';
import { type ConsoleServers, startServers, TOKEN } from './servers.ts';

const skip = skipWithoutChromium();
const openPage = useBrowser();

function card(page: Page, sid: number): Locator {
  return page.getByRole('listitem', { name: `server.${sid}`, exact: true });
}

function verdict(page: Page, text: RegExp): Promise<void> {
  return page.getByRole('region', { name: 'Verdict' }).getByText(text).first().waitFor();
}

function press(area: Locator, name: string): Promise<void> {
  return area.getByRole('button', { name, exact: true }).click();
}

describe('three members', { skip }, () => {
  let servers: ConsoleServers;
  before(async () => {
    servers = await startServers();
  });
  after(() => servers.stop());

  const open = async (t: TestContext, sid = 1): Promise<Page> => {
    const page = await openPage(t, servers.url('#/ensemble', sid));
    await verdict(page, /tolerates 1 more failure; no member is missing/);
    return page;
  };
  const readiness = async (sid: number): Promise<number> =>
    (await fetch(`http://${servers.ensemble.member(sid).address}/readyz`)).status;

  test('a card shows the reason of a member that waits, and a recent repair', async (t) => {
    const page = await openPage(t, servers.url('#/data', 1));
    await page.route('**/v1/ensemble', async (route) => {
      const json = await (await route.fetch()).json();
      const [, two, three] = json.members;
      two.repairs = [{ atMs: json.wallMs - 7_200_000, problem: 'the logs are missing' }];
      Object.assign(three, { state: 'missing', reason: { kind: 'fenced', text: 'move /data' } });
      await route.fulfill({ json });
    });
    await page.goto(servers.url('#/ensemble', 1));
    await card(page, 2).getByText('Repaired its data 2 h ago').waitFor();
    await card(page, 2).getByText('The damage: the logs are missing.').waitFor();
    await card(page, 3).getByText('Reason: move /data.').waitFor();
    await card(page, 3).getByText('not serving', { exact: true }).waitFor();
    await assertAccessible(page);
    await page.unrouteAll({ behavior: 'ignoreErrors' });
  });

  test('an operator finds a flooding client, drains a member, and changes the leader', async (t) => {
    const page = await open(t);
    const dialog = page.getByRole('dialog');

    await t.test('each card says without a click that its member can be restarted', async () => {
      for (const sid of [1, 2, 3])
        await card(page, sid).getByText('Can be restarted now').waitFor();
      const { sid } = await servers.ensemble.leader();
      await card(page, sid).getByText('leader', { exact: true }).waitFor();
    });

    await t.test('a wrong token and a user without a proof are refused', async () => {
      await press(card(page, 2), 'Drain');
      const command = `okapi drain --server ${servers.ensemble.member(2).address}`;
      await dialog.getByText(command).waitFor();
      await dialog.getByLabel('Token').fill('a guess');
      await press(dialog, 'Drain');
      await dialog.getByRole('alert').waitFor();
      await press(dialog, 'As a user');
      await dialog.getByLabel('User').fill('ann');
      const reply = page.waitForResponse(/v1\/drain/);
      await press(dialog, 'Drain');
      assert.equal((await reply).status(), 403);
      await dialog.getByRole('alert').waitFor();
      assert.equal(await readiness(2), 200);
    });

    await t.test('with the token, the same dialog drains; another one undrains', async () => {
      await press(dialog, 'As the operator');
      await dialog.getByLabel('Token').fill(TOKEN);
      await press(dialog, 'Drain');
      await card(page, 2).getByText('drained', { exact: true }).waitFor();
      assert.equal(await readiness(2), 503);
      await press(card(page, 2), 'Undrain');
      await press(dialog, 'Undrain');
      await card(page, 2).getByRole('button', { name: 'Drain', exact: true }).waitFor();
      assert.equal(await readiness(2), 200);
    });

    await t.test('a button makes a follower the leader', async () => {
      const next = (await servers.ensemble.leader()).sid === 1 ? 2 : 1;
      await press(card(page, next), 'Make leader');
      await dialog.getByText(new RegExp(`okapi handover .*--to ${next}`)).waitFor();
      await press(dialog, 'Make leader');
      await card(page, next).getByText('leader', { exact: true }).waitFor();
      assert.equal((await servers.ensemble.leader()).sid, next);
    });

    await t.test('the flooding client is first, and one click opens its session', async (t) => {
      const path = '/<img src=x>\u202eflood';
      const client = await servers.connect('<b>flooder</b>:x', 3);
      await client.create(path, 'x');
      const flood = setInterval(() => void client.getData(path).catch(() => {}), 10);
      t.after(() => clearInterval(flood));
      const firstRow = (name: string): Locator =>
        page.getByRole('region', { name }).locator('tbody tr').first();
      await page.mouse.move(0, 0);
      await firstRow('Busiest paths').getByText('<img src=x>').waitFor();
      assert(!(await firstRow('Busiest paths').innerText()).includes('\u202e'));
      await firstRow('Busiest clients').getByText('<b>flooder</b>').waitFor();
      const rates = page.getByRole('region', { name: 'Requests/s' });
      const rate = rates.getByRole('row', { name: 'server.3' }).getByRole('cell').first();
      await rate.getByText(/^[1-9]/).waitFor();

      // All plots show the numbers of the second under the pointer.
      await rates.locator('.u-over').hover();
      const connections = page.getByRole('region', { name: 'Connections' });
      await connections.getByRole('columnheader', { name: /\d\d:\d\d:\d\d/ }).waitFor();
      await assertAccessible(page);
      await page.setViewportSize({ width: 390, height: 800 });
      await untilTrue(
        page,
        `[...document.querySelectorAll('canvas')].every(
        (it) => it.clientWidth > 250 && it.getBoundingClientRect().right <= 390)`,
      );

      await firstRow('Busiest clients').getByRole('link').click();
      const session = page.getByRole('region', { name: 'Session', exact: true });
      await session.getByText('<b>flooder</b>').waitFor();
    });
  });

  test('the page follows the death of the leader, and the loss and return of the quorum', async (t) => {
    const { ensemble } = servers;
    const leader = await ensemble.leader();
    const [own, other] = ensemble.running.filter((it) => it !== leader).map((it) => it.sid);
    assert(own !== undefined && other !== undefined);
    const page = await open(t, own);

    // A request that hangs causes no error.
    const orphan = await open(t, leader.sid);
    const verdicts = orphan.getByText(
      /restart(ed)? now|tolerates|found no problems|^leader$|^Drain$/,
    );
    await orphan.route('**/v1/ensemble', () => {});
    await verdict(orphan, /is unknown/);
    assert.deepEqual(await verdicts.allTextContents(), []);

    await leader.end('SIGKILL');
    const links = orphan.getByRole('alert').getByRole('link');
    await links.first().waitFor();
    assert.deepEqual(
      await Promise.all((await links.all()).map((it) => it.getAttribute('href'))),
      [own, other].map((sid) => servers.url('#/ensemble', sid)),
    );
    await verdict(page, /tolerates no more failures/);
    await card(page, leader.sid).getByText('missing', { exact: true }).waitFor();
    const successor = await ensemble.leader();
    await card(page, successor.sid).getByText('leader', { exact: true }).waitFor();
    await card(page, own).getByText('Do not restart now').waitFor();

    await ensemble.member(other).end('SIGKILL');
    await verdict(page, /no quorum/);
    // That is when people open the page.
    await page.reload();
    const missing = [leader.sid, other].sort().map((sid) => `server.${sid}`);
    await verdict(page, new RegExp(`Start ${missing.join(' and ')}, or repair the network`));
    await assertAccessible(page);

    await ensemble.startAll([leader.sid, other]);
    await verdict(page, /tolerates 1 more failure; no member is missing/);
  });
});

test('a standalone server with the default configuration says what unlocks more', {
  skip,
}, async (t) => {
  const server = await startOkapi({ config: { '4lw.commands.whitelist': 'srvr' } });
  t.after(() => server.stop());
  const page = await openPage(t, `http://127.0.0.1:${server.port}/ui/#/ensemble`);
  await verdict(page, /standalone/);
  await page.getByText('Do not restart now').waitFor();
  await page.getByRole('region', { name: 'Connections' }).locator('canvas').waitFor();
  await page.getByRole('main').getByRole('button', { name: 'Log in' }).first().waitFor();
  assert.equal(await page.getByRole('button', { name: 'Transfer leadership' }).count(), 0);
  assert.equal(await page.getByRole('button', { name: 'Drain' }).count(), 0);
  await assertAccessible(page);
});

test('an ensemble that refuses writes says so, with cause and remedy', { skip }, async (t) => {
  const servers = await startServers({ diskLowWaterInKb: String(2 ** 40) });
  t.after(() => servers.stop());
  const page = await openPage(t, servers.url('#/ensemble', 1));
  await verdict(page, /refuses writes that add data: .* low on disk space; free disk space/);
  await page.getByRole('link', { name: /refuses writes/ }).waitFor();
  await page.getByRole('region', { name: 'Verdict' }).locator('.bad').first().waitFor();
  await card(page, 2).getByText('Is low on disk space.').waitFor();
  await page
    .getByRole('region', { name: 'Advice' })
    .getByText('enlarge the volume')
    .first()
    .waitFor();
  await assertAccessible(page);
});
