import assert from 'node:assert/strict';
import { test } from 'node:test';
import { WordAfterReports } from '../../../../../server/io/threads/socket-threads.ts';
import type { Transport } from '../../../../../server/ports.ts';

/** Returns what the handler sees of a word whose connection ends while it waits for the reports. */
async function callsAfter(ending: 'onEnd' | 'onClose'): Promise<string[]> {
  const calls: string[] = [];
  const handler = {
    onData: (chunk: Buffer) => void calls.push(String(chunk)),
    onClose: () => void calls.push('close'),
    onReads() {},
    onHandedOver() {},
  };
  const reported = Promise.resolve();
  const events = new WordAfterReports({ end() {} } as Transport, handler, null, () => reported);
  events.onData(Buffer.from('mntr'));
  events[ending]();
  await reported;
  return calls;
}

test('a waiting word is answered if the client has closed only its side', async () => {
  assert.deepEqual(await callsAfter('onEnd'), ['mntr', 'close']);
});

test('a waiting word is not executed if its connection was reset', async () => {
  assert.deepEqual(await callsAfter('onClose'), ['close']);
});
