import { JSON_OPTION, type Options } from '../command/command.ts';
import { LOGIN_OPTIONS } from './login/login-options.ts';
import { CLIENT_CONFIGURATION } from './tls/client-configuration-option.ts';

/** The options that `Context.openTarget` reads. */
export const SESSION_OPTIONS = {
  server: {
    short: 's',
    value: 'host:port',
    describe:
      'connection string, such as zk1:2181,zk2:2181/chroot; default $OKAPI_SERVER, or ' +
      'localhost:2181',
  },
  ...LOGIN_OPTIONS,
  ...CLIENT_CONFIGURATION,
} as const satisfies Options;

/** Options of every command that opens a target and prints data. */
export const CLIENT_OPTIONS = { ...SESSION_OPTIONS, ...JSON_OPTION } as const satisfies Options;

/** Options of commands that change what a server does. */
export const SERVER_OPTIONS = {
  ...CLIENT_OPTIONS,
  'token-file': {
    value: 'file',
    describe: 'file with the admin token; default $OKAPI_TOKEN, or that of a local member',
  },
} as const satisfies Options;

/** Text about the authorization of such commands. */
export const NEEDS_AUTHORIZATION: string =
  'It needs the admin token, which it finds on a member’s machine. Elsewhere, pass ' +
  '--token-file, or --auth as the super user.';
