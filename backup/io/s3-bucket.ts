import { createHash } from 'node:crypto';
import {
  AbortMultipartUploadCommand,
  type CompletedPart,
  CompleteMultipartUploadCommand,
  CreateMultipartUploadCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  type GetObjectCommandOutput,
  ListObjectsV2Command,
  PutObjectCommand,
  UploadPartCommand,
} from '@aws-sdk/client-s3';
import { readLimited } from '../../lib/read-limited.ts';
import type { Chunks } from '../../storage/ports.ts';
import type { BucketUrl } from '../bucket-url.ts';
import type { Bucket, ListedObject, Versioned } from '../ports.ts';
import { type Attempt, S3Connection, type S3Limits } from './s3-connection.ts';
import { isOutage, type S3Action, type S3Failure, statusOf } from './s3-failure.ts';

/** The memory of an upload. S3 takes 10,000 parts of at least 5 MiB, so this allows 78 GiB. */
export const PART_BYTES: number = 8 << 20;

/** A bucket of Amazon S3, or of a compatible store. Importing this file loads AWS's SDK. */
export class S3Bucket implements Bucket {
  readonly url: string;
  readonly #place: BucketUrl;
  readonly #connection: S3Connection;

  private constructor(place: BucketUrl, connection: S3Connection) {
    this.url = place.url;
    this.#place = place;
    this.#connection = connection;
  }

  /** Sends nothing to the store. @throws BackupError UNUSABLE if the endpoint is invalid */
  static async open(place: BucketUrl, limits?: S3Limits): Promise<S3Bucket> {
    return new S3Bucket(place, await S3Connection.open(limits));
  }

  get(key: string): Promise<Versioned | null> {
    return this.#request('GetObject', key, this.#reading(key));
  }

  getRange(key: string, offset: number, length: number): Promise<Buffer | null> {
    // HTTP has no empty range.
    const Range = `bytes=${offset}-${offset + Math.max(length, 1) - 1}`;
    return this.#request('GetObject', key, async (client, options) => {
      try {
        const command = new GetObjectCommand({ ...this.#object(key), Range });
        const reply = await client.send(command, options);
        const isRange =
          reply.ContentRange?.startsWith(`bytes ${offset}-`) ??
          (reply.ContentLength ?? Infinity) <= (offset === 0 ? length : 0);
        if (!isRange) throw new Error('it ignores the Range header');
        return (await bodyOf(reply)).subarray(0, length);
      } catch (error) {
        const failure = error as S3Failure;
        return statusOf(failure) === 416 ? Buffer.alloc(0) : nullIfMissing(failure);
      }
    });
  }

