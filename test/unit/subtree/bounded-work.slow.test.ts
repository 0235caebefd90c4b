/** The length of a turn and the memory of a request do not grow with the request or the tree. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { importFile } from '../../../subtree/transfer/copy-requests.ts';
import { ExportWriter } from '../../../subtree/transfer/export-writer.ts';
import { walkTree } from '../../../subtree/tree/tree-walk.ts';
import { applyEdits } from '../../../subtree/write/apply-edits.ts';
import { parseEdits } from '../../../subtree/write/edits.ts';
import { moduleUrl } from '../../support/repository.ts';
import { modelRequest } from './model-tree.ts';

const PATHS = Array.from({ length: 1000 }, (_, i) => `/a/${i}`);
const MAX_READS_OF_TURN = 50;

test('many small recursive deletes are planned in slices', async () => {
  const request = modelRequest(() => []);
  const changes = PATHS.map((path) => ({ op: 'delete', path, version: -1, recursive: true }));
  assert.equal((await applyEdits(request, parseEdits({ changes }))).results.length, PATHS.length);
  assert.ok(Math.max(...request.readsByTurn) < MAX_READS_OF_TURN);
});

test('an import compares existing data in slices', async () => {
  const acl = [{ perms: 31, id: { scheme: 'world', id: 'anyone' } }];
  const request = modelRequest(() => [], acl);
  const writer = new ExportWriter();
  const nodes = ['/a', ...PATHS].map((path) =>
    writer.node({ path, data: null, acl, isEphemeral: false }),
  );
  const text = `${[writer.header('/a'), ...nodes, writer.end(0)].join('\n')}\n`;
  const { existing } = await importFile(request, { file: { text }, existing: 'overwrite' });
  assert.equal(existing, nodes.length);
  assert.ok(Math.max(...request.readsByTurn) < MAX_READS_OF_TURN);
});

test('a long ACL ends a batch as long data does', async () => {
  const acl = [{ perms: 1, id: { scheme: 'digest', id: 'x'.repeat(500_000) } }];
  const request = modelRequest((path) => (path === '/a' ? ['1', '2', '3'] : []), acl);
  const sizes: number[] = [];
  for await (const batch of walkTree(request, { path: '/a', parts: 'acl' }))
    sizes.push(batch.length);
  assert.deepEqual(sizes, [1, 1, 1, 1]);
});

test('a walk does not keep a path for each level', () => {
  const url = (file: string): string => JSON.stringify(moduleUrl(file));
  // Each level has an unvisited sibling. Their paths have 200 MB together.
  const script = `
    import { modelRequest } from ${url('test/unit/subtree/model-tree')};
    import { walkTree } from ${url('subtree/tree/tree-walk')};
    const names = ['a'.repeat(99), 'b'];
    const request = modelRequest((path) => (path.endsWith('a') && path.length < 2e5 ? names : []));
    let count = 0;
    for await (const batch of walkTree(request, { path: '/a', parts: 'stat' })) count += batch.length;
    console.log(count);`;
  const flags = ['--max-old-space-size=48', '--input-type=module', '--eval', script];
  assert.equal(String(execFileSync(process.execPath, flags, { stdio: 'pipe' })), '4001\n');
});
