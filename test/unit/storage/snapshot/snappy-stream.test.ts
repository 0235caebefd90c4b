import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { decompressedLength } from '@stablelib/snappy';
import {
  SnappyError,
  snappyCompressed,
  snappyDecompressed,
} from '../../../../storage/snapshot/snappy-stream.ts';
import { Random } from '../../../support/random.ts';
import { vector } from '../snapshot-fixtures.ts';

async function* chunksOf(bytes: Buffer, chunkBytes: number): AsyncGenerator<Buffer> {
  for (let at = 0; at < bytes.length; at += chunkBytes) yield bytes.subarray(at, at + chunkBytes);
}

async function encodeStream(data: Buffer, chunkBytes = data.length): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of snappyCompressed(chunksOf(data, chunkBytes))) chunks.push(chunk);
  return Buffer.concat(chunks);
}

async function decodeStream(stream: Buffer, chunkBytes = stream.length): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const it of snappyDecompressed(chunksOf(stream, chunkBytes))) {
    chunks.push(Buffer.from(it));
  }
  return Buffer.concat(chunks);
}

/** Decodes a stream of these blocks. */
async function decodeBlocks(...hexes: string[]): Promise<Buffer> {
  const blocks = hexes.map((hex) => Buffer.from(hex.replaceAll(' ', ''), 'hex'));
  const framed = blocks.flatMap((it) => [Buffer.of(0, 0, it.length >> 8, it.length & 0xff), it]);
  return await decodeStream(Buffer.concat([await encodeStream(Buffer.alloc(0)), ...framed]));
}

/** Returns data from noise to repetition, with sizes around the limits of the format. */
function* samples(): Generator<Buffer> {
  const random = Random.withState(7);
  for (const bytes of [0, 1, 3, 4, 15, 16, 17, 59, 60, 61, 64, 65, 255, 256, 257, 5000]) {
    yield Buffer.alloc(bytes, 'a');
    yield Buffer.from(Array.from({ length: bytes }, () => random.below(256)));
    yield Buffer.from(Array.from({ length: bytes }, () => 97 + random.below(3)));
  }
  for (const bytes of [65_535, 65_536, 65_537, 600_000]) {
    const words = Array.from({ length: bytes / 4 }, () => `w${random.below(900)} `).join('');
    yield Buffer.from(words).subarray(0, bytes);
    yield Buffer.alloc(bytes);
  }
}

describe('a snappy block', () => {
  it('is small when the data repeats', async () => {
    const text = Buffer.from('/some/path/of/a/znode '.repeat(1000));
    assert.ok((await encodeStream(text)).length < text.length / 15);
  });

  /** Blocks that were written by hand from the description of the format. */
  const BLOCKS: readonly [what: string, hex: string, data: string][] = [
    ['nothing', '00', ''],
    ['a literal', '03 08 616263', 'abc'],
    ['a literal with its length in a byte', '03 f0 02 616263', 'abc'],
    ['a literal with its length in 2 bytes', '03 f4 0200 616263', 'abc'],
    ['a literal with its length in 3 bytes', '03 f8 020000 616263', 'abc'],
    ['a literal with its length in 4 bytes', '03 fc 02000000 616263', 'abc'],
    ['a copy with a short offset', '07 08 616263 01 03', 'abcabca'],
    ['a copy with an offset of 2 bytes', '06 08 616263 0a 0300', 'abcabc'],
    ['a copy with an offset of 4 bytes', '06 08 616263 0b 03000000', 'abcabc'],
    ['a copy that overlaps itself', '05 00 61 01 01', 'aaaaa'],
  ];
  for (const [what, hex, data] of BLOCKS) {
    it(`may contain ${what}`, async () => {
      assert.equal(String(await decodeBlocks(hex)), data);
    });
  }

  const BAD_BLOCKS: readonly [what: string, hex: string, says?: RegExp][] = [
    ['no length', '', /the length of a block is 0/],
    ['an unterminated length', '80', /does not state a size/],
    ['a length of six bytes', 'ffffffffff00', /does not state a size/],
    ['a length that overflows to 3', '8380808010 08 616263', /does not state a size/],
    ['a length just above the limit', '818040 08 616263', /does not state a size/],
    ['a length of a gigabyte', '8080808004 08 616263', /does not state a size/],
    ['a truncated literal', '03 08 6162'],
    ['a literal without its length', '03 f4 02'],
    ['a literal whose length overflows to 0', '03 fc ffffffff 08 616263'],
    ['a literal whose length overflows to -5', '03 fc faffffff 61'],
    ['a truncated copy', '07 08 616263 01'],
    ['a truncated long copy', '07 08 616263 0a 03'],
    ['a truncated very long copy', '07 08 616263 0b 030000'],
    ['a copy from before the start', '07 08 616263 01 04'],
    ['a copy with offset 0', '07 08 616263 01 00'],
    ['a copy whose offset overflows', '06 08 616263 0b ffffffff'],
    ['a copy that is too long', '06 08 616263 01 03'],
    ['a literal that is too long', '02 08 616263'],
    ['too little data', '09 08 616263'],
  ];
  for (const [what, hex, message = /a block is invalid/] of BAD_BLOCKS) {
    it(`is rejected with ${what}`, async () => {
      // The data of the first block is out of reach for the copies of the second.
      const decoded = decodeBlocks('03 08 616263', hex);
      await assert.rejects(decoded, { name: 'SnappyError', offset: 25, message });
    });
  }

  it('is rejected or has its stated size when it is damaged', async () => {
    const random = Random.withState(3);
    const data = Buffer.from('/a/path and some data, /a/path and more of it'.repeat(20));
    const good = await encodeStream(data);
    for (let round = 0; round < 3000; round++) {
      const bad = Buffer.from(good);
      for (let flips = random.below(4); flips >= 0; flips--) {
        // The first 22 bytes are the header and the two lengths.
        bad[22 + random.below(bad.length - 22)] = random.below(256);
      }
      const result = await decodeStream(bad).catch((error: Error) => error);
      if (result instanceof Error) assert.ok(result instanceof SnappyError, String(result));
      else assert.equal(result.length, data.length);
    }
  });
});

