import { equal } from 'node:assert/strict';
import { test } from 'node:test';
import { textLogLine } from '../../../../../server/io/log/log.ts';

test('textLogLine shows time, level, message and fields in one line', () => {
  const time = '2026-12-18T06:18:46.123Z';
  const cases: readonly [fields: object, text: string][] = [
    [{ port: 2181 }, 'port=2181'],
    [{ path: '/a b' }, 'path="/a b"'],
    [{ path: '/a\u001b[2J' }, 'path="/a\\u001b[2J"'],
    [{ keys: ['a', 'b c'] }, 'keys=["a","b c"]'],
    [{ of: { path: '/a\u009b\n' } }, 'of={"path":"/a\\u009b\\n"}'],
    [{ data: '{"a": 1}' }, `data='{"a": 1}'`],
    [{ data: `"' b=c` }, `data="\\"' b=c"`],
    [{ data: '"\n' }, 'data="\\"\\n"'],
    [{ data: "'a" }, `data="'a"`],
    [{ path: '/a\u009b2J' }, 'path="/a\\u009b2J"'],
    [{ path: '/a\u2028b' }, 'path="/a\\u2028b"'],
    [{ path: '/a\u202eb' }, 'path="/a\\u202eb"'],
    [{ '\u2066': 1 }, '\\u2066=1'],
    [{ path: '/ü' }, 'path=/ü'],
  ];
  for (const [fields, text] of cases) {
    const json = JSON.stringify({ level: 'warn', time, ...fields, msg: 'something' });
    equal(textLogLine(json), `06:18:46 warn  something  ${text}\n`);
  }
});
