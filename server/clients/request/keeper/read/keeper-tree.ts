import assert from 'node:assert';
import type { Config } from '../../../../../config/config-type.ts';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { MAX_FRAME_BYTES } from '../../../../../protocol/framing.ts';
import { INT64_ZERO } from '../../../../../protocol/int64.ts';
import {
  API_VERSION_PATH,
  AVAILABILITY_ZONE_PATH,
  encodeFeatureFlags,
  FEATURE_FLAGS,
  FEATURE_FLAGS_PATH,
  type FeatureFlag,
  KEEPER_PATH,
  MAX_REQUEST_SIZE_PATH,
} from '../../../../../protocol/keeper.ts';
import { LARGE_MULTI_BYTES } from '../../../../../protocol/large-multi.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { READ_ACL_UNSAFE } from '../../../../../protocol/permission.ts';
import { DataTree } from '../../../../../storage/tree/data-tree.ts';
import { EncodedOp, encodedTxn, NO_OPS } from '../../../../../storage/txn/encoded-txn.ts';

/** The last version, from before the feature flags: filteredList, multiRead and checkNotExists. */
const API_VERSION = 3;

/**
 * Returns the length of the longest request of a client that has read the feature flags. Above
 * `jute.maxbuffer`, only multis and multiReads are executed, but no request costs the connection.
 */
export function maxRequestBytesOf({ juteMaxBufferBytes }: Config): number {
  return Math.min(Math.max(juteMaxBufferBytes, LARGE_MULTI_BYTES), MAX_FRAME_BYTES);
}

/**
 * Returns the feature flags that a server announces. removeRecursive is served but not announced:
 * it must fit into one transaction, and ClickHouse 25.8 leaves a larger subtree behind if it has
 * found the flag. Without it, every release deletes in parts.
 */
export function featureFlagsOf({ extendedTypesEnabled }: Config): readonly FeatureFlag[] {
  return FEATURE_FLAGS.filter(
    (flag) => flag !== 'remove_recursive' && (flag !== 'create_ttl' || extendedTypesEnabled),
  );
}

/**
 * Returns a tree with `/keeper`, apart from the data. Every read can be executed on it, so that
 * these znodes look like others, although no transaction has created them.
 */
export function keeperTreeOf(config: Config): DataTree {
  const nodes: [path: string, data: Buffer | string | null][] = [
    [KEEPER_PATH, ''],
    [API_VERSION_PATH, `${API_VERSION}`],
    [FEATURE_FLAGS_PATH, encodeFeatureFlags(featureFlagsOf(config))],
    [MAX_REQUEST_SIZE_PATH, `${maxRequestBytesOf(config)}`],
    [AVAILABILITY_ZONE_PATH, config.keeper?.availabilityZone ?? null],
  ];
  const tree = new DataTree({
    digestEnabled: false,
    extendedTypesEnabled: false,
    emulate353TtlNodes: false,
  });
  const header = {
    clientId: INT64_ZERO,
    cxid: 0,
    zxid: INT64_ZERO,
    time: INT64_ZERO,
    type: OpCode.create,
  };
  for (const [path, data] of nodes) {
    if (data === null) continue;
    const op = EncodedOp.of(OpCode.create, path, Buffer.from(data));
    op.acl = READ_ACL_UNSAFE;
    op.value = -1;
    const { err } = tree.apply(encodedTxn(header, op, NO_OPS, null));
    assert(err === ErrorCode.OK, 'the znodes of /keeper follow their parent');
  }
  return tree;
}