describe('a stream of snappy-java', () => {
  const raw = vector('snapshots/mixed.raw');
  const recorded = vector('snapshots/mixed.snappy');

  it('that snappy-java 1.1.10.5 wrote is read in chunks of any size', async () => {
    for (const chunkBytes of [recorded.length, 1, 7, 1000, 32_768]) {
      assert.ok((await decodeStream(recorded, chunkBytes)).equals(raw));
    }
  });

  it('has the same header and blocks as that of snappy-java', async () => {
    const ours = await encodeStream(raw, raw.length);
    assert.deepEqual(ours.subarray(0, 16), recorded.subarray(0, 16));
    assert.deepEqual(dataSizes(ours), dataSizes(recorded));
  });

  it('returns the data for any chunk sizes', async () => {
    const random = Random.withState(5);
    for (const data of samples()) {
      for (let round = 0; round < 3; round++) {
        const stream = await encodeStream(data, 1 + random.below(data.length + 1));
        assert.ok((await decodeStream(stream, 1 + random.below(stream.length))).equals(data));
      }
    }
  });

  it('is rejected when it is truncated anywhere except between blocks', async () => {
    const ends = new Set(blockEnds(recorded));
    for (let bytes = 0; bytes < recorded.length; bytes += bytes < 100 ? 1 : 97) {
      const read = decodeStream(recorded.subarray(0, bytes), 4096);
      if (ends.has(bytes)) await assert.doesNotReject(read);
      else await assert.rejects(read, /the stream ends after/);
    }
  });

  const BAD: readonly [what: string, at: number, value: number, says: RegExp][] = [
    ['another magic', 0, 0x504b0304, /begins with 504b0304/],
    ['a later version', 12, 2, /not the header of snappy-java/],
    ['a block of negative length', 16, -1, /the length of a block is -1/],
    ['a block of two gigabytes', 16, 0x7fff_ffff, /the length of a block is 2147483647/],
    ['a block of much data', 20, -1, /does not state a size/],
  ];
  for (const [what, at, value, says] of BAD) {
    it(`is rejected with ${what}`, async () => {
      const bad = Buffer.from(recorded);
      bad.writeInt32BE(value, at);
      await assert.rejects(decodeStream(bad, 100), says);
    });
  }

  it('reports the offset of a damaged block', async () => {
    const [, secondBlock] = blockEnds(recorded);
    const bad = Buffer.from(recorded);
    bad[secondBlock! + 4] = 0xff;
    bad[secondBlock! + 5] = 0xff;
    bad[secondBlock! + 6] = 0;
    await assert.rejects(
      decodeStream(bad, 5000),
      (error) => error instanceof SnappyError && error.offset === secondBlock,
    );
  });
});

/** Returns the offsets at which the header and the blocks end. */
function blockEnds(stream: Buffer): number[] {
  const ends = [16];
  for (let at = 16; at < stream.length; ends.push(at)) at += 4 + stream.readInt32BE(at);
  return ends;
}

function dataSizes(stream: Buffer): number[] {
  return blockEnds(stream)
    .slice(0, -1)
    .map((at) => decompressedLength(stream.subarray(at + 4)));
}
