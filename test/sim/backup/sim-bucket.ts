/** A bucket in memory. Time and faults come from `around`. */

import { createHash } from 'node:crypto';
import { BackupError } from '../../../backup/backup-error.ts';
import type { Bucket, ListedObject, Versioned } from '../../../backup/ports.ts';
import type { Chunks } from '../../../storage/ports.ts';

export type RequestKind = 'get' | 'getRange' | 'put' | 'putIf' | 'remove' | 'list';
export type BucketRequest = {
  readonly kind: RequestKind;
  /** The prefix, for a list. */
  readonly key: string;
  readonly isWrite: boolean;
};

/**
 * Carries a request to the store, where `perform` is its atomic effect. An outage throws before
 * `perform`, a lost reply after it, and a late write throws and calls it later.
 */
export type Around = <T>(request: BucketRequest, perform: () => T) => Promise<T>;

export type IfMatch = Readonly<Record<'quoted' | 'unquoted', 'obeys' | 'rejects' | 'ignores'>>;

export const AS_CEPH: IfMatch = { quoted: 'rejects', unquoted: 'obeys' };

export class SimBucket implements Bucket {
  readonly url: string = 's3://bucket/prod';
  readonly objects: Map<string, Buffer>;
  /** Requests that were begun. Each page of a list is one. */
  requests: Record<RequestKind, number> = zeros();
  /** Content that the store has received or sent. */
  bytes: Record<RequestKind, number> = zeros();
  ignoresConditions = false;
  /** What the store does with a version in a condition, by its spelling. */
  ifMatch: IfMatch = { quoted: 'obeys', unquoted: 'rejects' };
  pageSize = 1000;
  around: Around = async (_request, perform) => perform();

  /** @param objects those of another instance, for a second client with its own faults */
  constructor(objects: Map<string, Buffer> = new Map()) {
    this.objects = objects;
  }

  resetCounters(): void {
    this.requests = zeros();
    this.bytes = zeros();
  }

  get(key: string): Promise<Versioned | null> {
    return this.#request('get', key, () => {
      const bytes = this.objects.get(key);
      if (bytes === undefined) return null;
      this.bytes.get += bytes.length;
      return { bytes: Buffer.from(bytes), version: versionOf(bytes) };
    });
  }

  getRange(key: string, offset: number, length: number): Promise<Buffer | null> {
    return this.#request('getRange', key, () => {
      const part = this.objects.get(key)?.subarray(offset, offset + length);
      if (part === undefined) return null;
      this.bytes.getRange += part.length;
      return Buffer.from(part);
    });
  }

  async put(key: string, chunks: Chunks): Promise<void> {
    const parts: Buffer[] = [];
    for await (const chunk of chunks) parts.push(Buffer.from(chunk));
    const bytes = Buffer.concat(parts);
    await this.#request('put', key, () => {
      this.bytes.put += bytes.length;
      this.objects.set(key, bytes);
    });
  }

  putIf(key: string, bytes: Buffer, expected: string | null): Promise<string | null> {
    const sent = Buffer.from(bytes);
    return this.#request('putIf', key, () => {
      this.bytes.putIf += sent.length;
      const present = this.objects.get(key);
      const version = present === undefined ? null : versionOf(present);
      if (!this.ignoresConditions && !this.#accepts(expected, version)) return null;
      this.objects.set(key, sent);
      return versionOf(sent);
    });
  }

  async remove(key: string): Promise<void> {
    await this.#request('remove', key, () => this.objects.delete(key));
  }

  async *list(prefix: string, after: string): AsyncIterable<ListedObject> {
    for (let last = after; ;) {
      const page = await this.#request('list', prefix, () => this.#page(prefix, last));
      yield* page;
      if (page.length < this.pageSize) return;
      last = (page.at(-1) as ListedObject).key;
    }
  }

  #accepts(expected: string | null, version: string | null): boolean {
    if (expected === null) return version === null;
    const isQuoted = expected.startsWith('"');
    const habit = this.ifMatch[isQuoted ? 'quoted' : 'unquoted'];
    if (habit !== 'obeys') return habit === 'ignores';
    return version === (isQuoted ? expected : `"${expected}"`);
  }

  #page(prefix: string, after: string): ListedObject[] {
    return [...this.objects.keys()]
      .filter((key) => key.startsWith(prefix) && key > after)
      .sort()
      .slice(0, this.pageSize)
      .map((key) => ({ key, bytes: (this.objects.get(key) as Buffer).length }));
  }

  #request<T>(kind: RequestKind, key: string, perform: () => T): Promise<T> {
    this.requests[kind] += 1;
    const isWrite = kind === 'put' || kind === 'putIf' || kind === 'remove';
    return this.around({ kind, key, isWrite }, perform);
  }
}

/** The error of a request that gets no answer. */
export function outage({ kind, key }: BucketRequest): BackupError {
  return new BackupError('UNAVAILABLE', `${kind} of ${key} failed: the store does not answer`);
}

/** As with an ETag, the same content has the same version, whenever it was written. */
function versionOf(bytes: Buffer): string {
  return `"${createHash('md5').update(bytes).digest('hex')}"`;
}

function zeros(): Record<RequestKind, number> {
  return { get: 0, getRange: 0, put: 0, putIf: 0, remove: 0, list: 0 };
}
