import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { decodeRecord, encodeRecord, newRecord } from '../../../../vip/lease/lease-record.ts';
import {
  decodeRequest,
  encodeRequest,
  type MoveRequest,
  NO_REQUEST,
} from '../../../../vip/lease/move-request.ts';

const RECORD = {
  ...newRecord(3000),
  holder: 'boot-1',
  name: 'ka1',
  epoch: 4,
  priority: 100,
  members: ['10.0.0.1', '10.0.0.2'],
  sinceMs: 1_700_000_000_000,
};

test('a record is read as it was written, and fields of later versions do no harm', () => {
  deepEqual(decodeRecord(encodeRecord(RECORD), 1000), RECORD);
  const later = Buffer.from(JSON.stringify({ ...RECORD, news: 1 }));
  equal(decodeRecord(later, 1000).holder, 'boot-1');
});

test('an unreadable record is left alone for one lease time, as that of a new node', () => {
  const texts = ['', 'x', 'null', '[]', '7', '{"leaseMs":-1}', '{"leaseMs":"0"}', '{"holder":7}'];
  for (const text of texts) deepEqual(decodeRecord(Buffer.from(text), 1000), newRecord(1000));
});

test('a request is read as it was written; anything else is no request', () => {
  const requests: readonly MoveRequest[] = [
    { kind: 'move', to: null },
    { kind: 'move', to: 'ka2' },
    { kind: 'take', machine: 'boot-1', name: 'ka1', priority: 100, isCommand: true },
  ];
  for (const request of requests) deepEqual(decodeRequest(encodeRequest(request)), request);
  for (const text of ['{}', '', '{"kind":"move"}', '{"kind":"take","machine":"x"}']) {
    equal(decodeRequest(Buffer.from(text)), null);
  }
  equal(decodeRequest(NO_REQUEST), null);
});
