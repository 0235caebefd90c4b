import assert from 'node:assert/strict';
import type { Config } from '../../../config/config-type.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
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

/** With it, the default `largeMulti` is long. */
export const SMALL_BUFFER = {
  juteMaxBufferBytes: 20_000,
  juteMaxBufferExtraBytes: 20_000,
} as const;

/** Returns a multi that creates a znode and its children. */
export function largeMulti(
  path: string,
  { count = 100, bytes = 1000 }: { readonly count?: number; readonly bytes?: number } = {},
): KeeperRequest & { readonly kind: 'multi' } {
  const data = 'x'.repeat(bytes);
  const children = Array.from(
    { length: count },
    (_, i) => ({ kind: 'create', path: `${path}/n${i}`, data }) as const,
  );
  return { kind: 'multi', ops: [{ kind: 'createIfNotExists', path, data: '' }, ...children] };
}
