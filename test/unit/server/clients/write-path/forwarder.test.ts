/** Requests that a learner forwards, and the clients that receive the replies. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TxnHeader } from '../../../../../protocol/generated/txn.ts';
import { INT64_ZERO, int64FromNumber } from '../../../../../protocol/int64.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import type { LearnerRequest } from '../../../../../protocol/quorum-bodies.ts';
import type { RequestPipeline } from '../../../../../server/clients/request/pipeline.ts';
import {
  Request,
  RequestQueue,
  type SessionConnection,
} from '../../../../../server/clients/request/request.ts';
import { RequestIds } from '../../../../../server/clients/request/request-ids.ts';
import { Forwarder } from '../../../../../server/clients/write-path/forwarder.ts';

const SESSION = int64FromNumber(77);

function start(): {
  forwarder: Forwarder;
  sent: LearnerRequest[];
  synced: number[];
  ask: (xid: number, type: number) => Request;
  reconnect: () => void;
} {
  let queue = new RequestQueue();
  const [sent, synced]: [LearnerRequest[], number[]] = [[], []];
  const forwarder = new Forwarder({
    leader: {
      request: (request) => sent.push(request),
      canRaise: true,
      keeper: 'none',
    },
    requestIds: new RequestIds(1, 0),
    sessions: {
      connectionOf: ({ lo }) => (lo === SESSION.lo ? ({ queue } as SessionConnection) : null),
    },
  });
  const pipeline = { synced: ({ xid }: Request): void => void synced.push(xid) } as RequestPipeline;
  const ask = (xid: number, type: number): Request => {
    const origin = { connection: null, session: null, sessionId: SESSION, ids: [], owner: null };
    const request = new Request(origin, xid, type, 0);
    request.isWaiting = true;
    queue.push(request);
    forwarder.submit(request, pipeline);
    return request;
  };
  const reconnect = (): void => {
    queue = new RequestQueue();
  };
  return { forwarder, sent, synced, ask, reconnect };
}

function headerOf(request: LearnerRequest | undefined): TxnHeader {
  assert.ok(request !== undefined);
  const { sessionId: clientId, cxid, type } = request;
  return { clientId, cxid, zxid: INT64_ZERO, time: INT64_ZERO, type };
}

test('a txn answers the request in its header when the client is connected to this server', () => {
  const { forwarder, sent, ask } = start();
  const request = ask(5, OpCode.create);
  const header = headerOf(sent[0]);
  assert.equal(forwarder.requestOf({ ...header, cxid: header.cxid - 1 }), null);
  assert.equal(forwarder.requestOf({ ...header, clientId: int64FromNumber(78) }), null);
  assert.equal(forwarder.requestOf(header), request);
});

test('a txn answers no other request when a client has reconnected and repeats its xids', () => {
  const { forwarder, sent, ask, reconnect } = start();
  ask(1, OpCode.create);
  reconnect();
  const second = ask(1, OpCode.create);
  assert.equal(forwarder.requestOf(headerOf(sent[0])), null);
  // Requests that Apache's servers forward have the xid of the client.
  assert.equal(forwarder.requestOf({ ...headerOf(sent[1]), cxid: 1 }), null);
  assert.equal(forwarder.requestOf(headerOf(sent[1])), second);
});

test('syncs are answered in the order in which they were sent, including those of observers', () => {
  const { forwarder, synced, ask } = start();
  ask(1, OpCode.sync);
  const relayed = { sessionId: int64FromNumber(78), cxid: 9, body: Buffer.alloc(0) };
  forwarder.relay({ ...relayed, type: OpCode.sync }, [], () => synced.push(9));
  forwarder.relay({ ...relayed, type: OpCode.create }, [], () => assert.fail('it is no sync'));
  ask(2, OpCode.sync);
  for (const expected of [[1], [1, 9], [1, 9, 2], [1, 9, 2]]) {
    forwarder.onSynced();
    assert.deepEqual(synced, expected);
  }
});
