import assert from 'node:assert/strict';
import { JuteWriter } from 'jute-ts';
import { writeACL } from '../../../protocol/generated/data.ts';
import { CONFIG_PATH } from '../../../protocol/path.ts';
import type { Database } from '../../../storage/database.ts';
import type { ReleaseState } from './release-directories.ts';

/**
 * Compares every znode and each open session with what a server has answered. @throws
 * AssertionError
 */
export function checkRecordedState({ tree, sessions }: Database, state: ReleaseState): void {
  const paths = Object.entries(state.nodes);
  // The root counts with its second name.
  assert.equal(tree.nodeCount, paths.length + 1);
  const writer = new JuteWriter();
  const output = Buffer.alloc(1 << 16);
  for (const [path, recorded] of paths) {
    const node = tree.find(path);
    assert.ok(node >= 0, path);
    assert.deepEqual(tree.children(node).sort(), recorded.children, path);
    // Each member of an ensemble writes it for itself when it starts.
    if (path === CONFIG_PATH) continue;
    tree.writeDataAndStat(node, writer.reset(output));
    assert.equal(output.toString('base64', 0, writer.offset), recorded.getData, path);
    const acl = tree.acl(node);
    writer.reset(output).writeCount(acl.length);
    for (const entry of acl) writeACL(writer, entry);
    tree.writeStat(node, writer);
    assert.equal(output.toString('base64', 0, writer.offset), recorded.getAcl, path);
  }
  for (const [key, { timeoutMs, ephemerals }] of Object.entries(state.sessions)) {
    const session = sessions.get(key);
    assert.equal(session?.timeoutMs, timeoutMs);
    assert.deepEqual(tree.ephemeralPaths(session.id).sort(), ephemerals);
  }
}
