/**
 * Runs three servers with realistic data and traffic until Ctrl-C, or takes screenshots of them.
 *
 *     node dist/test/system/console/demo.js [--screenshots DIR [--widths 390,1440] [--anonymous] [VIEW...]]
 *     node dist/test/system/console/demo.js --picture docs/console.png
 *
 * `--picture` makes the picture of the README, which takes a minute.
 * A view is what follows `/ui/#/`, as in `data?path=/app/config`.
 */
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import type { Page } from 'playwright-core';
import type { ApiLogin } from '../../../subtree/api/api-types.ts';
import { launchChromium, watchedPage } from './browser.ts';
import { fillDemo } from './demo-data.ts';
import { playStory } from './demo-story.ts';
import { SUPER_PASSWORD, startServers, TOKEN } from './servers.ts';

const VIEWS = ['data?path=/app/config', 'history?path=/app', 'ensemble', 'clients'];
const ROUND_MS = 100;
/** Time in which a view loads, and its plots get points. No test depends on it. */
const SETTLE_MS = 2500;

const { values, positionals } = parseArgs({
  options: {
    screenshots: { type: 'string' },
    picture: { type: 'string' },
    widths: { type: 'string' },
    anonymous: { type: 'boolean' },
  },
  allowPositionals: true,
});
const print = (line: string): void => void process.stdout.write(`${line}\n`);
// The servers are killed at the exit.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));
const servers = await startServers();
const round = await fillDemo(servers);
// Requests fail while somebody tries a failure of the servers.
const traffic = setInterval(() => void round().catch(() => {}), ROUND_MS);
if (values.screenshots === undefined && values.picture === undefined) {
  print(`${servers.url()}\ntoken: ${TOKEN}\nusers: alice:secret, super:${SUPER_PASSWORD}`);
} else {
  if (values.picture !== undefined) await takePicture(values.picture);
  if (values.screenshots !== undefined) await takeScreenshots(values.screenshots);
  clearInterval(traffic);
  await servers.stop();
}

async function takeScreenshots(folder: string): Promise<void> {
  await mkdir(folder, { recursive: true });
  const browser = await launchChromium();
  const { page, problems } = await watchedPage(browser, servers.url());
  if (values.anonymous !== true) await logIn(page);
  for (const view of positionals.length > 0 ? positionals : VIEWS) {
    await page.goto(servers.url(`#/${view}`));
    await delay(SETTLE_MS);
    for (const width of (values.widths ?? '390,820,1440').split(',').map(Number)) {
      await page.setViewportSize({ width, height: 900 });
      for (const colorScheme of ['light', 'dark'] as const) {
        await page.emulateMedia({ colorScheme });
        await delay(SETTLE_MS / 10);
        const file = path.join(folder, `${view.replace(/\W+/g, '-')}-${width}-${colorScheme}.png`);
        await page.screenshot({ path: file });
        print(file);
      }
    }
  }
  for (const problem of problems) print(`problem: ${problem}`);
  await browser.close();
}

async function takePicture(file: string): Promise<void> {
  const browser = await launchChromium();
  const viewport = { width: 1160, height: 718 };
  const { page } = await watchedPage(browser, servers.url(), { viewport });
  await logIn(page);
  await playStory(servers);
  await page.goto(servers.url('#/history?path=/app'));
  await page.getByRole('button', { name: 'Changed /app/database' }).first().click();
  await page.locator('.difference').waitFor();
  await page.locator('.strip-plot').waitFor();
  await page.mouse.move(0, 0);
  await page.screenshot({ path: file });
  print(file);
  await browser.close();
}

async function logIn(page: Page): Promise<void> {
  const reply = await page.request.post(new URL('../api/v1/login', servers.url()).href, {
    data: { user: 'alice', password: 'secret', token: TOKEN },
  });
  const { ticket } = (await reply.json()) as ApiLogin;
  await page.context().setExtraHTTPHeaders({ 'okapi-ticket': ticket });
}
