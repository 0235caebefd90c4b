import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseBucketUrl } from '../../../backup/bucket-url.ts';
import { Random } from '../../support/random.ts';

test('final slashes do not change the place, and nothing is decoded', () => {
  for (const end of ['', '/', '//']) {
    assert.deepEqual(parseBucketUrl(`S3://b.c${end}`), {
      url: 's3://b.c',
      bucket: 'b.c',
      prefix: '',
    });
    const url = 's3://b/x y/%41';
    assert.deepEqual(parseBucketUrl(url + end), { url, bucket: 'b', prefix: 'x y/%41/' });
  }
});

test('an invalid URL gets the right form, and is not quoted', () => {
  for (const text of [
    '/b',
    '//',
    '//k:secret@b',
    '//k:a/secret@b',
    '//h:9000',
    '//b/?',
    '//b/..',
  ]) {
    const problem = String(parseBucketUrl(`s3:${text}/secret`));
    assert.match(problem, /; write s3:\/\/bucket\/prefix/, text);
    assert.doesNotMatch(problem, /secret/);
  }
});

test('an accepted URL is stable, and normalization does not change its path', () => {
  const random = new Random(1);
  let acceptedCount = 0;
  for (let round = 0; round < 5000; round += 1) {
    const units = Array.from({ length: random.below(9) }, () => random.pick([...'aab//..\\?:\n']));
    const place = parseBucketUrl(`s3://${units.join('')}`);
    if (typeof place === 'string') continue;
    acceptedCount += 1;
    assert.deepEqual(parseBucketUrl(place.url), place);
    const path = `/${place.bucket}/${place.prefix}key`;
    assert.equal(new URL(`http://localhost${path}`).pathname.replaceAll('//', '/'), path);
  }
  assert(acceptedCount > 100);
});
