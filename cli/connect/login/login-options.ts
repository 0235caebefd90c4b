import type { Options } from '../../command/command.ts';

/** Options of every command that opens a session, read by `resolveLogin`. */
export const LOGIN_OPTIONS = {
  auth: {
    value: 'scheme:user',
    describe:
      'log in as digest:user or sasl:user (prompts for the password), or as kerberos[:principal]',
  },
  keytab: {
    value: 'file',
    describe: 'log in with this Kerberos keytab instead of the kinit ticket cache',
  },
  'auth-file': {
    value: 'file',
    describe: 'read credentials, such as digest:user:password, from this file; default $OKAPI_AUTH',
  },
} as const satisfies Options;
