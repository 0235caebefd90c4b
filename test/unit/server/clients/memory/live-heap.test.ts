import { equal } from 'node:assert/strict';
import { test } from 'node:test';
import {
  LiveHeap,
  oldGenerationLimitBytes,
} from '../../../../../server/clients/memory/live-heap.ts';

test('LiveHeap does not count garbage that was collected among the last ten readings', () => {
  const heap = new LiveHeap();
  equal(heap.level(1000, 700).availableBytes, 300);
  equal(heap.level(1000, 100).availableBytes, 900);
  for (let reading = 0; reading < 9; reading++) equal(heap.level(1000, 950).availableBytes, 900);
  equal(heap.level(1000, 950).availableBytes, 50, 'what stays for so long is in use');
});

test('the limit of the old generation excludes the young generation', () => {
  const MIB = 1 << 20;
  const CASES: readonly (readonly [options: string, heapMib: number, oldMib: number])[] = [
    ['--max-old-space-size=256 --max-semi-space-size=16', 304, 256],
    ['--max-old-space-size=64', 256, 64],
    ['--max-old-space-size=64 --max_old_space_size=8192', 8384, 8192],
    ['--max-semi-space-size=128', 4480, 4096],
    ['--max-old-space-size-percentage=50 --max-old-space-size=64', 4288, 4096],
    ['', 4288, 4096],
    ['', 560, 448],
  ];
  for (const [options, heapMib, oldMib] of CASES) {
    equal(oldGenerationLimitBytes(heapMib * MIB, options) / MIB, oldMib, options);
  }
});
