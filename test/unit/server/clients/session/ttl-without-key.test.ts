/** A server whose configuration lacks the key with which the TTL nodes of its data were created. */
import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { firstSessionId } from '../../../../../server/clients/session/session-identities.ts';
import { ttlKeyOf, ttlOwner } from '../../../../../storage/txn/ephemeral-type.ts';
import { InProcessServer } from '../../../../sim/in-process-server.ts';
import { createTtl, read } from '../../../../support/vectors/requests.ts';

const DAY_MS = 86_400_000;

test('a server without extendedTypesEnabled keeps TTL nodes, and names the key', async () => {
  const first = await InProcessServer.start({ config: { extendedTypesEnabled: true } });
  equal(first.session().request(createTtl('/for-a-day', DAY_MS)).err, ErrorCode.OK);
  const server = await first.crashAndRestart({ extendedTypesEnabled: false });
  server.advance(120_000);
  equal(server.session().request(read(OpCode.exists, '/for-a-day')).err, ErrorCode.OK);
  const warnings = server.log.lines.filter(({ level }) => level === 'warn');
  deepEqual(
    warnings.map(({ fields }) => fields),
    [{ key: 'extendedTypesEnabled' }],
  );
});

test('the owners of TTL nodes are told from session ids, also from those of servers 128 and 255', () => {
  equal(ttlKeyOf(ttlOwner({ hi: 0xff, lo: -1 })), 'extendedTypesEnabled');
  equal(ttlKeyOf({ hi: -0x8000_0000, lo: DAY_MS }), 'emulate353TTLNodes');
  for (const serverId of [0, 1, 128, 255]) {
    equal(ttlKeyOf(firstSessionId(serverId, Date.UTC(2026, 0, 1))), null);
  }
});
