import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { declaredSizeReader } from '../../../../server/io/declared-size.ts';
import { Random } from '../../../support/random.ts';
import { makeFolder } from '../../../support/temp-dir.ts';

const folder = makeFolder('size');
const path = `${folder}/size`;
const read = declaredSizeReader({ kind: 'file', path });

test('a number is its own size', async () => {
  assert.equal(await declaredSizeReader({ kind: 'number', size: 5 })(), 5);
});

test('a file is read again each time, as any editor saves it', async () => {
  const random = new Random(1);
  for (let round = 0; round < 100; round++) {
    const size = random.below(13);
    const space = (): string => random.pick(['', ' ', '\t', '\n', '\r\n']);
    const text = `${random.pick(['', '\ufeff'])}${space()}${size}${space()}`;
    const wide = (): Buffer => Buffer.from(text.replace(/^\ufeff?/, '\ufeff'), 'utf16le');
    const bytes = random.pick([Buffer.from(text), wide(), wide().swap16()]);
    await writeFile(path, bytes);
    assert.equal(await read(), size, bytes.toString('hex'));
  }
});

test('a file that has anything but one number declares no size', async () => {
  for (const text of ['', '\ufeff\r\n']) {
    await writeFile(path, text);
    await assert.rejects(read, /size is empty; write the number/);
  }
  for (const text of ['three', '3\n5', '-1', '1.5', '0x3', '1e1', `1${' '.repeat(2000)}3`]) {
    await writeFile(path, text);
    await assert.rejects(read, /size is not a single number; write the number/, text);
  }
});

test('a missing file and a folder declare no size', async () => {
  await assert.rejects(declaredSizeReader({ kind: 'file', path: `${path}2` }), /does not exist; /);
  await assert.rejects(declaredSizeReader({ kind: 'file', path: folder }), /is unreadable \(E/);
});

test('a StatefulSet is refused outside of a pod', async () => {
  // The tests themselves may run in one.
  delete process.env['KUBERNETES_SERVICE_HOST'];
  await assert.rejects(declaredSizeReader({ kind: 'statefulSet', name: 'zk' }), /Kubernetes pod/);
});
