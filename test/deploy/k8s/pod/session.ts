/** The files of this folder run in a pod, with the client of the image. */
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import type { OkapiClient, TlsOptions } from '../../../../client/index.ts';

export const RECORDS = '/records';

/** Connects with the client's defaults, and with TLS if the pod has a certificate. */
export function openSession(host: string, options: TlsOptions = {}): Promise<OkapiClient> {
  const { connect } = createRequire('/opt/okapi/package.json')('okapi');
  if (!existsSync('/tls/client.pem')) return connect(`${host}:2181`);
  const key = readFileSync('/tls/client.pem');
  const tls = { ca: readFileSync('/tls/ca.pem'), cert: key, key, ...options };
  return connect({ servers: `${host}:2281`, tls });
}

/** Connects to one member, by the address of its pod. */
export function openMember(address: string): Promise<OkapiClient> {
  // Certificates have the names of the pods, for which DNS can still have earlier addresses.
  return openSession(address, { checkServerIdentity: () => undefined });
}

/** Returns the pods that have a vote, in the committed configuration of the client's server. */
export async function readVoters(client: OkapiClient): Promise<readonly string[]> {
  const { data } = await client.getData('/zookeeper/config');
  return [...`${data}`.matchAll(/^server\.\d+=([^.:]+).*:participant/gm)]
    .map((it) => it[1]!)
    .sort();
}
