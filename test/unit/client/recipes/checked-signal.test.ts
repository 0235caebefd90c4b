import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { OkapiClient } from '../../../../client/okapi-client.ts';
import { anySignal, checkedSignal } from '../../../../client/recipes/checked-signal.ts';
import { ScriptedWorld } from '../scripted-ports.ts';

const LOST = new Error('lost');
const client = new OkapiClient({ servers: 'a:1' }, new ScriptedWorld().ports);

const USES: Readonly<Record<string, (signal: AbortSignal) => unknown>> = {
  aborted: (signal) => signal.aborted && Promise.reject(LOST),
  reason: (signal) => Promise.reject(signal.reason),
  throwIfAborted: (signal) => signal.throwIfAborted(),
  fetch: (signal) => fetch('data:,text', { signal }),
  readFile: (signal) => readFile(import.meta.filename, { signal }),
  setTimeout: (signal) => delay(0, null, { signal }),
  'a request of the client': (signal) => client.setData('/a', '', -1, { signal }),
};

for (const [name, use] of Object.entries(USES)) {
  test(`${name} notices an abort that is due, also through a derived signal`, async () => {
    const other = new AbortController().signal;
    for (const derive of [(it: AbortSignal) => it, (it: AbortSignal) => anySignal([other, it])]) {
      const controller = new AbortController();
      let isDue = false;
      const signal = derive(
        checkedSignal(controller.signal, () => isDue && controller.abort(LOST)),
      );
      assert.deepEqual([signal.aborted, signal.reason], [false, undefined]);
      isDue = true;
      await assert.rejects(
        async () => await use(signal),
        (error: Error) => (error.cause ?? error) === LOST,
      );
    }
    assert.deepEqual(getEventListeners(other, 'abort'), []);
  });
}
