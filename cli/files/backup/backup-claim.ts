import type { Claim } from '../../../backup/copy/ownership.ts';
import { endpointToString, parseConnectString } from '../../../client/connect-string.ts';
import { isLoopback } from '../../../health/same-ensemble.ts';
import { isWildcard } from '../../../protocol/election-handshake.ts';
import { parseId } from '../../command/arguments.ts';
import { DEFAULT_SERVER, type Target } from '../../command/context.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import type { DataSource } from '../data-source.ts';

/** Not an option, so that one command line can serve several deployments. */
export const OWNER_VARIABLE = 'OKAPI_BACKUP_OWNER';

type ClaimArguments = { readonly data: string; readonly 'take-over': string | null };

/** Returns what a job says of the deployment that it reads. @throws InvocationError */
export function claimFrom(
  args: ClaimArguments,
  from: DataSource | Target,
  ports: DiskPorts,
): Claim {
  const given = ports.environmentVariable(OWNER_VARIABLE)?.trim();
  const zxid = args['take-over'];
  return {
    names: given ? [given] : [...new Set(namesOf(from, args, ports))].sort(),
    takeOverAt: zxid === null ? null : parseId(zxid, `--take-over ${zxid}`, 'zxid'),
  };
}

/** A rehearsal on another machine has the same paths and loopback addresses, so they get a host. */
function namesOf(from: DataSource | Target, args: ClaimArguments, ports: DiskPorts): string[] {
  const { hostName, machine } = ports;
  if ('dataDir' in from) {
    // After a restore, the same zoo.cfg can name a new directory.
    const paths = from.config === null ? [from.dataDir] : [args.data, from.dataDir];
    return paths.map((path) => `${hostName.toLowerCase()}:${machine.absolutePath(path)}`);
  }
  return parseConnectString(from.connectString ?? DEFAULT_SERVER).endpoints.map(({ host, port }) =>
    endpointToString({
      host: (isLoopback(host) || isWildcard(host) ? hostName : host).toLowerCase(),
      port,
    }),
  );
}
