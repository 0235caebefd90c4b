/** The audit log of a learner, which does not have the request when its transaction returns. */

import { deepEqual } from 'node:assert/strict';
import { test } from 'node:test';
import { JuteWriter } from 'jute-ts';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { AccessControl } from '../../../../../server/clients/auth/access-control.ts';
import type { ClientConnection } from '../../../../../server/clients/connection/client-connection.ts';
import { Request } from '../../../../../server/clients/request/request.ts';
import type { AuditEvent } from '../../../../../server/ops/audit/audit-event.ts';
import { AuditLog } from '../../../../../server/ops/audit/audit-log.ts';
import { encoded } from '../../../../support/encode-txn.ts';
import { remove } from '../../../../support/vectors/requests.ts';

const ZXID = { hi: 1, lo: 1 };
const SESSION_ID = { hi: 2, lo: 2 };

function start(): { readonly audit: AuditLog; readonly events: AuditEvent[] } {
  const events: AuditEvent[] = [];
  const audit = new AuditLog({
    output: { write: (event) => events.push(event) },
    access: new AccessControl({ skipAcl: false }, []),
    serverUser: 'okapi',
  });
  return { audit, events };
}

/** Returns a client's delete of `/a`, or another request with the same body. */
function requestOf(cxid: number, type: number = OpCode.delete): Request {
  const writer = new JuteWriter().reset(Buffer.alloc(100));
  remove('/a').write(writer);
  const buffer = Buffer.from(writer.buffer.subarray(0, writer.offset));
  const connection = { transport: { remoteAddress: '10.0.0.1' } } as ClientConnection;
  const origin = { connection, session: null, sessionId: SESSION_ID, ids: [], owner: null };
  const request = new Request(origin, 1, type, 0, buffer);
  request.cxid = cxid;
  return request;
}

function commit(audit: AuditLog, cxid: number): void {
  const header = { clientId: SESSION_ID, cxid, zxid: ZXID, time: ZXID, type: OpCode.delete };
  const result = { type: OpCode.delete, err: 0, stat: null, multi: null };
  audit.onApplied(encoded({ header, type: OpCode.delete, body: { path: '/a' } }), result, null);
}

function factsOf({ ip, operation, znode, result }: AuditEvent): unknown[] {
  return [ip, operation, znode, result];
}

test('the audit log of a learner has the forwarded write of a client that has disconnected', () => {
  const { audit, events } = start();
  audit.onAbandoned(requestOf(-5));
  audit.onAbandoned(requestOf(-4, OpCode.sync));
  for (const cxid of [-4, -5, -5]) commit(audit, cxid);
  deepEqual(events.map(factsOf), [['10.0.0.1', 'delete', '/a', 'success']]);
});

test('the audit log of a learner keeps only the latest 10,000 writes without a client', () => {
  const { audit, events } = start();
  const request = requestOf(0);
  for (request.cxid = -1; request.cxid >= -10_001; request.cxid -= 1) audit.onAbandoned(request);
  commit(audit, -1);
  deepEqual(events, []);
  commit(audit, -2);
  deepEqual(events.map(factsOf), [['10.0.0.1', 'delete', '/a', 'success']]);
});

test('the audit log has a write that a learner refuses itself, with its znode', () => {
  const { audit, events } = start();
  audit.onRefused(requestOf(0), ErrorCode.NOTREADONLY);
  audit.onRefused(requestOf(0, OpCode.closeSession), ErrorCode.OK);
  deepEqual(events.map(factsOf), [['10.0.0.1', 'delete', '/a', 'failure']]);
});
