import assert from 'node:assert/strict';
import { test } from 'node:test';
import { InputWindows } from '../../../../../server/io/threads/input-windows.ts';
import {
  INPUT_WINDOW_BYTES,
  SMALL_WINDOW_BYTES,
} from '../../../../../server/io/threads/records.ts';

test('32 sockets of a thread have the wide window at a time, and all have the small one', () => {
  const windows = new InputWindows();
  const sockets = Array.from({ length: 100 }, () => ({}));
  const wide = () => sockets.filter((it) => windows.hasRoom(it, INPUT_WINDOW_BYTES));
  assert.equal(wide().length, 32);
  assert.equal(windows.hasRoom(sockets[0]!, INPUT_WINDOW_BYTES + 1), false);
  assert.equal(windows.hasRoom(sockets[99]!, SMALL_WINDOW_BYTES), true);
  windows.onClosed(sockets.shift()!);
  windows.hasRoom(sockets.shift()!, 0);
  assert.equal(wide().length, 32);
});
