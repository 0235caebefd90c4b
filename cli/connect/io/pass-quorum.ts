import { connect } from '../../../client/io/connect.ts';
import { isZkError } from '../../../client/zk-error.ts';
import { addressText } from '../../../health/address.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import type { ClientEndpoint } from '../../command/disk-ports.ts';
import { accessTo, addressOf } from '../words/io/ask-endpoint.ts';

/** Limit for the session, and for each of its requests. */
const TIMEOUT_MS = 5000;

/** See `ToolMachine.passQuorum`. */
export async function passQuorum(place: ClientEndpoint): Promise<Zxid | null> {
  const client = await connect({
    servers: addressText(addressOf(place)),
    tls: (await accessTo(place)).tls,
    retry: false,
    connectTimeoutMs: TIMEOUT_MS,
    requestTimeoutMs: TIMEOUT_MS,
  }).catch(() => null);
  if (client === null) return null;
  try {
    // With local sessions, only this request reaches the leader.
    await client.sync('/');
    return client.lastZxidSeen;
  } catch (error) {
    // A server that requires a login has nevertheless committed the session.
    return isZkError(error, ErrorCode.SESSIONCLOSEDREQUIRESASLAUTH) ? client.lastZxidSeen : null;
  } finally {
    await client.close();
  }
}
