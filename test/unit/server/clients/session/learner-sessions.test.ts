/** Sessions on a learner whose database differs from what the leader or a client knows. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ConnectRequest } from '../../../../../protocol/client-codec.ts';
import { INT64_ZERO } from '../../../../../protocol/int64.ts';
import { Session, type SessionConnection } from '../../../../../server/clients/request/request.ts';
import {
  LearnerSessions,
  type LearnerSessionsParts,
} from '../../../../../server/clients/session/learner-sessions.ts';
import { SessionIdentities } from '../../../../../server/clients/session/session-identities.ts';
import { InProcessServer } from '../../../../sim/in-process-server.ts';

/** Returns the sessions of a learner whose database has the session that `request` resumes. */
async function start() {
  const server = await InProcessServer.start();
  const response = server.client().handshake()!;
  const { sessionId, passwd } = response;
  const request = { sessionId, passwd, timeOut: 4000, lastZxidSeen: INT64_ZERO } as ConnectRequest;
  const done: string[] = [];
  const sessions = new LearnerSessions({
    ...server.config,
    config: server.config,
    database: server.peer.replica.database,
    clock: server.clock,
    log: server.log,
    metrics: server.peer.metrics,
    throttle: { deficit: 0, admit: () => true } as unknown as LearnerSessionsParts['throttle'],
    ids: new SessionIdentities({
      serverId: 2,
      wallMs: 0,
      keepsApachePasswords: false,
      secrets: server.peer.secrets,
    }),
    local: null,
    expiries: server.peer.shared.expiries,
    leader: {
      fencesSessions: true,
      request: () => {},
      revalidate: () => {},
      askForLease: () => {},
      stayed: (stayed) => done.push(`${stayed.length} stayed`),
    },
  });
  const connection = (name: string, session: Session | null = null): SessionConnection =>
    ({
      isOpen: true,
      session,
      sessionRefused: () => void done.push(`${name} refused`),
      close: () => void done.push(`${name} closed`),
    }) as SessionConnection;
  return { sessions, request, connection, done };
}

test('a learner reports a session as expired only after it has applied its end', async () => {
  const { sessions, request, connection, done } = await start();
  sessions.connect(connection('a'), request);
  sessions.onRevalidated(request.sessionId, false);
  assert.deepEqual([...done], []);
  sessions.onSessionClosed(request.sessionId);
  assert.deepEqual(done, ['a refused']);
});

test('a learner disconnects a client whose session has ended while the leader changed', async () => {
  const { sessions, request, connection, done } = await start();
  const alive = connection('alive', new Session(request.sessionId, 4000));
  sessions.retain([connection('ended', new Session({ hi: 7, lo: 7 }, 4000)), alive]);
  assert.deepEqual(done, ['ended closed', '1 stayed']);
  assert.equal(sessions.connectionOf(request.sessionId), alive);
});
