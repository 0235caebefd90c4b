import assert from 'node:assert/strict';
import { ErrorCode } from '../../../protocol/error-code.ts';
import type { Config } from '../../../server/config/config-type.ts';
import { InProcessServer } from '../../sim/in-process-server.ts';
import type { NetworkClient } from '../../sim/network-client.ts';
import {
  decodeOutcome,
  encodeRequest,
  type KeeperRequest,
  type Outcome,
} from '../../support/keeper-requests.ts';

/** What `clickhouse.enabled=true` sets. */
export const WITH_KEY: Partial<Config> = {
  keeper: { availabilityZone: null, impliesTtl: true },
  extendedTypesEnabled: true,
  multiRead: { maxOps: null, maxResponseBytes: 256 << 20 },
};

export function startWithKey(config: Partial<Config> = {}): Promise<InProcessServer> {
  return InProcessServer.start({ config: { ...WITH_KEY, ...config } });
}

export function ask(client: NetworkClient, request: KeeperRequest): Outcome {
  const { err, body } = client.request(encodeRequest(request));
  return decodeOutcome(request, err, body);
}

/** Creates a znode with this many children, and returns their names. */
export function fill(client: NetworkClient, path: string, count: number, data = ''): string[] {
  const names = Array.from({ length: count }, (_, i) => `n${i}`);
  assert.equal(ask(client, { kind: 'create', path, data: '' }).err, ErrorCode.OK);
  for (let at = 0; at < count; at += 200) {
    const ops = names
      .slice(at, at + 200)
      .map((name) => ({ kind: 'create', path: `${path}/${name}`, data }) as const);
    assert.equal(ask(client, { kind: 'multi', ops }).results?.[0]?.err, ErrorCode.OK);
  }
  return names;
}