  async put(key: string, chunks: Chunks): Promise<void> {
    const object = this.#object(key);
    const write = <T>(attempt: Attempt<T>) => this.#request('PutObject', key, attempt);
    const Parts: CompletedPart[] = [];
    let UploadId: string | undefined;
    try {
      for await (const { bytes, isLast } of partsOf(chunks)) {
        const input = { ...object, ...withChecksum(bytes) };
        if (isLast && UploadId === undefined) {
          await write(async (client, options) =>
            required((await client.send(new PutObjectCommand(input), options)).ETag, 'ETag'),
          );
          return;
        }
        UploadId ??= await write(async (client, options) => {
          const reply = await client.send(new CreateMultipartUploadCommand(object), options);
          return required(reply.UploadId, 'UploadId');
        });
        const PartNumber = Parts.length + 1;
        const part = new UploadPartCommand({ ...input, UploadId, PartNumber });
        const { ETag } = await write((client, options) => client.send(part, options));
        Parts.push({ ETag, PartNumber });
      }
      const upload = { ...object, UploadId, MultipartUpload: { Parts } };
      await write(async (client, options) => {
        const reply = await client.send(new CompleteMultipartUploadCommand(upload), options);
        return required(reply.ETag, 'ETag');
      });
    } catch (error) {
      if (UploadId === undefined) throw error;
      // If this fails too, the parts are left to the bucket's lifecycle rule.
      const abort = new AbortMultipartUploadCommand({ ...object, UploadId });
      await Promise.allSettled([
        this.#request('AbortMultipartUpload', key, (client, options) =>
          client.send(abort, options),
        ),
      ]);
      throw error;
    }
  }

  putIf(key: string, bytes: Buffer, expected: string | null): Promise<string | null> {
    const condition = expected === null ? { IfNoneMatch: '*' } : { IfMatch: expected };
    const input = { ...this.#object(key), ...withChecksum(bytes), ...condition };
    let unanswered: S3Failure | null = null;
    return this.#request('PutObjectIf', key, async (client, options) => {
      try {
        return required((await client.send(new PutObjectCommand(input), options)).ETag, 'ETag');
      } catch (error) {
        const failure = error as S3Failure;
        if (isOutage(failure)) unanswered = failure;
        if (statusOf(failure) !== 412 && failure.name !== 'NoSuchKey') throw failure;
        if (unanswered === null) return null;
        // An earlier attempt may have taken effect, even if the object has changed again since.
        const found = await this.#reading(key)(client, options);
        if (found?.bytes.equals(bytes)) return found.version;
        throw unanswered;
      }
    });
  }

  async remove(key: string): Promise<void> {
    await this.#request('DeleteObject', key, (client, options) =>
      client.send(new DeleteObjectCommand(this.#object(key)), options).catch(nullIfMissing),
    );
  }

  async *list(prefix: string, after: string): AsyncIterable<ListedObject> {
    const root = this.#place.prefix;
    let token: string | undefined;
    do {
      const command = new ListObjectsV2Command({
        Bucket: this.#place.bucket,
        Prefix: root + prefix,
        StartAfter: token === undefined && after >= prefix && after ? root + after : undefined,
        ContinuationToken: token,
      });
      const page = await this.#request('ListBucket', prefix, async (client, options) => {
        const reply = await client.send(command, options);
        const hasMore = required(reply.IsTruncated, 'IsTruncated');
        const next = hasMore ? required(reply.NextContinuationToken, 'next page') : undefined;
        return { objects: reply.Contents ?? [], next };
      });
      for (const { Key = '', Size = 0 } of page.objects) {
        // With StartAfter, SeaweedFS 4.18 also returns keys that lack the prefix.
        if (!Key.startsWith(root + prefix) || Key <= root + after) continue;
        // Consoles and some stores represent a folder by an empty object.
        if (!Key.endsWith('/')) yield { key: Key.slice(root.length), bytes: Size };
      }
      token = page.next;
    } while (token !== undefined);
  }

  #reading(key: string): Attempt<Versioned | null> {
    return async (client, options) => {
      const command = new GetObjectCommand(this.#object(key));
      const reply = await client.send(command, options).catch(nullIfMissing);
      return reply && { bytes: await bodyOf(reply), version: required(reply.ETag, 'ETag') };
    };
  }

  #object(key: string): { Bucket: string; Key: string } {
    return { Bucket: this.#place.bucket, Key: this.#place.prefix + key };
  }

  #request<T>(action: S3Action, key: string, attempt: Attempt<T>): Promise<T> {
    return this.#connection.request(action, `${this.url}/${key}`, attempt);
  }
}

/** Yields at least one part. Each is valid until the next is requested. */
async function* partsOf(chunks: Chunks): AsyncIterable<{ bytes: Buffer; isLast: boolean }> {
  const part = Buffer.allocUnsafe(PART_BYTES);
  let filled = 0;
  for await (const chunk of chunks) {
    for (let offset = 0; offset < chunk.length;) {
      if (filled === PART_BYTES) {
        yield { bytes: part, isLast: false };
        filled = 0;
      }
      const copied = chunk.copy(part, filled, offset);
      filled += copied;
      offset += copied;
    }
  }
  yield { bytes: part.subarray(0, filled), isLast: true };
}

function withChecksum(bytes: Buffer): { Body: Buffer; ContentMD5: string } {
  return { Body: bytes, ContentMD5: createHash('md5').update(bytes).digest('base64') };
}

/** Rejects if the body is cut short. */
async function bodyOf(reply: GetObjectCommandOutput): Promise<Buffer> {
  return readLimited(reply.Body as Chunks, Infinity);
}

/** Status 404 is not enough: a missing bucket or a proxy must not look like an empty backup. */
function nullIfMissing(failure: S3Failure): null {
  if (failure.name === 'NoSuchKey') return null;
  throw failure;
}

/** The SDK accepts any reply with status 200, also from a server that is not a store. */
function required<T>(value: T | undefined, name: string): T {
  if (value === undefined || value === '') throw new Error(`its reply has no ${name}`);
  return value;
}
