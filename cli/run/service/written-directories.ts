import { dirname } from 'node:path';
import type { DataSource } from '../../files/data-source.ts';

/** Directories in which a server writes, as its configuration names them. */
export type WrittenDirectories = {
  /** Those with a `version-2`. */
  readonly data: readonly string[];
  /** That of the audit log; none without such a file. */
  readonly audit: readonly string[];
  /** That of zoo.cfg, if the server writes the members there; otherwise none. */
  readonly config: readonly string[];
};

/** Returns all directories in which the server of `configFile` writes. */
export function writtenDirectories(
  configFile: string,
  { dataDir, dataLogDir, config }: Pick<DataSource, 'dataDir' | 'dataLogDir' | 'config'>,
): WrittenDirectories {
  const audit = config?.audit?.directory ?? null;
  const writesMembers = config?.reconfigEnabled === true && config.ensemble !== null;
  return {
    data: [dataDir, dataLogDir],
    audit: audit === null ? [] : [audit],
    config: writesMembers ? [dirname(configFile)] : [],
  };
}
