import { unpooledCopy } from '../../../lib/copy-bytes.ts';
import type { Transport } from '../../ports.ts';

/** The other side of a connection. */
export type Peer = Pick<Transport, 'remoteAddress' | 'remotePort' | 'tls'>;

/**
 * Content of the record OPENED, as text:
 *
 *   peer = port ' ' address (' tls' (' ' certificate in base64)?)?
 */
export function encodePeer({ remoteAddress, remotePort, tls }: Peer): Buffer {
  const parts = [`${remotePort}`, remoteAddress];
  if (tls !== undefined) parts.push('tls');
  if (tls?.certificate) parts.push(tls.certificate.toString('base64'));
  return Buffer.from(parts.join(' '));
}

export function decodePeer(bytes: Buffer): Peer {
  const [port, remoteAddress = '', tls, certificate] = bytes.toString('latin1').split(' ');
  return {
    // A copy, because a slice would keep the whole text alive, even after the connection.
    remoteAddress: Buffer.from(remoteAddress).toString(),
    remotePort: Number(port),
    ...(tls === undefined
      ? {}
      : {
          tls: {
            certificate:
              certificate === undefined ? null : unpooledCopy(Buffer.from(certificate, 'base64')),
          },
        }),
  };
}
