import { SimBucket } from '../../sim/backup/sim-bucket.ts';
import { testBucket } from './bucket-conformance.ts';

testBucket(async () => new SimBucket(), 200_000);
