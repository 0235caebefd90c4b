import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  parseDirectives,
  quoted,
} from '../../../../../security/sasl/digest-md5/digest-directives.ts';
import { DigestMd5Server } from '../../../../../security/sasl/digest-md5/digest-md5-server.ts';
import { SaslError } from '../../../../../security/sasl-error.ts';
import { mutateBytes } from '../../../../support/mutate-bytes.ts';
import { Random } from '../../../../support/random.ts';
import { seedCount } from '../../../../support/seed-count.ts';

test('quoted values are read as written, and altered tokens cause only SaslErrors', () => {
  const names = ['username', 'cnonce'];
  for (let seed = 0; seed < seedCount(1000, 10_000); seed++) {
    const random = new Random(seed);
    const values = names.map(() =>
      Array.from({ length: random.between(1, 8) }, () => random.pick([...'a",=\\ é'])).join(''),
    );
    const token = Buffer.from(names.map((name, i) => `${name}=${quoted(values[i]!)}`).join(','));
    const read = parseDirectives(token, names);
    const texts = names.map((name) => read.get(name)?.toString());
    assert.deepEqual(texts, values, `seed ${seed}`);
    try {
      parseDirectives(mutateBytes(token, random), names);
    } catch (error) {
      assert(error instanceof SaslError, `seed ${seed}: ${error}`);
    }
  }
});

test('a token of more than 4096 bytes is refused before it is parsed', () => {
  const options = { protocol: 'p', serverName: 's', nonce: 'n', passwordOf: () => undefined };
  const server = new DigestMd5Server(options);
  server.reply(Buffer.alloc(4096));
  assert.throws(() => server.reply(Buffer.alloc(4097)), /a token has 4097 bytes/);
});
