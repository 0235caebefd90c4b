/** Checks that the members of an ensemble have equal data, byte for byte. */
import assert from 'node:assert/strict';
import { connect } from '../../../client/io/connect.ts';
import { CONFIG_PATH } from '../../../protocol/path.ts';
import type { Ensemble, EnsembleMember } from '../../support/ensemble.ts';
import { SUPER_DIGEST } from '../../support/targets.ts';
import type { Address } from '../takeover/requests.ts';
import {
  differencesOf,
  type NodeView,
  readServerState,
  type ServerState,
} from '../takeover/server-state.ts';

/**
 * Settings that these tests need in every zoo.cfg: a superuser, who sees unmasked ACLs, and nodes
 * with a TTL.
 */
export const COMPARABLE_CONFIG: Readonly<Record<string, string>> = {
  'DigestAuthenticationProvider.superDigest': SUPER_DIGEST,
  extendedTypesEnabled: 'true',
  // In KiB. With txns that are longer, Apache's server can write its padding into one of them, and
  // then fails to start with "CRC check failed".
  preAllocSize: '2048',
};

const STAT_BYTES = 68;
const MTIME_AT = 24;

export function addressOf({ ports }: EnsembleMember): Address {
  return { host: '127.0.0.1', port: ports.client };
}

/**
 * Compares all running members with the first of them: data, Stat, ACL and children of every node,
 * ephemerals, digests. No client may write meanwhile.
 *
 * @returns the state of the first member
 */
export async function assertMembersAgree(ensemble: Ensemble): Promise<ServerState> {
  const [first = assert.fail('nobody runs'), ...others] = ensemble.running;
  for (const member of ensemble.running) {
    const client = await connect(member.address);
    await client.sync('/');
    await client.close();
  }
  const expected = comparable(await readServerState(addressOf(first)));
  for (const member of others) {
    const state = comparable(await readServerState(addressOf(member)));
    const who = `servers ${first.sid} (${first.kind}) and ${member.sid} (${member.kind})`;
    assert.deepEqual(differencesOf(expected, state), [], who);
  }
  return expected;
}

/**
 * Returns whether a member may report a digest mismatch although its tree is correct. This happens
 * to Apache's server when it receives a snapshot from Apache's leader while clients write, also
 * without Okapi. Their trees are compared at the end.
 */
export async function countsFalseAlarms(
  ensemble: Ensemble,
  member: EnsembleMember,
): Promise<boolean> {
  return member.kind === 'apache' && (await ensemble.leader()).kind === 'apache';
}

/** Checks that no running member has reported a digest mismatch with the leader. */
export async function assertNoDigestMismatch(ensemble: Ensemble): Promise<void> {
  for (const member of ensemble.running) {
    if (await countsFalseAlarms(ensemble, member)) continue;
    const who = `server ${member.sid} (${member.kind})`;
    assert.equal(await member.figure('zk_digest_mismatches_count'), '0', who);
    assert.doesNotMatch(member.server.log(), /digest mismatch/i, who);
  }
}

/**
 * Removes the parts that differ between servers: the place of sessions in `dump`, the counted
 * bytes, and the time at which the configuration was written.
 */
function comparable(state: ServerState): ServerState {
  const nodes = new Map(state.nodes);
  const config = nodes.get(CONFIG_PATH) ?? assert.fail('every member has a configuration');
  nodes.set(CONFIG_PATH, withoutMtime(config));
  const { zk_znode_count, zk_ephemerals_count } = state.numbers;
  return { ...state, nodes, sessions: [], numbers: { zk_znode_count, zk_ephemerals_count } };
}

function withoutMtime({ data, acl, children }: NodeView): NodeView {
  const zeroed = (answer: Buffer): Buffer => {
    const at = answer.length - STAT_BYTES + MTIME_AT;
    return Buffer.from(answer).fill(0, at, at + 8);
  };
  return { data: zeroed(data), acl: zeroed(acl), children };
}
