import { existsSync } from 'node:fs';
import { test } from 'node:test';
import { skipUnless } from '../../support/program.ts';
import { makeFolder } from '../../support/temp-dir.ts';
import { canIsolate, testDevelopment } from '../../support/test-bed.ts';
import { installWindows, WINE_FOLDER, wineBed } from './wine-bed.ts';

const skip =
  skipUnless(existsSync(`${WINE_FOLDER}/wine64`), 'needs the Debian packages wine and wine64') ||
  skipUnless(canIsolate(), 'needs root, unshare and ip');

test('Node.js for Windows, under Wine', { skip }, async (t) => {
  const folder = makeFolder('wine');
  await installWindows(folder);
  await testDevelopment(t, wineBed(folder));
});
