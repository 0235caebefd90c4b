import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { digestId } from '../../../client/digest-id.ts';
import { type Certificates, makeCertificates } from '../../support/certificates.ts';

/** What the servers and `okapi bench` need for TLS and for a login. */
export type Security = {
  /** Lines of zoo.cfg, without the port for TLS. */
  readonly config: Readonly<Record<string, string>>;
  /** Options of `okapi bench`. */
  readonly options: readonly string[];
};

const [USER, PASSWORD] = ['bench', 'bench-password'];

/** A digest login is required, and the znodes admit only its user. */
export const DIGEST_LOGIN: Security = {
  config: { 'enforce.auth.enabled': 'true', 'enforce.auth.schemes': 'digest' },
  options: [
    ...['--auth', `digest:${USER}:${PASSWORD}`],
    ...['--acl', `digest:${digestId(USER, PASSWORD)}:cdrwa`],
  ],
};

/** Writes certificates for servers and clients to `directory`. Both servers get the same suite. */
export async function prepareTls(
  directory: string,
): Promise<Security & { readonly certificates: Certificates }> {
  const certificates = await makeCertificates(directory, { formats: 'pem' });
  const { ca, server, client } = certificates;
  const file = path.join(directory, 'client.cfg');
  await writeFile(
    file,
    'zookeeper.client.secure=true\n' +
      `zookeeper.ssl.keyStore.location=${client.pem}\n` +
      `zookeeper.ssl.trustStore.location=${ca.pem}\n`,
  );
  return {
    config: {
      serverCnxnFactory: 'org.apache.zookeeper.server.NettyServerCnxnFactory',
      secureClientPortAddress: '127.0.0.1',
      'ssl.keyStore.location': server.pem,
      'ssl.trustStore.location': ca.pem,
      'ssl.enabledProtocols': 'TLSv1.3',
      'ssl.ciphersuites': 'TLS_AES_128_GCM_SHA256',
    },
    options: ['--client-configuration', file],
    certificates,
  };
}
