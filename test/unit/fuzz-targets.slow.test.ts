import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Random } from '../support/random.ts';
import { mutate } from '../system/fuzz/mutate.ts';
import { TARGETS } from '../system/fuzz/target-table.ts';

const MUTATIONS_OF_TARGET = 200;

for (const [name, load] of Object.entries(TARGETS)) {
  test(`the fuzz target ${name} accepts its seeds, and survives mutations of them`, async () => {
    const { entries } = await load();
    for (const entry of entries) {
      const { seeds } = entry;
      const run = async (input: Buffer): Promise<boolean> => {
        try {
          return await entry.run(input);
        } catch (cause) {
          throw new Error(`${entry.name} fails with ${input.toString('hex')}`, { cause });
        }
      };
      for (const seed of seeds)
        assert(await run(seed), `${entry.name} refuses ${JSON.stringify(`${seed}`)}`);
      const random = new Random(1);
      const mutation = { random, words: ['a'], others: seeds, growthBytes: 0 };
      for (let n = 0; n < MUTATIONS_OF_TARGET / entries.length; n++) {
        await run(mutate(entry, random.pick(seeds), mutation));
      }
    }
  });
}
