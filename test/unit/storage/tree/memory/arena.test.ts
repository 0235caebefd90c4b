import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Arena, SLAB_BYTES } from '../../../../../storage/tree/memory/arena.ts';
import { Random } from '../../../../support/random.ts';

/** Returns sizes like those of znodes: most are small, and some are larger than a slab. */
function randomSize(random: Random): number {
  const kind = random.fraction();
  if (kind < 0.7) return 1 + random.below(400);
  if (kind < 0.95) return 1 + random.below(20_000);
  return 1 + random.below(2 * SLAB_BYTES);
}

function fill(arena: Arena, address: number, bytes: number, value: number): void {
  const start = arena.offset(address);
  arena.buffer(address).fill(value, start, start + bytes);
}

function holds(arena: Arena, address: number, bytes: number, value: number): boolean {
  const start = arena.offset(address);
  const block = arena.buffer(address).subarray(start, start + bytes);
  return block.length === bytes && block.equals(Buffer.alloc(bytes, value));
}

describe('Arena', () => {
  it('returns blocks that never overlap after random allocations', () => {
    const random = Random.withState(42);
    const arena = new Arena();
    const blocks: { address: number; bytes: number; value: number }[] = [];
    for (let step = 0; step < 6000; step++) {
      const grows = step % 2000 < 1300 ? 0.65 : 0.2;
      if (blocks.length === 0 || random.fraction() < grows) {
        const bytes = randomSize(random);
        const block = { address: arena.allocate(bytes), bytes, value: random.below(256) };
        fill(arena, block.address, bytes, block.value);
        blocks.push(block);
      } else {
        const at = random.below(blocks.length);
        const block = blocks[at]!;
        assert.ok(holds(arena, block.address, block.bytes, block.value), `step ${step}`);
        arena.free(block.address);
        blocks[at] = blocks[blocks.length - 1]!;
        blocks.pop();
      }
      assert.equal(arena.stats.blocks, blocks.length);
    }
    for (const { address, bytes, value } of blocks) assert.ok(holds(arena, address, bytes, value));
    for (const { address } of blocks) arena.free(address);
    assert.equal(arena.stats.usedBytes, 0);
    assert.equal(arena.stats.blocks, 0);
  });

  it('uses added memory before it allocates more, and rejects memory that it does not need', () => {
    const arena = new Arena();
    const added = Array.from({ length: 4 }, () => new SharedArrayBuffer(SLAB_BYTES));
    assert.equal(arena.addSlab(new SharedArrayBuffer(SLAB_BYTES / 2)), false);
    assert.deepEqual(
      added.map((memory) => arena.addSlab(memory)),
      [true, true, false, false],
    );
    assert.equal(arena.stats.spareBytes, 2 * SLAB_BYTES);
    // The first MiB of a class lies in small slabs.
    for (let i = 0; i < 1024; i++) arena.allocate(1024);
    const buffers = new Set(Array.from({ length: 3072 }, () => arena.buffer(arena.allocate(1024))));
    assert.equal(arena.stats.reservedBytes, 4 * SLAB_BYTES);
    const used = [...buffers].map(({ buffer }) => added.indexOf(buffer as SharedArrayBuffer));
    assert.deepEqual(used, [1, 0, -1]);
  });

  it('reuses freed blocks before it allocates more memory', () => {
    const arena = new Arena();
    const allocateAll = (): number[] => Array.from({ length: 50_000 }, () => arena.allocate(200));
    const first = allocateAll();
    const reserved = arena.stats.reservedBytes;
    for (let i = 0; i < first.length; i += 2) arena.free(first[i]!);
    for (let i = 0; i < first.length; i += 2) arena.allocate(200);
    assert.equal(arena.stats.reservedBytes, reserved);
  });

  it('reuses an empty slab for blocks of another size', () => {
    const arena = new Arena();
    for (let i = 0; i < 1024; i++) arena.allocate(1000);
    const small = Array.from({ length: 20_000 }, () => arena.allocate(100));
    for (const address of small) arena.free(address);
    const reserved = arena.stats.reservedBytes;
    for (let i = 0; i < 1000; i++) arena.allocate(1000);
    assert.equal(arena.stats.reservedBytes, reserved);
  });

  it('returns memory to the system when much is free', () => {
    const arena = new Arena();
    const blocks = Array.from({ length: 200 }, () => arena.allocate(100_000));
    const full = arena.stats;
    assert.ok(full.slabs >= 20);
    for (const address of blocks) arena.free(address);
    assert.ok(arena.reservedBytes < 10 * SLAB_BYTES, `${arena.reservedBytes} bytes are kept`);
    arena.drainSparse();
    arena.releaseSpare();
    assert.equal(arena.reservedBytes, 2 * SLAB_BYTES);
  });

  it('allocates no memory for the only block of a class that comes and goes', () => {
    const arena = new Arena();
    const first = arena.allocate(100);
    const buffer = arena.buffer(first);
    arena.free(first);
    assert.equal(arena.buffer(arena.allocate(100)), buffer);
  });

  it('allocates a separate buffer for a large block, and releases it with the block', () => {
    const arena = new Arena();
    const address = arena.allocate(3 * SLAB_BYTES);
    assert.equal(arena.buffer(address).length, 3 * SLAB_BYTES);
    assert.equal(arena.offset(address), 0);
    arena.free(address);
    assert.equal(arena.stats.reservedBytes, 0);
    assert.equal(arena.allocate(2 * SLAB_BYTES), address);
  });

  it('wastes at most an eighth of the size of a block', () => {
    const arena = new Arena();
    for (let bytes = 129; bytes < 130_000; bytes += 997) {
      const before = arena.stats.usedBytes;
      const address = arena.allocate(bytes);
      const block = arena.stats.usedBytes - before;
      assert.ok(block <= bytes * 1.125 + 16, `${bytes} bytes take ${block}`);
      arena.free(address);
    }
  });

  it('fits returns true when the size would get a block of the same kind', () => {
    const arena = new Arena();
    const small = arena.allocate(200);
    assert.ok(arena.fits(small, 193));
    assert.ok(arena.fits(small, 208));
    assert.ok(!arena.fits(small, 209));
    assert.ok(!arena.fits(small, 192));
    assert.ok(!arena.fits(small, 500_000));
    const large = arena.allocate(800_000);
    assert.ok(arena.fits(large, 800_000));
    assert.ok(arena.fits(large, 700_000));
    assert.ok(!arena.fits(large, 699_999));
    assert.ok(!arena.fits(large, 800_001));
    assert.ok(!arena.fits(large, 200));
  });

  it('rejects the free of a block when its slab is not in use', () => {
    const arena = new Arena();
    const address = arena.allocate(100);
    arena.free(address);
    assert.throws(() => arena.free(address), /in use/);
  });
});
