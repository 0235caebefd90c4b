import { existsSync } from 'node:fs';
import { findClientConfiguration } from '../../connect/tls/io/find-server-access.ts';
import { VIP_CLIENT_FILE } from '../witness-secret.ts';

/**
 * Returns the client configuration of `okapi vip` and its commands: that of the option or the
 * variable, or else the file that `okapi vip witness` has written. Returns null without any.
 *
 * @param file value of `--client-configuration`; null if it is absent
 */
export function findVipClientFile(file: string | null): string | null {
  return findClientConfiguration(file) ?? (existsSync(VIP_CLIENT_FILE) ? VIP_CLIENT_FILE : null);
}
