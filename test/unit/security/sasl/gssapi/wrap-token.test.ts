import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encrypt, KeyUsage, randomKey } from '../../../../../security/kerberos/encryption.ts';
import {
  MAX_WRAP_TOKEN_BYTES,
  unwrap,
  type WrapContext,
  wrap,
} from '../../../../../security/sasl/gssapi/wrap-token.ts';
import { SaslError } from '../../../../../security/sasl-error.ts';
import { mutateBytes } from '../../../../support/mutate-bytes.ts';
import { Random } from '../../../../support/random.ts';
import { seedCount } from '../../../../support/seed-count.ts';

function contextOf(random: Random): WrapContext {
  return {
    sender: 'initiator',
    key: randomKey(random.between(17, 20), (count) => random.bytes(count)),
    isAcceptorSubkey: random.chance(50),
    sequenceNumber: random.next(),
  };
}

/** Returns a token with confidentiality, as RFC 4121 describes it in section 4.2.4. */
function seal(context: WrapContext, payload: Buffer, random: Random): Buffer {
  const filler = Buffer.alloc(random.below(17));
  const header = wrap(context, payload).subarray(0, 16);
  header[2]! |= 2;
  header.writeUInt16BE(filler.length, 4);
  const plain = Buffer.concat([payload, filler, header]);
  const cipher = encrypt(context.key, KeyUsage.INITIATOR_SEAL, plain, (n) => random.bytes(n));
  return Buffer.concat([header, cipher]);
}

function rotateRight(token: Buffer, count: number): Buffer {
  const body = token.subarray(16);
  const cut = body.length - (count % body.length);
  const rotated = Buffer.concat([token.subarray(0, 16), body.subarray(cut), body.subarray(0, cut)]);
  rotated.writeUInt16BE(count, 6);
  return rotated;
}

test('a signed or sealed token gives its payload at any rotation, and no other payload', () => {
  for (let seed = 0; seed < seedCount(100, 1000); seed++) {
    const random = new Random(seed);
    const context = contextOf(random);
    const payload = random.bytes(random.below(40));
    const plain = random.chance(50) ? wrap(context, payload) : seal(context, payload, random);
    const token = rotateRight(plain, random.pick([0, 12, 28, 65_535]));
    assert.deepEqual(unwrap(context, token), payload, `seed ${seed}`);
    for (let round = 0; round < 20; round++) {
      try {
        assert.deepEqual(unwrap(context, mutateBytes(token, random)), payload);
      } catch (error) {
        assert(error instanceof SaslError, `seed ${seed}: ${error}`);
      }
    }
  }
});

test('a token above the limit is refused', () => {
  const context = contextOf(new Random(1));
  const token = wrap(context, Buffer.alloc(MAX_WRAP_TOKEN_BYTES));
  assert.throws(() => unwrap(context, token), /a wrap token has 41\d\d bytes/);
});
