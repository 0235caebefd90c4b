import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isValidStatsData, StatsTrack } from '../../../../storage/tree/stats-track.ts';
import { Random } from '../../../support/random.ts';

function parse(text: string | null): StatsTrack {
  return new StatsTrack(text === null ? null : Buffer.from(text));
}

describe('StatsTrack', () => {
  // Texts, and the result when they are read and written again. Checked against
  // org.apache.zookeeper.StatsTrack of 3.9.5.
  const cases: [string | null, string][] = [
    ['', 'count=-1,bytes=-1'],
    [null, 'count=-1,bytes=-1'],
    ['count=4,bytes=5', 'count=4,bytes=5'],
    ['bytes=5,count=4', 'count=4,bytes=5'],
    ['count=4,bytes=5=;byteHardLimit=6', 'count=4,bytes=5=;byteHardLimit=6'],
    [
      'count=4,bytes=5=;countHardLimit=7;byteHardLimit=6',
      'count=4,bytes=5=;byteHardLimit=6;countHardLimit=7',
    ],
    ['count=4;bytes=5', 'count=4,bytes=5'],
    ['count=4', 'count=4,bytes=-1'],
    ['count==4', 'count=-1,bytes=-1'],
    ['count=+4,bytes=007', 'count=4,bytes=7'],
    ['count=-0,bytes=-12', 'count=0,bytes=-12'],
    ['count=1,bytes=9223372036854775807', 'count=1,bytes=9223372036854775807'],
    ['count=1,count=2,bytes=3', 'count=2,bytes=3'],
    ['zebra=1,count=2', 'count=2,bytes=-1=;zebra=1'],
  ];
  for (const [text, written] of cases) {
    it(`reads ${JSON.stringify(text)}`, () => assert.equal(parse(text).toString(), written));
  }

  it('returns limits and usage', () => {
    const stats = parse('count=4,bytes=5=;byteHardLimit=6;countHardLimit=7');
    assert.deepEqual(
      [stats.count, stats.bytes, stats.byteHardLimit, stats.countHardLimit],
      [4, 5, 6, 7],
    );
    assert.deepEqual([parse('').byteHardLimit, parse('').countHardLimit], [-1, -1]);
  });

  it('changes usage', () => {
    const stats = parse('count=4,bytes=5=;byteHardLimit=6');
    stats.count += 2;
    stats.bytes -= 10;
    assert.equal(stats.toString(), 'count=6,bytes=-5=;byteHardLimit=6');
  });

  it('ignores malformed pairs, and those beyond 512 bytes', () => {
    const text = `count=5,count=,bytes=9223372036854775808${','.repeat(512)}count=6`;
    assert.equal(parse(text).toString(), 'count=5,bytes=-1');
  });

  it('writes a valid text with the same values, whatever it has read', () => {
    const random = new Random(1);
    const parts = ['count', 'bytes', 'é', '=', '=', ',', ';', '-', '+', '0', '7', '9'.repeat(18)];
    for (let run = 0; run < 2000; run++) {
      const text = Array.from({ length: random.below(12) }, () => random.pick(parts)).join('');
      const written = parse(text).toBytes();
      assert.ok(isValidStatsData(written), text);
      assert.deepEqual(new StatsTrack(written).toBytes(), written, text);
    }
  });

  for (const text of ['count', 'count=x,bytes=1', ',,count=', '=', 'count=1.5', '\u00ff=\u0000']) {
    it(`accepts ${JSON.stringify(text)}`, () => assert.ok(parse(text).toString()));
  }
});
