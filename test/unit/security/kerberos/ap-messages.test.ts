import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DerError } from '../../../../security/der.ts';
import {
  type Authenticator,
  decodeApReply,
  decodeApReplyPart,
  decodeApRequest,
  decodeAuthenticator,
  encodeApReply,
  encodeApReplyPart,
  encodeApRequest,
  encodeAuthenticator,
} from '../../../../security/kerberos/ap-messages.ts';
import { decodeTicket, decodeTicketPart } from '../../../../security/kerberos/ticket.ts';
import { encodeTicket, encodeTicketPart, principalOf } from '../../../support/kerberos-tickets.ts';
import { mutateBytes } from '../../../support/mutate-bytes.ts';
import { Random } from '../../../support/random.ts';
import { seedCount } from '../../../support/seed-count.ts';

test('each message decodes to what was encoded, and altered bytes cause only DerErrors', () => {
  for (let seed = 0; seed < seedCount(50, 500); seed++) {
    const random = new Random(seed);
    const check = <T>(value: T, encode: (it: T) => Buffer, decode: (it: Buffer) => T): void => {
      const bytes = encode(value);
      assert.deepEqual(decode(bytes), value, `seed ${seed}`);
      for (let round = 0; round < 20; round++) {
        try {
          decode(mutateBytes(bytes, random));
        } catch (error) {
          assert(error instanceof DerError, `seed ${seed}: ${error}`);
        }
      }
    };
    const orNull = <T>(value: T): T | null => (random.chance(50) ? value : null);
    const timeMs = random.next() * 1000;
    const client = principalOf(random.pick(['a', 'é/h', 'a/b/c@R']));
    const key = { type: random.between(-200, 200), bytes: random.bytes(16) };
    const cipher = random.bytes(random.below(300));
    const encrypted = { type: 18, kvno: orNull(random.next()), cipher };
    const ticket = { service: client, encrypted };
    const microseconds = random.below(1_000_000);
    const part = {
      timeMs,
      microseconds,
      subkey: orNull(key),
      sequenceNumber: orNull(random.next()),
    };
    const authenticator: Authenticator = { ...part, client, checksum: orNull(key) };
    const options = random.next();
    check(ticket, encodeTicket, decodeTicket);
    check(
      {
        ...{ flags: options, sessionKey: key, client, transited: random.bytes(2) },
        ...{ startMs: timeMs, endMs: timeMs + 1000, authorizationData: orNull(Buffer.of(0x30, 0)) },
      },
      encodeTicketPart,
      decodeTicketPart,
    );
    const request = { options, ticket: encodeTicket(ticket), authenticator: encrypted };
    check(request, encodeApRequest, decodeApRequest);
    check(authenticator, encodeAuthenticator, decodeAuthenticator);
    check(encrypted, encodeApReply, decodeApReply);
    check(part, encodeApReplyPart, decodeApReplyPart);
  }
});

test('an indefinite length is refused at each level of a message', () => {
  for (const hex of [
    '6f80 0000',
    '6f04 3080 0000',
    '6f06 3004 a080 0000',
    '6f08 3006 a004 3080 0000',
  ]) {
    const bytes = Buffer.from(hex.replaceAll(' ', ''), 'hex');
    assert.throws(() => decodeApReply(bytes), /a value has no length/, hex);
  }
});

test('a principal with too many components, or in invalid UTF-8, is refused', () => {
  const encrypted = { type: 18, kvno: null, cipher: Buffer.alloc(0) };
  const long = encodeTicket({ service: principalOf('a/b/c/d/e/f/g/h/i'), encrypted });
  assert.throws(() => decodeTicket(long), /more than 8 items/);
  const invalid = encodeTicket({ service: principalOf('alice'), encrypted });
  invalid[invalid.indexOf('alice')] = 0xff;
  assert.throws(() => decodeTicket(invalid), /not in UTF-8/);
});
