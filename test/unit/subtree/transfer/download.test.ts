import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OPEN_ACL_UNSAFE } from '../../../../protocol/permission.ts';
import { toApiNode } from '../../../../subtree/api/api-json.ts';
import { downloadHistory, downloadPresent } from '../../../../subtree/transfer/download.ts';
import { MemoryTree } from '../memory-tree.ts';

/** Returns the paths of the znodes in a file, and its last line. */
async function contentOf(file: AsyncIterable<Uint8Array>): Promise<unknown[]> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of file) chunks.push(chunk);
  const lines = Buffer.concat(chunks).toString().trim().split('\n');
  return lines.slice(1).map((it) => JSON.parse(it).path ?? JSON.parse(it));
}

test('a download leaves out a subtree that may not be read, and counts it', async () => {
  const tree = new MemoryTree('/a', '/a/b', '/a/b/below', '/a/c');
  tree.denied.add('/a/b');
  const content = await contentOf(downloadPresent(tree.request, '/a'));
  assert.deepEqual(content, ['/a', '/a/c', { end: true, count: 2, denied: 1, consistent: false }]);
});

test('a long download of the past has each znode once, and counts the denied', async () => {
  const stat = new MemoryTree().statOf('/');
  const node = { data: Buffer.alloc(70_000, 'x'), acl: OPEN_ACL_UNSAFE, stat };
  async function* lines() {
    yield toApiNode({ ...node, path: '/a', lifetime: { kind: 'persistent' } }, 'whole');
    yield { kind: 'denied', path: '/a/b' } as const;
    yield toApiNode({ ...node, path: '/a/c', lifetime: { kind: 'persistent' } }, 'whole');
  }
  const content = await contentOf(downloadHistory(lines(), '/a'));
  assert.deepEqual(content, ['/a', '/a/c', { end: true, count: 2, denied: 1 }]);
});
