import assert from 'node:assert/strict';
import { test } from 'node:test';
import { JaasError, parseJaasFile } from '../../../security/jaas-file.ts';
import { Random } from '../../support/random.ts';

/** Returns the modules of each section as `class line {options}`. */
function parse(text: string): Record<string, string[]> {
  return Object.fromEntries(
    [...parseJaasFile(text)].map(([name, modules]) => [
      name,
      modules.map(
        ({ className, options, line }) =>
          `${className} ${line} ${JSON.stringify(Object.fromEntries(options))}`,
      ),
    ]),
  );
}

test('parseJaasFile reads the files that people have', () => {
  const cases: readonly [text: string, sections: Record<string, string[]>][] = [
    ['', {}],
    ['/* none */ // yet', {}],
    [
      'Server {\n  org.example.Login required\n  user_super="a b"\n  user_bob="c";\n};\n',
      { Server: ['org.example.Login 2 {"user_super":"a b","user_bob":"c"}'] },
    ],
    [
      'Server{org.example.Login Required user_a=b;Other OPTIONAL;};Client { };',
      { Server: ['org.example.Login 1 {"user_a":"b"}', 'Other 1 {}'], Client: [] },
    ],
    ['\r\n// x\r\nA {\r\n/* }\r\n */ B required;\r\n};\r\n', { A: ['B 5 {}'] }],
    ['"A B" { C sufficient "user_x y" = "1"; };', { 'A B': ['C 1 {"user_x y":"1"}'] }],
    [
      'A { B required x="\\"\\\\\\101\\t\\q//" y="{;=}"; };',
      { A: ['B 1 {"x":"\\"\\\\A\\tq//","y":"{;=}"}'] },
    ],
    // The rest of the line is a comment.
    ['A { B required / x="1";\n y=z; };', { A: ['B 1 {"y":"z"}'] }],
    // The quote ends with its line.
    ['A { B required x="1\n; };', { A: ['B 1 {"x":"1"}'] }],
  ];
  for (const [text, sections] of cases) assert.deepEqual(parse(text), sections, text);
});

test('parseJaasFile reports the line of an error, without the content of the file', () => {
  const cases: readonly [text: string, line: number, message: RegExp][] = [
    [
      'Server\n{\nA required user_x="secret"\n};',
      4,
      /^an option or ; is expected here; add a ; in line 3$/,
    ],
    ['Server { A required; }\n', 2, /^; after the } is expected here; add a ; in line 1$/],
    ['Server { A user_x="secret"; };', 1, /^one of required, .* is expected after the class; add/],
    [
      "Server { A required user_x='secret'; };",
      1,
      /^a value in double .*; put each value in straight/,
    ],
    [
      'Server { A required user_x=1secret; };',
      1,
      /^a value in double .*; put each value in straight/,
    ],
    ['A { };\nA { };', 2, /^there are two sections A; remove one$/],
    ['# comment', 1, /^the name of a section is expected here; begin a comment with \/\/$/],
    ['A { B required x=“a@B”; };', 1, /; put each value in straight double/],
    [
      'A { B required x=y;\nuser_x="secret"; };',
      2,
      /; remove a ; between the options of a module$/,
    ],
    ['A { B required;', 1, /; write each section as Name/],
  ];
  for (const [text, line, message] of cases) {
    assert.throws(
      () => parseJaasFile(text),
      (error) => {
        assert(error instanceof JaasError);
        assert.match(error.message, message);
        assert.equal(error.line, line, text);
        return true;
      },
    );
  }
});

const PIECES = ['"', '\\', ' ', '\n', '\r', '/', '*', '{', '}', ';', '=', 'a', 'é', '1', '-', '.'];

function quoted(text: string): string {
  return `"${text.replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n').replaceAll('\r', '\\015')}"`;
}

test('parseJaasFile returns what was written, however it is laid out', () => {
  for (let seed = 1; seed <= 300; seed += 1) {
    const random = new Random(seed);
    const piece = (): string => random.pick(PIECES);
    const text = (): string => Array.from({ length: random.below(8) }, piece).join('');
    const blank = (): string =>
      random.pick([' ', '\n', '\r\n', '/* "{ */', '// };\n', ' /x\n', '\t']);
    const sections = new Map(
      Array.from({ length: random.below(4) }, (_, i) => [
        `${text()}${i}`,
        Array.from({ length: random.below(3) }, () => ({
          className: `C${text()}`,
          options: Array.from({ length: random.below(4) }, (_, i) => [`${i}${text()}`, text()]),
        })),
      ]),
    );
    const written = [...sections].flatMap(([name, modules]) => [
      ...[quoted(name), '{'],
      ...modules.flatMap(({ className, options }) => [
        ...[quoted(className), random.pick(['required', 'OPTIONAL'])],
        ...options.flatMap(([key, value]) => [quoted(key!), '=', quoted(value!)]),
        ';',
      ]),
      ...['}', ';'],
    ]);
    const file = written.map((token) => token + blank()).join('');
    const read = [...parseJaasFile(file)].map(([name, modules]) => [
      name,
      modules.map(({ className, options }) => ({ className, options: [...options] })),
    ]);
    assert.deepEqual(read, [...sections], `seed ${seed}: ${file}`);
    // A file with an error is reported as such.
    const at = random.below(file.length + 1);
    try {
      parseJaasFile(file.slice(0, at) + piece() + file.slice(at + random.below(3)));
    } catch (error) {
      assert(error instanceof JaasError, `seed ${seed}`);
    }
  }
});

test('invalid bytes are ignored in a comment, and refused in a value with their line', () => {
  const file = (password: string): string =>
    `// f\ufffdr\nA { B required\nuser_bob="${password}"; };`;
  assert.equal(parseJaasFile(file('é')).get('A')?.[0]?.options.get('user_bob'), 'é');
  const message = 'the line is not valid UTF-8; save the file as UTF-8';
  assert.throws(() => parseJaasFile(file('h\ufffdsh')), { line: 3, message });
  assert.throws(() => parseJaasFile('A\0 \0{\0'), { line: 1, message });
});
