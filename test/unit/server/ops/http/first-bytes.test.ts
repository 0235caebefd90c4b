import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FOUR_LETTER_WORDS } from '../../../../../config/four-letter-words.ts';
import { MAX_FRAME_BYTES } from '../../../../../protocol/framing.ts';
import { speaksHttp } from '../../../../../server/ops/http/first-bytes.ts';

const METHODS = ['GET /', 'HEAD /', 'POST /', 'PUT /', 'DELETE /', 'OPTIONS /', 'PATCH /'];

test('speaksHttp recognizes HTTP methods, whose bytes cannot start a frame', () => {
  for (const line of METHODS) {
    const bytes = Buffer.from(line);
    assert.equal(speaksHttp(bytes), true, line);
    assert.ok(bytes.readInt32BE(0) > MAX_FRAME_BYTES, line);
  }
});

test('speaksHttp waits when there are too few bytes', () => {
  for (const start of ['', 'G', 'GE', 'GET', 'P', 'PU', 'DEL']) {
    assert.equal(speaksHttp(Buffer.from(start)), undefined, start);
  }
});

test('speaksHttp returns false for frames, four-letter words and TLS', () => {
  for (const word of FOUR_LETTER_WORDS) assert.equal(speaksHttp(Buffer.from(word)), false, word);
  assert.equal(speaksHttp(Buffer.from([0, 0, 0, 44])), false);
  assert.equal(speaksHttp(Buffer.from([0])), false);
  assert.equal(speaksHttp(Buffer.from([0x16, 3, 1, 2])), false);
  assert.equal(speaksHttp(Buffer.from('GO')), false);
});
