import { equal } from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { moduleUrl } from '../../support/repository.ts';

test('collectInSteps makes V8 free shared memory, each time', () => {
  const program = `
    import { GarbageCollector } from '${moduleUrl('storage/io/garbage-collector')}';
    globalThis.registry = new FinalizationRegistry((resolve) => resolve());
    for (let round = 0; round < 3; round++) {
      const freed = new Promise((resolve) => registry.register(new SharedArrayBuffer(1), resolve));
      await new Promise(setImmediate);
      const repeated = setInterval(() => new GarbageCollector().collectInSteps(), 50);
      await freed;
      clearInterval(repeated);
    }
    process.stdout.write('freed');`;
  // With the memory reducer, an idle process would collect by itself.
  const args = [
    '--no-memory-reducer',
    '--max-old-space-size=2048',
    '--input-type=module',
    '-e',
    program,
  ];
  equal(execFileSync(process.execPath, args, { encoding: 'utf8', timeout: 60_000 }), 'freed');
});

test('collectInSteps blocks later if V8 ignores the ballast, and not otherwise', () => {
  const outputWith = (collection: string): string => {
    const program = `
      import { GarbageCollector } from '${moduleUrl('storage/io/garbage-collector')}';
      const { setTimeout: original } = globalThis;
      globalThis.setTimeout = (run, ms) => original(run, ms / 100);
      const collector = new GarbageCollector();
      collector.collect = () => process.stdout.write('blocked');
      globalThis.ArrayBuffer = class {};
      collector.collectInSteps();
      ${collection};
      setImmediate(() => original(() => {}, 200));`;
    const args = ['--expose-gc', '--max-old-space-size=2048', '--input-type=module', '-e', program];
    return execFileSync(process.execPath, args, { encoding: 'utf8' });
  };
  equal(outputWith('gc()'), '');
  equal(outputWith("gc({ type: 'minor' })"), 'blocked');
});

test('collectInSteps blocks if the heap is too small for the ballast', () => {
  const program = `
    import { GarbageCollector } from '${moduleUrl('storage/io/garbage-collector')}';
    process.constrainedMemory = () => 512 << 20;
    const collector = new GarbageCollector();
    collector.collect = () => process.stdout.write('blocked');
    collector.collectInSteps();`;
  const outputWith = (mib: number): string => {
    const heap = [`--max-old-space-size=${mib}`, '--max-semi-space-size=1'];
    const args = [...heap, '--input-type=module', '-e', program];
    return execFileSync(process.execPath, args, { encoding: 'utf8' });
  };
  equal(outputWith(256), '');
  equal(outputWith(128), 'blocked');
});
