import type { CommandOption } from '../../command/command.ts';

/** Option of every command that connects to servers, read by `io/find-server-access.ts`. */
export const CLIENT_CONFIGURATION: CommandOption = {
  name: 'client-configuration',
  value: 'file',
  describe:
    'file with TLS as for zkCli.sh, servers and credentials; default $OKAPI_CLIENT_CONFIGURATION',
};
