import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';

const HOSTILE =
  'é\n\u001b\u007f\u0085\u009b\u061c\u200e\u200f\u2028\u2029\u202a\u202e\u2066\u2069\\\u009b';
const UNPRINTABLE = /[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}]/u;

/** Returns the line that a process logs with hostile text in its message and fields. */
function logged(format: string): string {
  const file = `../../../../../server/io/log/log${import.meta.url.slice(-'.ts'.length)}`;
  const script = `
    const { openLog } = await import(${JSON.stringify(new URL(file, import.meta.url))});
    const text = ${JSON.stringify(HOSTILE)};
    openLog('info', '${format}').log.info({ path: text, list: [text], [text]: 1 }, text);`;
  const out = execFileSync(process.execPath, ['--input-type=module'], { input: script });
  return String(out).replace(/\n$/, '');
}

test('a JSON line has no unprintable characters, and decodes to the logged text', () => {
  const line = logged('json');
  assert.doesNotMatch(line, UNPRINTABLE);
  const { msg, path, list, [HOSTILE]: value } = JSON.parse(line);
  assert.deepEqual([msg, path, list, value], [HOSTILE, HOSTILE, [HOSTILE], 1]);
});

test('a text line has no unprintable characters', () => {
  const line = logged('text');
  assert.doesNotMatch(line, UNPRINTABLE);
  assert.match(line, /info {2}é\\u000a\\u001b\\u007f/);
});
