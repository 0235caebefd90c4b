/** The files of this folder run in a pod, with the client of the image. */
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import type { OkapiClient, TlsOptions } from '../../../client/index.ts';

export const RECORDS = '/records';

/** Connects with the client's defaults, and with TLS if the pod has a certificate. */
export function openSession(host: string, options: TlsOptions = {}): Promise<OkapiClient> {
  const { connect } = createRequire('/opt/okapi/package.json')('okapi');
  if (!existsSync('/tls/client.pem')) return connect(`${host}:2181`);
  const key = readFileSync('/tls/client.pem');
  const tls = { ca: readFileSync('/tls/ca.pem'), cert: key, key, ...options };
  return connect({ servers: `${host}:2281`, tls });
}
