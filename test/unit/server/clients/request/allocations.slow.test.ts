import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { modulePath } from '../../../../support/repository.ts';

const PROGRAM = modulePath('test/unit/server/clients/request/allocated-bytes');
/** So large that V8 collects nothing while the program measures. */
const YOUNG_GENERATION = ['--min-semi-space-size=256', '--max-semi-space-size=256'];
/**
 * Bytes of V8's heap for each request, a third above the present number. A closure, a spread object
 * or a string in the path of a request exceeds it. Unlike a time, the number hardly depends on the
 * machine and its load.
 */
const LIMITS: Readonly<Record<string, number>> = { getData: 160, setData: 1300 };

test('a request allocates no more than its limit', async () => {
  const args = ['--expose-gc', ...YOUNG_GENERATION, PROGRAM];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  const allocated = JSON.parse(stdout) as Record<string, number>;
  for (const [name, limit] of Object.entries(LIMITS)) {
    const bytes = allocated[name] ?? Number.POSITIVE_INFINITY;
    assert(bytes <= limit, `${name}: ${bytes} bytes, more than ${limit}`);
  }
});
