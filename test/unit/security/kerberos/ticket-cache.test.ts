import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { KerberosError } from '../../../../security/kerberos/kerberos-error.ts';
import { formatPrincipal } from '../../../../security/kerberos/principal.ts';
import { decodeTicket } from '../../../../security/kerberos/ticket.ts';
import {
  MAX_TICKET_CACHE_BYTES,
  parseTicketCache,
} from '../../../../security/kerberos/ticket-cache.ts';
import { Random } from '../../../support/random.ts';
import { inRepository } from '../../../support/repository.ts';
import { damaged } from '../../../support/scripted-kdc.ts';

const VECTORS = inRepository('test/support/vectors/kerberos/ticket-caches.json');
const { version3, version4 } = JSON.parse(readFileSync(VECTORS, 'utf8'));
const CACHES = [version3, version4].map((text: string) => Buffer.from(text, 'base64'));

test("the caches of MIT's kinit are read in both versions", () => {
  assert.deepEqual(
    CACHES.map((bytes) => bytes[1]),
    [3, 4],
  );
  for (const bytes of CACHES) {
    const { client, credentials } = parseTicketCache(bytes);
    assert.equal(formatPrincipal(client), 'alice@OKAPI.TEST');
    assert.deepEqual(
      credentials.map((it) => [formatPrincipal(it.service), it.sessionKey.type]),
      [
        ['krbtgt/OKAPI.TEST@OKAPI.TEST', 18],
        ['zookeeper/a@OKAPI.TEST', 18],
      ],
    );
    assert(credentials.every((it) => Math.abs(it.endMs - it.startMs - 3_600_000) < 5000));
    assert.deepEqual(decodeTicket(credentials[1]!.ticket).service, credentials[1]!.service);
  }
});

test('a damaged cache is read, or fails with a KerberosError', () => {
  const random = new Random(1);
  for (let i = 0; i < 2000; i += 1) {
    try {
      assert(parseTicketCache(damaged(random.pick(CACHES), random)).credentials.length <= 4);
    } catch (error) {
      assert(error instanceof KerberosError, `${error}`);
    }
  }
  assert.throws(() => parseTicketCache(Buffer.alloc(MAX_TICKET_CACHE_BYTES + 1)), /more than/);
});
