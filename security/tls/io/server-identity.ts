import { X509Certificate } from 'node:crypto';
import { checkServerIdentity } from 'node:tls';
import { whyOtherHost } from '../certificate-names.ts';

/**
 * Like `checkServerIdentity` of Node.js, and also accepts the names that Java does. Node.js refuses
 * a wildcard before a single label, such as `*.zookeeper-members` for the pods of a Service.
 */
export function checkServerName(
  host: string,
  { raw }: { readonly raw: Uint8Array },
): Error | undefined {
  const certificate = new X509Certificate(raw);
  const rules = { followsHttps: true, looksUpNames: false };
  if (whyOtherHost(certificate, [host], rules) === null) return undefined;
  return checkServerIdentity(host, certificate.toLegacyObject());
}
