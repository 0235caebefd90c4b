import { int64FromHex } from '../../../protocol/int64.ts';
import type { SessionEnd } from '../../admin/command-host.ts';
import { operatorOf } from '../credentials.ts';
import type { HttpReply } from '../http-message.ts';
import type { AdminCommand } from './admin-command.ts';
import { commandReply } from './command-reply.ts';

const NAME = 'end_session';

const REFUSALS = {
  unknown: [404, 'there is no such session'],
  notLeader: [409, 'this server does not lead, and the session is not one of its local ones'],
  unconfirmed: [504, 'the ensemble has not confirmed the end of the session; it may still end'],
} as const;

/** Ends a session as if it had expired: `end_session?session=0x1f00`, optionally `&force=true`. */
export const END_SESSION_COMMAND: AdminCommand = {
  names: [NAME],
  needsServer: true,
  run: async (request, host) => {
    const { query } = request;
    const digits = /^0x([0-9a-f]{1,16})$/i.exec(query.get('session') ?? '')?.[1];
    const session = digits === undefined ? undefined : int64FromHex(digits);
    if (session === undefined) {
      return commandReply(NAME, { error: 'session is an id, as in ?session=0x1f00', status: 400 });
    }
    const force = query.get('force') ?? 'false';
    if (force !== 'true' && force !== 'false') {
      return commandReply(NAME, { error: 'force is true or false', status: 400 });
    }
    const by = operatorOf(request);
    return sessionEndReply(await host.endSession(session, by, { force: force === 'true' }));
  },
};

export function sessionEndReply(result: SessionEnd): HttpReply {
  if (result === 'ended') return commandReply(NAME);
  const [status, error] = REFUSALS[result];
  return commandReply(NAME, { error, status });
}
