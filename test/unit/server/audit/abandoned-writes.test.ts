/** The audit log of a learner, which does not have the request when its transaction returns. */

import { deepEqual } from 'node:assert/strict';
import { test } from 'node:test';
import { JuteWriter } from 'jute-ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import type { AuditEvent } from '../../../../server/audit/audit-event.ts';
import { AuditLog } from '../../../../server/audit/audit-log.ts';
import { AccessControl } from '../../../../server/auth/access-control.ts';
import type { ClientConnection } from '../../../../server/connection/client-connection.ts';
import { Request } from '../../../../server/request/request.ts';
import { encoded } from '../../../support/encode-txn.ts';
import { remove } from '../../../vectors/requests.ts';

const ZXID = { hi: 1, lo: 1 };

test('the audit log of a learner has the forwarded write of a client that has disconnected', () => {
  const events: AuditEvent[] = [];
  const audit = new AuditLog({
    output: { write: (event) => events.push(event) },
    access: new AccessControl({ skipAcl: false }, []),
    serverUser: 'okapi',
  });
  const writer = new JuteWriter().reset(Buffer.alloc(100));
  remove('/a').write(writer);
  const buffer = Buffer.from(writer.buffer.subarray(0, writer.offset));
  const connection = { transport: { remoteAddress: '10.0.0.1' } } as ClientConnection;
  const sessionId = { hi: 2, lo: 2 };
  const origin = { connection, session: null, sessionId, ids: [], owner: null };
  const request = new Request(origin, 1, OpCode.delete, 0, buffer);
  request.cxid = -5;
  audit.onAbandoned(request);
  const commit = (cxid: number): void => {
    const header = { clientId: sessionId, cxid, zxid: ZXID, time: ZXID, type: OpCode.delete };
    const result = { type: OpCode.delete, err: 0, stat: null, multi: null };
    audit.onApplied(encoded({ header, type: OpCode.delete, body: { path: '/a' } }), result, null);
  };
  for (const cxid of [-4, -5, -5]) commit(cxid);
  deepEqual(
    events.map(({ ip, operation, znode, result }) => [ip, operation, znode, result]),
    [['10.0.0.1', 'delete', '/a', 'success']],
  );
});
