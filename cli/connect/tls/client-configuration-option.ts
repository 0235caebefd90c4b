import type { Options } from '../../command/command.ts';

/** Option of every command that connects to servers, read by `io/find-server-access.ts`. */
export const CLIENT_CONFIGURATION = {
  'client-configuration': {
    value: 'file',
    describe:
      'file with TLS settings (zkCli.sh format), servers and credentials; default ' +
      '$OKAPI_CLIENT_CONFIGURATION',
  },
} as const satisfies Options;
