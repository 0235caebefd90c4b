import type { CommandOption } from '../../command/command.ts';

/** Options of every command that opens a session, read by `resolveLogin`. */
export const LOGIN_OPTIONS: readonly CommandOption[] = [
  {
    name: 'auth',
    value: 'scheme:user',
    describe:
      'log in as digest:user or sasl:user (prompts for the password), or as kerberos[:principal]',
  },
  {
    name: 'keytab',
    value: 'file',
    describe: 'log in with this Kerberos keytab instead of the kinit ticket cache',
  },
  {
    name: 'auth-file',
    value: 'file',
    describe: 'read credentials, such as digest:user:password, from this file; default $OKAPI_AUTH',
  },
];
