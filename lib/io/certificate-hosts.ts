import type { X509Certificate } from 'node:crypto';
import { lookup, lookupService } from 'node:dns/promises';
import type { TLSSocket } from 'node:tls';
import { type NameRules, type Names, whyOtherAddress } from '../tls/certificate-names.ts';

/** The service does not matter: only the name of the host is used. */
const ANY_PORT = 0;

/** The name service of the operating system, which also reads /etc/hosts. */
export const SYSTEM_NAMES: Names = {
  async resolve(host) {
    const found = await lookup(host, { all: true }).catch(() => []);
    return found.map(({ address }) => address);
  },
  async nameOf(address) {
    try {
      return (await lookupService(address, ANY_PORT)).hostname;
    } catch {
      // An address without a name.
      return null;
    }
  },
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
