import type { ClientOptions } from '../../../client/index.ts';
import { connect } from '../../../client/io/connect.ts';
import type { VipConfig } from '../../config/model.ts';
import { DIGEST_USER } from '../../lease/node-owner.ts';
import { readVipStatus, type VipStatus } from '../vip-status.ts';

const TIMEOUT_MS = 10_000;

/** Reads what all machines of a configuration's site report. @throws ZkError */
export async function readSite(
  { okapi, instances }: VipConfig,
  access: Pick<ClientOptions, 'sasl' | 'tls'>,
): Promise<readonly VipStatus[]> {
  const passwords = new Set(instances.flatMap(({ password }) => password ?? []));
  const client = await connect({
    servers: okapi.ensemble ?? '',
    ...access,
    auth: [...passwords].map((it) => ({ scheme: 'digest', credentials: `${DIGEST_USER}:${it}` })),
    connectTimeoutMs: TIMEOUT_MS,
    requestTimeoutMs: TIMEOUT_MS,
  });
  try {
    return await readVipStatus(client, { site: okapi.site, nowMs: Date.now() });
  } finally {
    await client.close();
  }
}
