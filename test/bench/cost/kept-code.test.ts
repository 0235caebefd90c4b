import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import path from 'node:path';
import { test } from 'node:test';

const PROGRAM = path.join(import.meta.dirname, 'request-load.js');

test('a major garbage collection leaves the compiled code of all requests', () => {
  const options = ['--expose-gc', '--trace-opt', '--trace-deopt'];
  const run = spawnSync(process.execPath, [...options, PROGRAM], {
    encoding: 'utf8',
    maxBuffer: 1 << 28,
  });
  assert.equal(run.status, 0, run.stderr);
  const lines = run.stdout.split('\n');
  const compiled = lines.filter((line) =>
    /completed optimizing .*<JSFunction committed /.test(line),
  );
  assert(compiled.length > 0, 'V8 must report which functions it compiles');
  const lost = lines.filter((line) => line.includes('reason: weak objects'));
  const names = lost.map((line) => /SharedFunctionInfo ([^>]*)>/.exec(line)?.[1]);
  // Node.js loads modules with these.
  const ours = names.filter((name) => name !== 'realpathSync');
  assert.deepEqual(ours, [], 'they handle objects that need an example; see lib/keep-example.ts');
});

test('the ids of nodes do not change the layout of the objects that store them', () => {
  // With code of its baseline compiler, V8 in Node.js 20 crashes while it prints the trace.
  const options = ['--trace-generalization', '--no-sparkplug'];
  const run = spawnSync(process.execPath, [...options, PROGRAM], {
    encoding: 'utf8',
    maxBuffer: 1 << 28,
  });
  assert.equal(run.status, 0, run.stderr);
  const toDouble = run.stdout.split('\n').filter((line) => /:s\{[^}]*\}->d/.test(line));
  assert(toDouble.length > 0, 'V8 must report which fields become doubles');
  assert.deepEqual(
    toDouble.filter((line) => line.includes(']nodeId:')),
    [],
  );
});
