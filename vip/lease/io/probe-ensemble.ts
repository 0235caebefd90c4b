import { parseConnectString } from '../../../client/connect-string.ts';
import {
  type ClientOptions,
  ErrorCode,
  isZkError,
  type OkapiClient,
} from '../../../client/index.ts';
import { connect } from '../../../client/io/connect.ts';
import type { VipConfig } from '../../config/model.ts';
import { leaseUnitsOf } from '../../lease-unit.ts';
import { ownedLeases } from '../../owned-leases.ts';
import { DIGEST_USER } from '../node-owner.ts';

const TIMEOUT_MS = 10_000;
/** A version that no node has. A server checks the ACL first, and the version afterwards. */
const NO_VERSION = 2 ** 31 - 1;

/**
 * Tries whether the ensemble accepts writes to the leases of a configuration, and changes nothing.
 * Resolves with the reason and the remedy if it does not; otherwise with null.
 */
export async function probeEnsemble(
  config: VipConfig,
  access: Pick<ClientOptions, 'sasl' | 'tls'>,
): Promise<string | null> {
  const { ensemble, site } = config.okapi;
  for (const unit of leaseUnitsOf(config)) {
    const { password } = unit.instances[0]!;
    let client: OkapiClient | undefined;
    try {
      // The agent creates a missing chroot, so the session has none.
      const { chroot } = parseConnectString(ensemble ?? '');
      const servers = (ensemble ?? '').split('/')[0]!;
      const limits = { connectTimeoutMs: TIMEOUT_MS, requestTimeoutMs: TIMEOUT_MS };
      client = await connect({ servers, ...access, ...limits });
      if (password !== null) await client.addAuth('digest', `${DIGEST_USER}:${password}`);
      for (const path of await ownedLeases(client, unit, { site, chroot }))
        await tryWrite(client, path);
    } catch (error) {
      const remedy = isZkError(error, ErrorCode.NOAUTH)
        ? 'use the same auth_pass on all machines, and credentials that may create this node'
        : 'start a quorum of its servers, open their client port in the firewall, and check the client configuration';
      const isLost = isZkError(error, ErrorCode.CONNECTIONLOSS);
      const reason = isLost ? 'no server replies' : (error as Error).message;
      return `the ensemble ${ensemble} does not accept the lease of ${unit.name}: ${reason}; ${remedy}`;
    } finally {
      await client?.close();
    }
  }
  return null;
}

/** Writes a node, or creates its first missing ancestor, in a multi that fails. @throws ZkError */
async function tryWrite(client: OkapiClient, path: string): Promise<void> {
  const write = { kind: 'setData', path, data: new Uint8Array(), version: NO_VERSION } as const;
  for (const ops of [[write], [{ kind: 'create', path } as const, write]]) {
    try {
      await client.multi(ops);
    } catch (error) {
      if (isZkError(error, ErrorCode.NONODE)) continue;
      if (!isZkError(error, ErrorCode.BADVERSION) && !isZkError(error, ErrorCode.NODEEXISTS)) {
        throw error;
      }
    }
    return;
  }
  await tryWrite(client, path.slice(0, path.lastIndexOf('/')));
}
