import { readFile } from 'node:fs/promises';
import { decodeText } from '../../../../lib/decode-text.ts';
import type { TargetArguments, TargetOptions } from '../../../command/context.ts';
import { NO_DEFAULTS } from '../../login-defaults.ts';
import type { ServerAccess } from '../../tls/io/server-access.ts';
import { AUTH_VARIABLE, type Login, resolveLogin } from '../login.ts';

/**
 * Returns the credentials of a command, from its options, the environment, the client configuration
 * and the terminal. Every command that logs in uses this function.
 *
 * @throws InvocationError
 */
export function findLogin(
  args: TargetArguments,
  { defaults = NO_DEFAULTS }: Pick<ServerAccess, 'defaults'>,
  ignored: TargetOptions['ignoredAuth'] = [],
): Promise<Login> {
  return resolveLogin(
    {
      option: (name) => args[name] ?? null,
      systemProperties: args.systemProperties,
      variable: (name) =>
        name === AUTH_VARIABLE && ignored.includes('variable') ? undefined : process.env[name],
      defaults: ignored.includes('configuration') ? { ...defaults, authFile: null } : defaults,
    },
    {
      readText: async (path) => decodeText(await readFile(path)),
      askPassword: async (prompt) =>
        (await import('../../../command/io/ask-password.ts')).askPassword(prompt),
    },
  );
}
