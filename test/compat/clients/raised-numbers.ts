import assert from 'node:assert/strict';
import { connect } from '../../../client/io/connect.ts';
import type { OkapiClient } from '../../../client/okapi-client.ts';
import { childPath } from '../../../lib/text/znode-path.ts';
import { CreateMode } from '../../../protocol/create-mode.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { OPEN_ACL_UNSAFE } from '../../../protocol/permission.ts';
import type { EnsembleMember } from '../../support/ensemble.ts';

/** Creates a znode without children whose three numbers have jumped. */
export async function writeRaised(client: OkapiClient, path: string): Promise<void> {
  const child = childPath(path, 'carrier');
  const ops = [
    { kind: 'create', path, data: 'first', minVersion: 40, withStat: true },
    // The first jump takes a helper child, and a real child carries the second.
    { kind: 'raise', path, sequence: 1000 },
    { kind: 'create', path: child },
    { kind: 'raise', path, sequence: 2_000_000_001 },
    { kind: 'raise', path, sequence: 5 },
    { kind: 'setData', path, data: 'second', version: 40, minVersion: 700 },
  ] as const;
  await assert.rejects(client.multi([...ops, ...ops]), { index: 6, code: ErrorCode.NODEEXISTS });
  const kinds = (await client.multi(ops)).map(({ kind }) => kind);
  assert.deepEqual(kinds, ['create', 'raise', 'create', 'raise', 'raise', 'setData']);
  await client.delete(child);
  await client.setACL(path, OPEN_ACL_UNSAFE, 0, { minAversion: 30 });
}

/** Checks that ordinary writes continue with the numbers of `writeRaised`. */
export async function assertContinues(client: OkapiClient, path: string): Promise<void> {
  const { version, aversion, numChildren } = await client.setData(path, null, 700);
  assert.deepEqual([version, aversion, numChildren], [701, 30, 0]);
  const mode = CreateMode.PERSISTENT_SEQUENTIAL;
  assert.equal(await client.create(`${path}/n-`, null, { mode }), `${path}/n-2000000001`);
}

/**
 * Checks what a member announces, and that it acts so on the same connection. A member that can
 * raise creates `chroot`, which must not exist, as in `writeRaised`.
 */
export async function assertFeatures(
  member: EnsembleMember,
  chroot: string,
  canRaise: boolean,
): Promise<void> {
  const client = await connect(`${member.address}${chroot}`);
  const states: string[] = [];
  client.onState((state) => states.push(state));
  try {
    const hasLifetimes = member.kind === 'okapi';
    const { enforcesQuota, ...features } = await client.getFeatures();
    assert.deepEqual(features, { canRaise, hasLifetimes });
    assert.equal(enforcesQuota !== null, member.kind === 'okapi');
    if (canRaise) await writeRaised(client, '/');
    else if (hasLifetimes) {
      const refusal = { code: ErrorCode.UNIMPLEMENTED };
      await assert.rejects(client.multi([{ kind: 'create', path: '/', minVersion: 3 }]), refusal);
      await assert.rejects(client.setACL('/', OPEN_ACL_UNSAFE, -1, { minAversion: 3 }), refusal);
    }
    await client.sync('/');
    if (hasLifetimes) {
      assert.deepEqual(await client.getLifetimes(['/']), [
        canRaise ? { kind: 'persistent' } : null,
      ]);
    }
    assert.deepEqual(states, []);
  } finally {
    await client.close();
  }
}
