import { deepEqual } from 'node:assert/strict';
import { test } from 'node:test';
import type { Config } from '../../../../../../config/config-type.ts';
import {
  parseServerLine,
  type ServerLine,
} from '../../../../../../election/membership/server-line.ts';
import { addressText } from '../../../../../../health/address.ts';
import { clientPortsOf } from '../../../../../../server/replica/role/joining/voter-data.ts';

const PLAIN = { clientPort: 2181 };
const TLS_ONLY = { clientPort: -1, secureClient: { port: 2281 } };
const SHARED = { ...PLAIN, clientTls: { isOnClientPort: true } };

test('a server is asked where its line says, or on the ports of this one at its own host', () => {
  for (const [other, own, config, expected] of [
    ['a:1:2;3000', 'a:3:4', PLAIN, ['a:3000', null]],
    ['a:1:2;c:3000', 'b:1:2', PLAIN, ['c:3000', null]],
    ['a:1:2;0.0.0.0:3000', 'b:1:2', PLAIN, ['a:3000', null]],
    ['a:1:2', '0.0.0.0:1:2', PLAIN, ['a:2181', null]],
    ['a:1:2', 'b:1:2', TLS_ONLY, [null, 'a:2281']],
    ['a:1:2', 'b:1:2', SHARED, ['a:2181', 'a:2181']],
    ['127.0.0.2:1:2', '127.0.0.3:1:2', PLAIN, ['127.0.0.2:2181', null]],
    ['a:1:2', 'a:3:4', PLAIN, null],
    ['localhost:1:2', '127.0.0.1:3:4', PLAIN, null],
    ['a:1:2;127.0.0.1:3000', 'b:1:2', PLAIN, null],
  ] as const) {
    const lines = [other, own].map((it, id) => parseServerLine(id, it) as ServerLine);
    const ports = clientPortsOf(lines[0]!, lines, config as Config);
    deepEqual(
      ports && [ports.plain, ports.secure].map((it) => it && addressText(it)),
      expected,
      other,
    );
  }
});
