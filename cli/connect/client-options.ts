import { type CommandOption, JSON_OPTION } from '../command/command.ts';
import { LOGIN_OPTIONS } from './login/login-options.ts';
import { CLIENT_CONFIGURATION } from './tls/client-configuration-option.ts';

/** Options of every command that opens a target: `Context.openTarget` reads all but `--json`. */
export const CLIENT_OPTIONS: readonly CommandOption[] = [
  {
    name: 'server',
    short: 's',
    value: 'host:port',
    describe:
      'connection string, such as zk1:2181,zk2:2181/chroot; default $OKAPI_SERVER, or ' +
      'localhost:2181',
  },
  ...LOGIN_OPTIONS,
  CLIENT_CONFIGURATION,
  JSON_OPTION,
];

/** Options of commands that change what a server does. */
export const SERVER_OPTIONS: readonly CommandOption[] = [
  ...CLIENT_OPTIONS,
  {
    name: 'token-file',
    value: 'file',
    describe: 'file with the admin token; default $OKAPI_TOKEN, or that of a local member',
  },
];

/** Text about the authorization of such commands. */
export const NEEDS_AUTHORIZATION: string =
  'It needs the admin token, which it finds on a member’s machine. Elsewhere, pass ' +
  '--token-file, or --auth as the super user.';
