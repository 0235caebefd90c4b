/** The files of a project that uses `okapi-client`. */

/** Takes a lock by each way to connect in the variable `WAYS`, and meets errors. */
const EXERCISE = `
import { strict as assert } from 'node:assert';
import { connect, ErrorCode, isZkError, type OkapiClient } from 'okapi-client';
import { Lock, LockLostError } from 'okapi-client/recipes';

export async function exercise(): Promise<void> {
  for (const way of JSON.parse(process.env.WAYS!)) {
    if (way.tls) {
      const untrusting = { ...way, tls: { ...way.tls, ca: undefined }, retry: false };
      await assert.rejects(connect(untrusting), /certificate/);
      way.tls.ca = Buffer.from(way.tls.ca);
      way.tls.cert = new Uint8Array(Buffer.from(way.tls.cert));
    }
    const client: OkapiClient = await connect(way);
    try {
      const schemes = (await client.whoAmI()).map((it) => it.authScheme);
      assert.equal(schemes.includes('sasl'), 'sasl' in way);
      assert.equal(schemes.includes('x509'), 'tls' in way);
      const lock = new Lock(client, '/lock-' + process.pid, { data: new Uint8Array(200000) });
      assert.ok((await lock.run(async ({ token }) => token)) > 0);
      const held = await lock.acquire();
      assert.equal(await lock.tryAcquire(), null);
      assert.equal((await client.getData(held.sequencer)).data!.length, 200000);
      const lost = new Promise((resolve) => held.signal.addEventListener('abort', resolve));
      await client.delete(held.sequencer);
      await lost;
      assert.ok(held.signal.reason instanceof LockLostError);
      await assert.rejects(client.getData('/none'), (error) => isZkError(error, ErrorCode.NONODE));
      // @ts-expect-error: a path is text
      await assert.rejects(client.getData(1), TypeError);
    } finally {
      await client[Symbol.asyncDispose]();
    }
  }
}
`;

/** The usual test of a project that has the package `okapi` for its servers. */
const EXPIRY = `
import { strict as assert } from 'node:assert';
import * as okapi from 'okapi';
import * as okapiRecipes from 'okapi/recipes';
import { startServer } from 'okapi/testing';
import { connect } from 'okapi-client';
import { Lock } from 'okapi-client/recipes';

export async function expiry(): Promise<void> {
  const server = await startServer();
  const client = await connect(server.address);
  const held = await new Lock(client, '/lock').acquire();
  // @ts-expect-error: the client is of the other package
  assert.throws(() => new okapiRecipes.Lock(client, '/lock'), /import both from okapi-client/);
  await server.expireSession(client);
  assert.ok(held.signal.aborted);
  const other = await okapi.connect(server.address);
  await new okapiRecipes.Lock(other, '/lock').acquire();
  await server.expireSession(other);
  await server[Symbol.asyncDispose]();
}
`;

const MAIN = `
import { exercise } from './exercise.js';
exercise().then(() => console.log('done'));
`;

const TESTS = `
test('exercise', exercise, 60000);
test('fake timers', () => {
  vi.useFakeTimers();
  return exercise().finally(() => vi.useRealTimers());
}, 60000);
test('expiry', expiry, 60000);
`;

/** Prints the names that each entry exports, and a stack. */
const BOTH_FORMS = `
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { connect } from 'okapi-client';

const require = createRequire(import.meta.url);
const names = {};
for (const entry of process.argv.slice(2)) {
  const imported = await import(entry);
  names[entry] = Object.keys(imported);
  assert.deepEqual(Object.keys(require(entry)).sort(), names[entry]);
  for (const name of names[entry]) assert.equal(require(entry)[name], imported[name]);
}
const client = await connect(JSON.parse(process.env.WAYS)[0]);
async function caller() {
  await client.getData('/none');
}
console.log(JSON.stringify({ names, stack: await caller().catch((error) => error.stack) }));
await client.close();
`;

/** Text by path. The project is CommonJS, except for `esm/`. */
export const PROGRAMS: Readonly<Record<string, string>> = {
  'exercise.ts': EXERCISE,
  'expiry.ts': EXPIRY,
  'main.ts': MAIN,
  'esm/package.json': '{"type":"module"}',
  'esm/exercise.ts': EXERCISE,
  'esm/expiry.ts': EXPIRY,
  'esm/main.ts': MAIN,
  'both-forms.mjs': BOTH_FORMS,
  'jest/lock.test.js': `
const vi = jest;
const { exercise } = require('./exercise');
const { expiry } = require('./expiry');${TESTS}`,
  'esm/lock.test.ts': `
import { test, vi } from 'vitest';
import { exercise } from './exercise';
import { expiry } from './expiry';${TESTS}`,
};
