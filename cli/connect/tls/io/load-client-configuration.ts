import { readFile } from 'node:fs/promises';
import { decodeText } from '../../../../lib/decode-text.ts';
import type { TlsSettings } from '../../../../security/tls/tls-settings.ts';
import { InvocationError } from '../../../command/exit.ts';
import { explainSystemError } from '../../../command/system-error.ts';
import { printError } from '../../../output/io/print-error.ts';
import { parseClientConfiguration } from '../client-configuration.ts';
import { secureAccess } from './secure-access.ts';
import { PLAIN_ACCESS, type ServerAccess } from './server-access.ts';

/**
 * Reads a client configuration, and the files that it names.
 *
 * @param onSettings called before those files are read
 * @param read returns the bytes of the configuration; by default those of the file
 * @throws InvocationError
 */
export async function loadClientConfiguration(
  path: string,
  onSettings: (settings: TlsSettings) => void = () => {},
  read: (path: string) => Promise<Uint8Array> = readFile,
): Promise<ServerAccess> {
  try {
    const bytes = await read(path).catch((error: Error) => {
      // Node.js leaves out the path if it is that of a directory.
      throw Object.assign(error, { path });
    });
    const text = decodeText(bytes);
    const { tls: settings, checksNames, defaults, warnings } = parseClientConfiguration(text, path);
    for (const { message } of warnings) printError(`warning: ${message}`);
    if (settings === null) return { ...PLAIN_ACCESS, defaults };
    onSettings(settings);
    const checks = checksNames ? {} : { checkServerIdentity: () => undefined };
    let access = await secureAccess(settings, checks);
    const renewed = async (): Promise<ServerAccess> => {
      access = await secureAccess(settings, checks).catch(() => access);
      return access;
    };
    return { ...access, defaults, renewed };
  } catch (error) {
    const reason = explainSystemError(error as Error) ?? (error as Error).message;
    throw new InvocationError(`the client configuration cannot be used:\n${reason}`);
  }
}
