import { connect } from '../../../client/io/connect.ts';
import { Permission } from '../../../protocol/permission.ts';
import { printError } from '../../io/print-error.ts';

/** The longest time of a timer: an ensemble can need long for its first quorum. */
const CONNECT_TIMEOUT_MS = 0x7fff_ffff;
/** The znodes of every new server. */
const PATHS: readonly string[] = ['/', '/zookeeper', '/zookeeper/quota'];

/**
 * Gives the znodes of a new server to users of SASL, as Bitnami's image does at its first start.
 * Otherwise clients without a password could create and delete znodes. Errors are printed.
 *
 * @param server its `host:port` for clients
 */
export async function protectZnodes(server: string, users: readonly string[]): Promise<void> {
  const acl = users.map((id) => ({ perms: Permission.ALL, id: { scheme: 'sasl', id } }));
  try {
    const client = await connect({ servers: server, connectTimeoutMs: CONNECT_TIMEOUT_MS });
    for (const path of PATHS) await client.setACL(path, acl);
    await client.close();
  } catch (error) {
    printError(
      `okapi container-start: cannot protect ${PATHS.join(', ')}: ${(error as Error).message}; ` +
        'give them an ACL with the scheme sasl',
    );
  }
}
