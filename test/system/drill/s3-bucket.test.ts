import assert from 'node:assert/strict';
import { after, afterEach, before, describe } from 'node:test';
import { ListMultipartUploadsCommand } from '@aws-sdk/client-s3';
import { PART_BYTES } from '../../../backup/io/s3-bucket.ts';
import { openBucket } from '../../../cli/files/io/open-bucket.ts';
import { assertLoopbackOnly, enterLoopbackOnly } from '../../compat/apps/loopback-only.ts';
import {
  ObjectStore,
  type StoreName,
  skipWithoutStore,
  USABLE_STORES,
} from '../../support/object-store.ts';
import { type Quirks, testBucket } from '../../unit/backup/bucket-conformance.ts';

const QUIRKS: Partial<Record<StoreName, Quirks>> = {
  MinIO: { matchesMissing: true },
  Ceph: { needsUnquoted: true, failsLosers: true },
};
const skip = enterLoopbackOnly();

for (const name of USABLE_STORES) {
  describe(`S3Bucket on ${name}`, { skip: skip || skipWithoutStore(name) }, () => {
    let store: ObjectStore;
    let prefix = 'p'.repeat(30);
    before(async () => {
      assertLoopbackOnly();
      store = await ObjectStore.start(name);
    });
    afterEach(async () => {
      const list = new ListMultipartUploadsCommand({ Bucket: 'bucket' });
      assert.deepEqual((await store.client.send(list)).Uploads ?? [], []);
    });
    after(() => store?.stop());

    testBucket(
      () => {
        // The keys of all earlier tests begin with it, and must not show.
        prefix = prefix.slice(1);
        return openBucket(`s3://bucket/${prefix}`);
      },
      PART_BYTES,
      QUIRKS[name],
    );
  });
}
