import assert from 'node:assert/strict';
import { CLIENT_SASL } from '../../../../protocol/client-sasl.ts';
import { DigestMd5Client } from '../../../../security/sasl/digest-md5/digest-md5-login.ts';
import { DigestMd5Server } from '../../../../security/sasl/digest-md5/digest-md5-server.ts';
import { SaslError } from '../../../../security/sasl-error.ts';
import { accepts, type Target } from '../target.ts';

const USERS = ['alice', 'b"ö\\b', '李@OKAPI.TEST'];
const EMPTY = Buffer.alloc(0);

/** Both sides of DIGEST-MD5: a member is also the client of another. */
export function digestMd5Target(): Target {
  const passwordOf = (user: string) => (USERS.includes(user) ? 'secret' : undefined);
  const newServer = () => new DigestMd5Server({ ...CLIENT_SASL, nonce: 'nonce', passwordOf });
  const newClient = (user: string) =>
    new DigestMd5Client({ ...CLIENT_SASL, user, password: 'secret', cnonce: 'cnonce' });
  const challenge = newServer().reply(EMPTY);
  const responses = USERS.map((user) => newClient(user).respond(challenge));
  return {
    sources: /^security\/sasl\/digest-md5\//,
    entries: [
      {
        name: 'response',
        format: 'bytes',
        maxBytes: 4096,
        seeds: [...responses, Buffer.from(`${responses[0]}, nonce-count = 01,cipher="a"`)],
        async run(input) {
          const server = newServer();
          server.reply(EMPTY);
          const isAccepted = await accepts(SaslError, () => server.reply(input));
          assert.equal(USERS.includes(server.identity?.name ?? ''), isAccepted);
          return isAccepted;
        },
      },
      {
        name: 'challenge',
        format: 'bytes',
        maxBytes: 128 * 1024,
        seeds: [challenge],
        run: (input) => accepts(SaslError, () => newClient('alice').respond(input)),
      },
    ],
  };
}
