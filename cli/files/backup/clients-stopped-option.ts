import type { Options } from '../../command/command.ts';

/** For the commands that begin a new history. */
export const CLIENTS_STOPPED = {
  'clients-stopped': {
    describe:
      'no earlier client can still trust a lock, so the servers need not wait for a session timeout',
  },
} as const satisfies Options;
