import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseDirectives } from '../../../../../security/sasl/digest-md5/digest-directives.ts';
import { DigestMd5Client } from '../../../../../security/sasl/digest-md5/digest-md5-login.ts';
import { DigestMd5Server } from '../../../../../security/sasl/digest-md5/digest-md5-server.ts';
import { digestResponse } from '../../../../../security/sasl/digest-md5/digest-response.ts';
import { SaslError } from '../../../../../security/sasl-error.ts';
import { Random } from '../../../../support/random.ts';

// The exchange of RFC 2831, section 4.
const EXAMPLE = {
  server: { protocol: 'imap', serverName: 'elwood.innosoft.com', nonce: 'OA6MG9tEQGm2hh' },
  response:
    'charset=utf-8,username="chris",realm="elwood.innosoft.com",nonce="OA6MG9tEQGm2hh",nc=00000001,' +
    'cnonce="OA6MHXh6VqTrRk",digest-uri="imap/elwood.innosoft.com",' +
    'response=d388dad90d4bbd760a152321f2143af7,qop=auth',
  proof: 'rspauth=ea40f60335c427b5527b84dbabcdfffd',
};

function exchange(password: string | undefined = 'secret'): DigestMd5Server {
  const passwordOf = (user: string) => (user === 'chris' ? password : undefined);
  return new DigestMd5Server({ ...EXAMPLE.server, passwordOf });
}

test('DigestMd5Server authenticates the client of the RFC, and proves itself', () => {
  const server = exchange();
  assert.equal(
    server.reply(Buffer.alloc(0)).toString(),
    'realm="elwood.innosoft.com",nonce="OA6MG9tEQGm2hh",charset=utf-8,algorithm=md5-sess',
  );
  assert.equal(server.identity, null);
  assert.equal(server.reply(Buffer.from(EXAMPLE.response)).toString(), EXAMPLE.proof);
  assert.deepEqual(server.identity, { name: 'chris' });
});

test('DigestMd5Server allows one attempt', () => {
  for (const password of ['Secret', '', undefined]) {
    const server = exchange(password === undefined ? undefined : password);
    server.reply(Buffer.alloc(0));
    const wrong = EXAMPLE.response.replace('chris', password === undefined ? 'eve' : 'chris');
    assert.throws(() => server.reply(Buffer.from(wrong)), SaslError);
    assert.throws(() => server.reply(Buffer.from(EXAMPLE.response)), /already over/);
    assert.equal(server.identity, null);
  }
});

test('DigestMd5Server rejects every change of a response, and fails only with a SaslError', () => {
  const random = new Random(1);
  for (let i = 0; i < 2000; i += 1) {
    const bytes = Buffer.from(EXAMPLE.response);
    const at = random.below(bytes.length);
    bytes[at] = random.below(256);
    const server = exchange();
    server.reply(Buffer.alloc(0));
    try {
      server.reply(bytes);
      // `nc` and the letters of a URI or a name have no effect.
      const given = parseDirectives(bytes, ['username', 'response', 'cnonce']);
      const facts = {
        ...{ user: 'chris', password: 'secret', realm: EXAMPLE.server.serverName },
        ...{ nonce: Buffer.from(EXAMPLE.server.nonce), cnonce: given.get('cnonce')! },
        ...{ uri: 'imap/elwood.innosoft.com', authzid: null },
      };
      assert.equal(given.get('response')?.toString(), digestResponse(facts, 'client'), `${bytes}`);
      assert.deepEqual(server.identity, { name: 'chris' });
    } catch (error) {
      assert(error instanceof SaslError, `${bytes}: ${error}`);
      assert.equal(server.identity, null);
    }
  }
});

test('DigestMd5Client responds to one challenge only, which must have a nonce', () => {
  const options = { ...EXAMPLE.server, user: 'chris', password: 'secret', cnonce: 'c' };
  const client = new DigestMd5Client(options);
  assert.throws(() => client.respond(Buffer.from('algorithm=md5-sess')), /not a challenge/);
  const challenge = exchange().reply(client.start());
  client.respond(challenge);
  assert.throws(() => client.respond(challenge), /not a challenge/);
});
