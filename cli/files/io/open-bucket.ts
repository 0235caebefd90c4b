import { isBackupError } from '../../../backup/backup-error.ts';
import { parseBucketUrl } from '../../../backup/bucket-url.ts';
import { S3Bucket } from '../../../backup/io/s3-bucket.ts';
import type { Bucket } from '../../../backup/ports.ts';
import { InvocationError } from '../../command/exit.ts';

/** Implements `DiskPorts.openBucket`. */
export async function openBucket(url: string): Promise<Bucket> {
  const place = parseBucketUrl(url);
  if (typeof place === 'string') throw new InvocationError(`invalid S3 URL: ${place}`);
  return S3Bucket.open(place).catch((cause: unknown) => {
    throw isBackupError(cause, 'UNUSABLE') ? new InvocationError(cause.message, { cause }) : cause;
  });
}
