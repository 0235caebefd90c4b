import type { CommandOption } from '../../command/command.ts';

/** Options of every command that opens a session, read by `resolveLogin`. */
export const LOGIN_OPTIONS: readonly CommandOption[] = [
  {
    name: 'auth',
    value: 'scheme:user',
    describe:
      'log in as digest:user or sasl:user, and ask for the password; or as kerberos[:principal]',
  },
  {
    name: 'keytab',
    value: 'file',
    describe: 'log in by Kerberos with this keytab, and not with the tickets of kinit',
  },
  {
    name: 'auth-file',
    value: 'file',
    describe: 'log in with the line of this file, as in digest:user:password; default $OKAPI_AUTH',
  },
];
