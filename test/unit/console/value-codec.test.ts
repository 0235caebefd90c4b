import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EditorState } from '@codemirror/state';
import {
  fromEditable,
  looksBinary,
  toApiData,
  toEditable,
} from '../../../console/data/value-codec.ts';
import { decodeText, toBytes } from '../../../console/text/bytes.ts';
import { Random } from '../../support/random.ts';

const TEXTS = [
  'a',
  ' ',
  '\n',
  '\r\n',
  '\r',
  '\0',
  '\ufeff',
  '\u2028',
  '\uffff',
  '\ufffd',
  'é',
  '💀',
];
/** A stray byte, a cut sequence, an overlong one, a surrogate, and a code point past U+10FFFF. */
const INVALID = ['ff', '80', 'e282', 'c0af', 'edb280', 'f4908080'];
const PIECES = [
  ...TEXTS.map((it) => Buffer.from(it)),
  ...INVALID.map((it) => Buffer.from(it, 'hex')),
];

function randomBytes(random: Random): Buffer {
  if (random.chance(20)) return random.bytes(random.below(20));
  return Buffer.concat(Array.from({ length: random.below(10) }, () => random.pick(PIECES)));
}

test('an edit changes only the edited bytes', () => {
  for (let seed = 1; seed <= 1000; seed += 1) {
    const random = new Random(seed);
    const [before, after] = [randomBytes(random), randomBytes(random)];
    const editable = toEditable(Buffer.concat([before, Buffer.from('<old>'), after]));
    const extensions = EditorState.lineSeparator.of('\n');
    const from = editable.text.indexOf('<old>');
    const { state } = EditorState.create({ doc: editable.text, extensions }).update({
      changes: { from, to: from + 5, insert: 'néw' },
    });
    assert.deepEqual(
      Buffer.from(fromEditable({ ...editable, text: state.doc.toString() })),
      Buffer.concat([before, Buffer.from('néw'), after]),
      `seed ${seed}`,
    );
  }
});

test('a new line ends with CR LF only if all other lines do', () => {
  const append = (text: string) => {
    const editable = toEditable(Buffer.from(text));
    return Buffer.from(fromEditable({ ...editable, text: `${editable.text}\nz` })).toString();
  };
  assert.equal(append('a\r\nb'), 'a\r\nb\r\nz');
  assert.equal(append('a\r\nb\nc'), 'a\r\nb\nc\nz');
  assert.equal(append('a'), 'a\nz');
});

test('a value that is not UTF-8 has an escape for each byte beyond ASCII', () => {
  const textOf = (bytes: Uint8Array): string => decodeText(bytes).text;
  assert.equal(textOf(Buffer.from('efbbbfc3a9f09f9280', 'hex')), '\ufeffé💀');
  assert.equal(textOf(Buffer.from('61c3a9ff', 'hex')), 'a\udcc3\udca9\udcff');
  assert.equal(looksBinary(textOf(Buffer.from('name=Andr\xe9\r\n', 'latin1'))), false);
  assert.equal(looksBinary(textOf(new Random(1).bytes(100))), true);
});

test('UTF-16 with a BOM is edited as text, and stays UTF-16', () => {
  for (const order of [(it: Buffer) => it, (it: Buffer) => it.swap16()]) {
    const encode = (text: string): Buffer => order(Buffer.from(text, 'utf16le'));
    const editable = toEditable(encode('\ufeffö=💀\r\n'));
    assert.equal(editable.text, '\ufeffö=💀\n');
    const save = (text: string): Buffer => Buffer.from(fromEditable({ ...editable, text }));
    assert.deepEqual(save(`x\n${editable.text}é`), encode('\ufeffx\r\nö=💀\r\né'));
    assert.deepEqual(save('x'), encode('\ufeffx'));
  }
  for (let seed = 1; seed <= 300; seed += 1) {
    const bytes = Buffer.concat([Buffer.from('fffe', 'hex'), randomBytes(new Random(seed))]);
    assert.deepEqual(Buffer.from(fromEditable(toEditable(bytes))), bytes, `seed ${seed}`);
  }
});

test('empty and large data survive the JSON of the API', () => {
  for (const bytes of [new Uint8Array(), new Uint8Array(new Random(1).bytes(20_000))]) {
    assert.deepEqual(toBytes(toApiData(bytes)), bytes);
  }
});
