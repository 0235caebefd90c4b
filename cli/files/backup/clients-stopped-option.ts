import type { CommandOption } from '../../command/command.ts';

/** For the commands that begin a new history. */
export const CLIENTS_STOPPED: CommandOption = {
  name: 'clients-stopped',
  value: null,
  describe:
    'no earlier client can still trust a lock, so the servers need not wait for a session timeout',
};
