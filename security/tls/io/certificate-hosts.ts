import type { X509Certificate } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import { lookUpAddress, lookUpHost } from '../../../lib/io/dns/system-lookup.ts';
import { type NameRules, type Names, whyOtherAddress } from '../certificate-names.ts';

/** The name service of the operating system, which also reads /etc/hosts. */
export const SYSTEM_NAMES: Names = {
  async resolve(host) {
    const found = await lookUpHost(host).catch(() => []);
    return found.map(({ address }) => address);
  },
  nameOf: (address) => lookUpAddress(address).catch(() => null),
};

/**
 * Returns why the other side may not connect from its address with its certificate; null if it may.
 */
export async function whyAddressRejected(
  socket: TLSSocket,
  certificate: X509Certificate,
  checks: NameRules & { readonly checksAddresses: boolean },
  names: Names = SYSTEM_NAMES,
): Promise<string | null> {
  if (!checks.checksAddresses) return null;
  const why = await whyOtherAddress(certificate, socket.remoteAddress ?? '', checks, names);
  return why && `${why}, from where it connects`;
}
