import { minuteInUtc } from './java-format.ts';

/** 3.10 adds no request, and scripts that compare versions as text would take it for an old one. */
export const ZOOKEEPER_VERSION = '3.9.7';

/**
 * Returns the version in `srvr`, `stat`, `mntr` and `envi`: `3.9.7-okapi.0.6.0, built on 2026-02-11
 * 20:18 UTC`.
 *
 * Clients and exporters read the three numbers before the hyphen as the version of ZooKeeper, and
 * choose their behaviour by it. The part after it replaces Apache's commit, and consists of
 * letters, digits, dots and hyphens, as parsers expect. `builtAtMs` is wall clock, ms since 1970.
 */
export function fullVersion(okapiVersion: string, builtAtMs: number): string {
  return `${ZOOKEEPER_VERSION}-okapi.${okapiVersion}, built on ${minuteInUtc(builtAtMs)} UTC`;
}
