import { Chroot } from '../../client/chroot.ts';
import { multi } from '../../client/multi.ts';
import * as operations from '../../client/operations.ts';
import { CreateMode } from '../../protocol/create-mode.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import { CREATED, DATA_BYTES, KEY_COUNT, KEYS, MAX_CREATED, NAMES } from './bench-paths.ts';

/** What the requests of a load do. */
export type Operation = 'get' | 'set' | 'mixed' | 'create' | 'createMany' | 'getChildren';

/** Encodes the requests of a load, for all its connections. */
export type RequestSource = {
  /** Length of the longest request. */
  readonly maxFrameBytes: number;
  /** Number of operations in a request; more than 1 in a multi. */
  readonly operationsPerRequest: number;
  readonly isMulti: boolean;
  /** Writes the next request, and returns its end; returns `at` if there are no more. */
  write(target: Buffer, at: number, xid: number): number;
};

export type SourceOptions = {
  /** Path of the run's own znode, as the server uses it. */
  readonly root: string;
  /** Number of znodes that `createMany` creates. */
  readonly znodeCount: number;
  /** Length of the data of the keys. */
  readonly dataBytes: number;
  /** ACL of the znodes that are created. */
  readonly acl: readonly ACL[];
  /** Whether to use the requests of ClickHouse Keeper. Default false. */
  readonly hasKeeperRequests?: boolean;
};

/** Digits of the number in a path, which `#` stands for. */
const DIGIT_COUNT = 8;
/** A number in one name, or in the names of a znode and its parent. */
const PLACEHOLDER = /\/(?:#{8}|#{5}\/#{3})/g;
const XID_AT = 4;
const ZERO = 0x30;

/** Operations in a multi. */
export const MULTI_SIZE = 50;
/** Share of writes in the mixed load. */
const WRITE_PERCENT = 10;
const DATA = Buffer.alloc(DATA_BYTES, 'x');

export function createSource(
  operation: Operation,
  { root, znodeCount, dataBytes, acl }: SourceOptions,
): RequestSource {
  const keys = pathOf(`${root}/${KEYS}/########`);
  const get = operations.getData(keys, null).frame;
  const set = operations.setData(keys, { data: Buffer.alloc(dataBytes, 'x'), version: -1 }).frame;
  switch (operation) {
    case 'get':
      return new KeySource(get, get);
    case 'set':
      return new KeySource(set, set);
    case 'mixed':
      return new KeySource(get, set);
    case 'getChildren': {
      const { frame } = operations.getChildren(pathOf(`${root}/${NAMES}`), null);
      return new KeySource(frame, frame);
    }
    case 'create': {
      const path = pathOf(`${root}/${CREATED}/########`);
      const facts = { data: DATA, acl, mode: CreateMode.PERSISTENT, ttlMs: 0 };
      return new CreateSource(operations.create(path, facts).frame, MAX_CREATED, 1);
    }
    case 'createMany': {
      const path = `${root}/${CREATED}/#####/###`;
      const ops = Array.from({ length: MULTI_SIZE }, () => ({
        kind: 'create' as const,
        path,
        data: DATA,
        acl,
      }));
      return new CreateSource(multi(ops, new Chroot('')).frame, znodeCount, MULTI_SIZE);
    }
  }
}

function pathOf(path: string): operations.RequestPath {
  return { client: path, server: path };
}

/** Reads and writes existing znodes at random. */
class KeySource implements RequestSource {
  readonly #read: FrameTemplate;
  readonly #write: FrameTemplate;
  readonly maxFrameBytes: number;
  readonly operationsPerRequest = 1;
  readonly isMulti = false;
  /** State of a linear congruential generator, the same in every run. */
  #random = 1;

  constructor(read: Buffer, write: Buffer) {
    this.#read = new FrameTemplate(read);
    this.#write = new FrameTemplate(write);
    this.maxFrameBytes = Math.max(read.length, write.length);
  }

  write(target: Buffer, at: number, xid: number): number {
    const isWrite = this.#below(100) < WRITE_PERCENT;
    const template = isWrite ? this.#write : this.#read;
    return template.write(target, at, xid, this.#below(KEY_COUNT));
  }

  #below(limit: number): number {
    this.#random = (Math.imul(this.#random, 1664525) + 1013904223) >>> 0;
    return Math.floor((this.#random / 0x1_0000_0000) * limit);
  }
}

/** Creates znodes whose names are consecutive numbers. */
class CreateSource implements RequestSource {
  readonly #template: FrameTemplate;
  readonly #znodeCount: number;
  readonly operationsPerRequest: number;
  readonly maxFrameBytes: number;
  readonly isMulti: boolean;
  #createdCount = 0;

  constructor(frame: Buffer, znodeCount: number, operationsPerRequest: number) {
    this.#template = new FrameTemplate(frame);
    this.#znodeCount = znodeCount;
    this.operationsPerRequest = operationsPerRequest;
    this.maxFrameBytes = frame.length;
    this.isMulti = operationsPerRequest > 1;
  }

  write(target: Buffer, at: number, xid: number): number {
    const first = this.#createdCount;
    if (first + this.operationsPerRequest > this.#znodeCount) return at;
    this.#createdCount += this.operationsPerRequest;
    return this.#template.write(target, at, xid, first);
  }
}

/**
 * An encoded request that is copied for each use, so that only its xid and the numbers in its paths
 * are written.
 */
class FrameTemplate {
  readonly #frame: Buffer;
  /** Places of the digits, most significant first, path after path. */
  readonly #digitsAt: readonly number[];

  /** @param frame a whole frame; in its paths `########` or `#####/###` stands for a number */
  constructor(frame: Buffer) {
    this.#frame = frame;
    this.#digitsAt = [...frame.toString('latin1').matchAll(PLACEHOLDER)].flatMap((match) =>
      [...match[0]].flatMap((letter, offset) => (letter === '#' ? [match.index + offset] : [])),
    );
  }

  /**
   * Writes the request at `at`, and returns its end.
   *
   * @param first number in the first path; those of further paths follow it
   */
  write(target: Buffer, at: number, xid: number, first: number): number {
    this.#frame.copy(target, at);
    target.writeInt32BE(xid, at + XID_AT);
    const places = this.#digitsAt;
    for (let path = 0, number = first; path < places.length; path += DIGIT_COUNT, number++) {
      let rest = number;
      for (let digit = path + DIGIT_COUNT - 1; digit >= path; digit--) {
        target[at + places[digit]!] = ZERO + (rest % 10);
        rest = Math.floor(rest / 10);
      }
    }
    return at + this.#frame.length;
  }
}
