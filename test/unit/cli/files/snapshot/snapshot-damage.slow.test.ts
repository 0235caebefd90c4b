import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, test } from 'node:test';
import { makeTempDir } from '../../../../support/temp-dir.ts';
import { prepareOkapiTool, type ToolRun } from '../../../../support/tool-run.ts';
import { vector } from '../../../storage/snapshot-fixtures.ts';

const dir = await makeTempDir('snapshot-damage');
after(() => dir.remove());

const FILES = [
  ['snapshot.0', vector('apache-3.9.5/data/version-2/snapshot.0')],
  ['snapshot.45', vector('apache-3.9.5/data/version-2/snapshot.45')],
  ['snapshot.45.gz', vector('snapshots/snapshot.45.gz')],
  ['snapshot.45.snappy', vector('snapshots/snapshot.45.snappy')],
] as const;

/** Returns about 150 offsets of a file; all of a small one. */
function places(bytes: Buffer): number[] {
  const step = Math.ceil(bytes.length / 150);
  return Array.from({ length: Math.ceil(bytes.length / step) }, (_, i) => i * step);
}

const TOOLS = ['dump', 'summary', 'compare'] as const;
type ToolName = (typeof TOOLS)[number];

/** Returns the tools, prepared for this file. */
function runnersOf(name: string): (tool: ToolName, bytes: Buffer) => Promise<ToolRun> {
  const file = path.join(dir.path, name);
  const prepare = (tool: ToolName): (() => Promise<ToolRun>) =>
    prepareOkapiTool(['snapshot', tool, file, ...(tool === 'compare' ? [file] : []), '--json']);
  const runners = new Map(TOOLS.map((tool) => [tool, prepare(tool)]));
  return async (tool, bytes) => {
    await writeFile(file, bytes);
    return runners.get(tool)!();
  };
}

/** Damage is reported in one line with file, offset, reason and remedy. */
function assertToldOf({ errors, exitCode }: ToolRun, where: string): void {
  assert.equal(errors.length, 1, `${where}: ${errors.join('\n')}`);
  assert.match(
    errors[0]!,
    /^okapi snapshot \w+: .*snapshot\.\w+(\.gz|\.snappy)?( at offset \d+)?: .+; .+/,
    where,
  );
  assert.doesNotMatch(errors[0]!, /unexpected error/, where);
  assert.equal(exitCode, 1, where);
}

for (const [name, bytes] of FILES) {
  const run = runnersOf(name);

  test(`okapi snapshot reports a changed byte in ${name}, unless it has no meaning`, async () => {
    const intact = await run('summary', bytes);
    assert.equal(intact.exitCode, 0);
    let toldCount = 0;
    for (const [index, at] of places(bytes).entries()) {
      const flipped = Buffer.from(bytes);
      flipped[at]! ^= 1 << (at & 7);
      const tool = TOOLS[index % TOOLS.length]!;
      const found = await run(tool, flipped);
      if (found.exitCode === 1) {
        assertToldOf(found, `byte ${at}, ${tool}`);
        toldCount++;
        continue;
      }
      // Some bytes of compressed files have no meaning: time and system in gzip, version numbers in
      // snappy.
      assert.match(name, /\.(gz|snappy)$/, `byte ${at} was not detected`);
      assert.deepEqual((await run('summary', flipped)).out, intact.out);
    }
    assert.ok(toldCount > 100, `${toldCount} of ${places(bytes).length} were detected`);
  });

  test(`okapi snapshot summary reports a truncated ${name}`, async () => {
    let wholeCount = 0;
    for (const at of places(bytes)) {
      const found = await run('summary', bytes.subarray(0, at));
      // Older servers wrote files without the last sections.
      if (found.exitCode === 0) wholeCount++;
      else assertToldOf(found, `${at} bytes`);
    }
    assert.ok(wholeCount <= 2, `${wholeCount} truncated files were accepted`);
  });
}
