import { deepEqual, equal, throws } from 'node:assert/strict';
import { test } from 'node:test';
import {
  ANONYMOUS_SID,
  encodeInitialMessage,
  readInitialMessage,
} from '../../../protocol/election-handshake.ts';
import { int64FromNumber } from '../../../protocol/int64.ts';
import { readElectionRecording } from '../../support/vectors/election-vectors.ts';

const RECORDED = readElectionRecording().filter(({ kind }) => kind === 'initialMessage');

function message(version: number, sid: number, text: string | Buffer): Buffer {
  const addresses = Buffer.from(text as string);
  const header = Buffer.alloc(20);
  header.writeBigInt64BE(BigInt(version), 0);
  header.writeBigInt64BE(BigInt(sid), 8);
  header.writeInt32BE(addresses.length, 16);
  return Buffer.concat([header, addresses]);
}

test('the initial message of Apache ZooKeeper is decoded, and encoded as the same bytes', () => {
  const forms = new Set<number>();
  for (const { from, ensemble, bytes } of RECORDED) {
    const received = Buffer.from(bytes, 'hex');
    const reading = readInitialMessage(received);
    if (reading.kind !== 'message') throw new Error(`${bytes} is ${reading.kind}`);
    deepEqual(reading.message.sid, int64FromNumber(from));
    equal(reading.bytes, received.length);
    equal(reading.message.endpoints.length, ensemble === 'multiAddress' ? 2 : 1);
    equal(encodeInitialMessage(reading.message).toString('hex'), bytes);
    forms.add(received.readInt32BE(4));
  }
  deepEqual([...forms].sort(), [-65535, -65536]);
});

test('an initial message may arrive byte by byte, and be followed by frames', () => {
  const whole = message(-65536, 7, 'zk7:3888');
  for (let length = 0; length < whole.length; length++) {
    equal(readInitialMessage(whole.subarray(0, length)).kind, 'more', `${length} bytes`);
  }
  const reading = readInitialMessage(Buffer.concat([whole, Buffer.from('more')]));
  deepEqual(reading, {
    kind: 'message',
    message: { sid: { hi: 0, lo: 7 }, endpoints: [{ host: 'zk7', port: 3888 }] },
    bytes: whole.length,
  });
});

test('the initial message of a server before 3.5 contains only its sid', () => {
  const reading = readInitialMessage(Buffer.from('0000000000000005', 'hex'));
  deepEqual(reading, {
    kind: 'message',
    message: { sid: { hi: 0, lo: 5 }, endpoints: [] },
    bytes: 8,
  });
});

test('an observer without an id has the largest sid', () => {
  const endpoints = [{ host: 'zk', port: 3888 }];
  const bytes = encodeInitialMessage({ sid: ANONYMOUS_SID, endpoints });
  equal(bytes.readBigInt64BE(8), 2n ** 63n - 1n);
  const reading = readInitialMessage(bytes);
  deepEqual(reading.kind === 'message' && reading.message.sid, ANONYMOUS_SID);
});

const ADDRESSES: readonly (readonly [version: number, text: string, endpoints: object[]])[] = [
  [-65536, '[2001:db8::1]:3888', [{ host: '2001:db8::1', port: 3888 }]],
  [
    -65535,
    'a:1|[::1]:2|c:65535',
    [
      { host: 'a', port: 1 },
      { host: '::1', port: 2 },
      { host: 'c', port: 65535 },
    ],
  ],
  [-65535, '0.0.0.0:3888|zk:3888', [{ host: 'zk', port: 3888 }]],
  [-65536, '0.0.0.0:3888', []],
  [-65536, '[::]:3888', []],
  [-65536, '[0:0:0:0:0:0:0:0]:3888', []],
];

for (const [version, text, endpoints] of ADDRESSES) {
  test(`${text} (${version}) contains ${JSON.stringify(endpoints)}`, () => {
    const reading = readInitialMessage(message(version, 1, text));
    deepEqual(reading.kind === 'message' && reading.message.endpoints, endpoints);
  });
}

const INVALID: readonly (readonly [what: string, bytes: Buffer])[] = [
  ['an unknown version', message(-65537, 1, 'a:1')],
  ['-1 as version', message(-1, 1, 'a:1')],
  ['a very negative version', message(Number.MIN_SAFE_INTEGER, 1, 'a:1')],
  ['no addresses', message(-65536, 1, '')],
  ['2049 bytes of addresses', message(-65536, 1, 'a'.repeat(2049))],
  ['an address without a port', message(-65536, 1, 'zk')],
  ['an invalid port', message(-65536, 1, 'zk:65536')],
  ['two addresses in the form for one', message(-65536, 1, 'a:1|b:2')],
  ['an IPv6 address without brackets', message(-65536, 1, '::1:3888')],
  ['bytes that are no text', message(-65536, 1, Buffer.from([0xff, 0xfe, 0x00]))],
];

for (const [what, bytes] of INVALID) {
  test(`an initial message is rejected: ${what}`, () => {
    equal(readInitialMessage(bytes).kind, 'invalid');
  });
}

test('an invalid length is rejected before its bytes arrive', () => {
  const header = message(-65536, 1, '').subarray(0, 20);
  header.writeInt32BE(0x7fffffff, 16);
  equal(readInitialMessage(header).kind, 'invalid');
});

test('addresses are not sent when no server would accept them', () => {
  throws(
    () => encodeInitialMessage({ sid: { hi: 0, lo: 1 }, endpoints: [] }),
    /1 to 2048 are valid/,
  );
  const endpoints = [{ host: 'h'.repeat(2048), port: 1 }];
  throws(() => encodeInitialMessage({ sid: { hi: 0, lo: 1 }, endpoints }), /2050 bytes/);
});
