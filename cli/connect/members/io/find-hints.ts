import { ConfigError, type SystemProperties } from '../../../../config/config.ts';
import type { ConfigPorts } from '../../../../config/load-config.ts';
import { type Address, addressText } from '../../../../health/address.ts';
import type { EnsembleHints } from '../../../../health/learned-ensemble.ts';
import { readTextFile } from '../../../../server/io/text-file.ts';
import { FileDisk } from '../../../../storage/io/file-disk.ts';
import { CommandError, hasFailed, InvocationError } from '../../../command/exit.ts';
import type { Output } from '../../../output/output.ts';
import { findConfigFile } from '../../config/io/config-file.ts';
import type { ServerAccess } from '../../tls/io/server-access.ts';
import { readHints, readOwnAddress } from '../read-hints.ts';

const DEFAULT_ADDRESS: Address = { host: 'localhost', port: 2181 };

type Given = { readonly systemProperties: SystemProperties };

/**
 * Returns what a command line says about the servers: addresses, or the name of a file.
 *
 * @throws CommandError, InvocationError, ConfigError
 */
export async function findHints(
  { servers, systemProperties }: Given & { readonly servers: readonly Address[] | string },
  { tls }: ServerAccess,
): Promise<EnsembleHints> {
  if (typeof servers !== 'string') return { named: servers };
  const options = { systemProperties, usesTls: tls !== false };
  return readHints(await findConfigFile(servers), options, configPorts());
}

/**
 * Returns the address of the server that `okapi start` would start. Without a readable zoo.cfg, as
 * for a user who only monitors, it is localhost:2181; the reason is then printed.
 */
export async function findOwnAddress(
  { systemProperties }: Given,
  { tls }: ServerAccess,
  out: Pick<Output, 'error'>,
): Promise<Address> {
  try {
    const file = await findConfigFile(null);
    return await readOwnAddress(file, { systemProperties, usesTls: tls !== false }, configPorts());
  } catch (error) {
    const isExpected = [CommandError, InvocationError, ConfigError].some(
      (it) => error instanceof it,
    );
    if (!isExpected && !('code' in (error as object))) throw error;
    const { message } = error as Error;
    const hasNone = hasFailed(error, 'NO_CONFIG_FILE') && !process.env['ZOOCFGDIR'];
    if (!hasNone)
      out.error(`okapi status: asking ${addressText(DEFAULT_ADDRESS)}, because ${message}`);
    return DEFAULT_ADDRESS;
  }
}

/** Returns the files and the variables of this process. */
export function configPorts(): ConfigPorts {
  return {
    disk: new FileDisk(),
    readText: readTextFile,
    environmentVariable: (name) => process.env[name],
  };
}
