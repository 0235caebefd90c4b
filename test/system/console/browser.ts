/** Chromium for the tests of the console, and pages that fail a test on any error. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { after, type TestContext } from 'node:test';
import { type Browser, type BrowserContextOptions, chromium, type Page } from 'playwright-core';
import type { ApiLoginRequest } from '../../../subtree/api/api-types.ts';
import { until } from '../../support/until.ts';

/** Time limit for what a page is expected to show, in ms. It allows for a busy machine. */
const PATIENCE_MS = 60_000;
/** Chromium must not contact its makers. */
const FLAGS = [
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--no-proxy-server',
];
/** Chromium reports each refusal and each lost server so. The page must show those. */
const FAILED_REQUEST = /^Failed to load resource/;
/** A server can end while a page loads a file, also between the two ends of a test. */
const LOST_SERVER = /net::ERR_(CONNECTION_\w+|EMPTY_RESPONSE|CONTENT_LENGTH_MISMATCH)$/;
/** axe-core reads a page in steps, so a live update can show it a state that never existed. */
const AXE_RUNS = 3;

export type PageOptions = BrowserContextOptions & {
  /** The credentials with which the page is already logged in. */
  readonly login?: ApiLoginRequest | undefined;
};

/** Opens an address in a new profile, which is closed and checked at the end of the test. */
export type OpenPage = (t: TestContext, url: string, options?: PageOptions) => Promise<Page>;

/** Returns the `skip` option of a test that needs Chromium. With CI=true, it is always false. */
export function skipWithoutChromium(): string | false {
  if (process.env['CI'] === 'true' || findChromium() !== undefined) return false;
  return 'Chromium is not installed: put it into the PATH, or set CHROMIUM';
}

export function launchChromium(flags: readonly string[] = []): Promise<Browser> {
  const executablePath = findChromium() ?? assert.fail('Chromium is not installed');
  return chromium.launch({ executablePath, args: [...FLAGS, ...flags] });
}

/** Shares one browser among the tests of a file or suite. It starts with the first page. */
export function useBrowser(flags: readonly string[] = []): OpenPage {
  let browser: Promise<Browser> | undefined;
  after(async () => (await browser)?.close());
  return async (t, url, options) => {
    browser ??= launchChromium(flags);
    const { page, problems } = await watchedPage(await browser, url, options);
    t.after(async () => {
      await page.context().close();
      assert.deepEqual(problems, []);
    });
    if (options?.login !== undefined) await storeLogin(page, url, options.login);
    await page.goto(url);
    return page;
  };
}

/** Logs in from a page without the console, so that its first view already has the login. */
async function storeLogin(page: Page, url: string, login: ApiLoginRequest): Promise<void> {
  const blank = new URL('blank', url).href;
  const html = '<link rel="icon" href="data:,">';
  await page.route(blank, (route) => route.fulfill({ contentType: 'text/html', body: html }));
  await page.goto(blank);
  await page.evaluate(`(async () => {
    const reply = await fetch('../api/v1/login', {
      method: 'POST',
      headers: { 'content-type': 'application/json', 'okapi-origin': location.origin },
      body: ${JSON.stringify(JSON.stringify(login))},
    });
    if (!reply.ok) throw new Error(await reply.text());
    const key = 'okapi-ticket ' + new URL('.', location).pathname;
    sessionStorage.setItem(key, (await reply.json()).ticket);
  })()`);
  await page.unroute(blank);
}

/**
 * Returns an empty page in a new profile. `problems` collects its errors, violations of the content
 * security policy, missing files, and requests to other origins than that of `url`.
 */
export async function watchedPage(
  browser: Browser,
  url: string,
  { login: _, ...options }: PageOptions = {},
): Promise<{ readonly page: Page; readonly problems: readonly string[] }> {
  const context = await browser.newContext({
    viewport: { width: 1440, height: 900 },
    locale: 'en-GB',
    timezoneId: 'Europe/Berlin',
    reducedMotion: 'reduce',
    ...options,
  });
  context.setDefaultTimeout(PATIENCE_MS);
  const problems: string[] = [];
  context.on('weberror', (error) => problems.push(String(error.error().stack)));
  context.on('console', (message) => {
    const isOfApi = FAILED_REQUEST.test(message.text()) && message.location().url.includes('/api/');
    if (message.type() === 'error' && !isOfApi && !LOST_SERVER.test(message.text())) {
      problems.push(`${message.text()} (${message.location().url})`);
    }
  });
  context.on('request', (request) => {
    const { origin, protocol } = new URL(request.url());
    if (protocol !== 'data:' && origin !== new URL(url).origin) {
      problems.push(`request to another origin: ${request.url()}`);
    }
  });
  return { page: await context.newPage(), problems };
}

/**
 * Resolves when an expression is true in a page. `page.waitForFunction` is no substitute: after its
 * first attempt it uses `eval`, which the content security policy forbids.
 */
export function untilTrue(page: Page, expression: string): Promise<void> {
  return until(
    () => page.evaluate<boolean>(expression),
    () => `expected: ${expression}`,
  );
}

/** Asserts that axe-core finds nothing in what a page shows, in light and in dark. */
export async function assertAccessible(page: Page): Promise<void> {
  if ((await page.evaluate('typeof axe')) === 'undefined') {
    const file = createRequire(import.meta.url).resolve('axe-core/axe.min.js');
    await page.evaluate(readFileSync(file, 'utf8'));
  }
  // Only the contrast depends on the colours.
  for (const [colorScheme, rules] of [
    ['dark', "runOnly: ['color-contrast', 'link-in-text-block']"],
    ['light', ''],
  ] as const) {
    await page.emulateMedia({ colorScheme });
    // The page learns of the scheme with its next frame.
    await page.locator(`html[data-theme=${colorScheme}]`).waitFor({ state: 'attached' });
    const found = await page.evaluate(`(async () => {
      for (let run = 1; ; run++) {
        let hasChanged = false;
        const observer = new MutationObserver(() => (hasChanged = true));
        observer.observe(document, { subtree: true, childList: true, attributes: true });
        const { violations } = await axe.run({ preload: false, ${rules} });
        observer.disconnect();
        if (violations.length > 0 && hasChanged && run < ${AXE_RUNS}) continue;
        return violations.flatMap(({ id, nodes }) =>
          nodes.map((node) => id + ' at ' + node.target + ': ' + node.failureSummary));
      }
    })()`);
    assert.deepEqual({ colorScheme, found }, { colorScheme, found: [] });
  }
}

function findChromium(): string | undefined {
  const folders = (process.env['PATH'] ?? '').split(path.delimiter);
  // The first has the same engine, and builds no window for each profile.
  const names = ['chromium-headless-shell', 'chromium', 'chromium-browser', 'google-chrome'];
  const candidates = names.flatMap((name) => folders.map((folder) => path.join(folder, name)));
  return process.env['CHROMIUM'] ?? candidates.find((file) => existsSync(file));
}
