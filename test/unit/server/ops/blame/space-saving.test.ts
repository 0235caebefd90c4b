import { equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { SpaceSaving } from '../../../../../server/ops/blame/space-saving.ts';
import { Random } from '../../../../support/random.ts';

test('SpaceSaving has an entry with a correct range for each key above its share, for any sequence', () => {
  for (let seed = 1; seed <= 100; seed += 1) {
    const random = new Random(seed);
    const capacity = 1 + random.below(20);
    const sketch = new SpaceSaving(capacity);
    const counts = new Map<string, number>();
    const total = random.below(2000);
    for (let index = 0; index < total; index += 1) {
      // Small numbers are more frequent than large ones.
      const key = `/${random.below(1 + random.below(60))}`;
      const isWrite = random.chance(50);
      sketch.add(key, { reads: isWrite ? 0 : 1, writes: isWrite ? 1 : 0, bytes: 1 });
      counts.set(key, (counts.get(key) ?? 0) + 1);
    }
    const entries = new Map([...sketch.entries()].map((entry) => [entry.key, entry]));
    ok(entries.size <= capacity, `seed ${seed}: the memory is bounded`);
    for (const [key, { reads, writes, bytes, missed }] of entries) {
      const count = counts.get(key) ?? 0;
      const seen = reads + writes;
      equal(bytes, seen, `seed ${seed}`);
      ok(
        seen <= count && count <= seen + missed,
        `seed ${seed}: ${key} ${seen} ${count} ${missed}`,
      );
    }
    for (const [key, count] of counts) {
      if (count > total / capacity) ok(entries.has(key), `seed ${seed}: ${key} has an entry`);
    }
  }
});
