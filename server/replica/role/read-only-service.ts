import {
  handshakeParts,
  newLocalSessions,
  Service,
  type ServiceParts,
} from '../../clients/connection/service.ts';
import { ReadOnlySessions } from '../../clients/session/read-only-sessions.ts';
import { ReadOnlyWrites } from '../../clients/write-path/read-only-writes.ts';

/**
 * Creates the service of a server without a quorum, whose clients read the last state that the
 * server has; or that of a witness, which has no clients.
 */
export function readOnlyService(
  parts: ServiceParts,
  mode: 'read-only' | 'witness' = 'read-only',
): Service {
  const sessions = new ReadOnlySessions({
    ...handshakeParts(parts),
    local: newLocalSessions(parts),
  });
  return new Service(parts, { mode, sessions, writes: new ReadOnlyWrites(), canRaise: false });
}
