/** What `setV8Flags` relies on in Node.js. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { moduleUrl } from '../../../support/repository.ts';

/** Runs a module in a new process, because the flags belong to the process. Returns its output. */
function run(source: string): string {
  const args = ['--input-type=module', '--eval', source];
  const { stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  return stdout + stderr;
}

function urlOf(file: string): string {
  return JSON.stringify(moduleUrl(file));
}

test('V8 accepts the flags, and GarbageCollector then collects', () => {
  const output = run(`
    import { setV8Flags } from ${urlOf('lib/io/v8-flags')};
    import { GarbageCollector } from ${urlOf('storage/io/garbage-collector')};
    setV8Flags();
    const garbage = new WeakRef({});
    setImmediate(() => {
      new GarbageCollector().collect();
      console.log(garbage.deref() === undefined ? 'collected' : 'alive');
    });`);
  assert.equal(output, 'collected\n');
});

test('a collection of the young generation is no full collection', () => {
  const output = run(`
    import { GCProfiler } from 'node:v8';
    import { setV8Flags } from ${urlOf('lib/io/v8-flags')};
    import { GarbageCollector } from ${urlOf('storage/io/garbage-collector')};
    setV8Flags();
    const collector = new GarbageCollector();
    collector.collect();
    const profiler = new GCProfiler();
    profiler.start();
    collector.collectYoung();
    console.log(profiler.stop().statistics.map((it) => it.gcType).join());`);
  assert.equal(output, 'Scavenge\n');
});

test('V8 reports an unknown flag, so that the test above would show it', () => {
  assert.match(run("(await import('node:v8')).setFlagsFromString('--no-such-flag')"), /such.flag/);
});
