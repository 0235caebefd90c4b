import { type Check, expecting, omissible, optionsOf } from '../argument-checks.ts';
import {
  type ACL,
  compareZxids,
  ErrorCode,
  isZkError,
  type NodeData,
  type NodeStat,
  type OkapiClient,
} from '../index.ts';
import { createdChildCount, pinContainer, REMOVABLE, readLifetime } from './lifetime.ts';
import { RememberedPerPath } from './per-path.ts';
import { ACL_OPTION, CLIENT, PATH, WAIT_OPTIONS } from './recipe-checks.ts';
import { ensurePath, nullIf, repeat } from './requests.ts';
import { repeatAcrossSessions } from './sessions.ts';
import { Turns } from './turns.ts';
import { RaceBackoff, type WaitOptions } from './waiting.ts';
import { OutcomeUnknownError, type WriteOnceOptions, writeOnce } from './write-once.ts';

/**
 * How the value is stored. `text`: decimal digits, as by kazoo's `Counter`. `int64`: 8 bytes, as by
 * Curator's `DistributedAtomicLong`. `int32`: 4 bytes, as by its `DistributedAtomicInteger` and
 * `SharedCount`.
 */
export type CounterFormat = 'text' | 'int64' | 'int32';

export type CounterOptions = {
  /** Default `text`. It is not guessed, because eight digits are also an `int64`. */
  readonly format?: CounterFormat | undefined;
  /** ACL of the znodes that are created. Default: the client's `defaultAcl`. */
  readonly acl?: readonly ACL[] | undefined;
};

/** The counter's znode is not the one that this client has seen, so numbers could repeat. */
export class CounterResetError extends Error {
  override readonly name: string = 'CounterResetError';
}

type Reading = { readonly value: bigint; readonly stat: NodeStat };

/** What the Counters of one client and path share. */
type Memory = {
  readonly turns: Turns;
  /** The latest state of a counter that has had a value. */
  seen: Reading | null;
  /** The znode that was found, or made, fit to last. */
  lasting: NodeStat | null;
};

const MEMORIES = new RememberedPerPath<Memory>();

const BITS: Readonly<Record<CounterFormat, number>> = { text: 64, int64: 64, int32: 32 };

const OPTIONS: Check = optionsOf({
  format: omissible(
    expecting("'text', 'int64' or 'int32'", (it) => Object.keys(BITS).includes(it as string)),
  ),
  acl: ACL_OPTION,
});
const INTEGER: Check = expecting(
  'a bigint or a safe integer',
  (value) => typeof value === 'bigint' || Number.isSafeInteger(value),
);

/**
 * A signed integer of 64 bits that many processes change. A missing or empty znode counts as 0.
 *
 * A change is applied exactly once if it resolves, at most once if it rejects with an
 * OutcomeUnknownError or a CounterResetError, and not at all otherwise. A RangeError reports an
 * overflow, or data in another format.
 */
export class Counter {
  readonly #client: OkapiClient;
  readonly #path: string;
  readonly #format: CounterFormat;
  readonly #acl: readonly ACL[];
  readonly #memory: Memory;

  constructor(client: OkapiClient, path: string, options: CounterOptions = {}) {
    CLIENT(client, 'Counter: client');
    PATH(path, 'Counter: path');
    OPTIONS(options, 'Counter: options');
    this.#client = client;
    this.#path = path;
    this.#format = options.format ?? 'text';
    this.#acl = options.acl ?? client.defaultAcl;
    this.#memory = MEMORIES.get(client, path, () => ({
      turns: new Turns(),
      seen: null,
      lasting: null,
    }));
  }

  /** Resolves with the value, which includes every change that has completed before. */
  async get(options: WaitOptions = {}): Promise<bigint> {
    WAIT_OPTIONS(options, 'get: options');
    return (await this.#read('get', options.signal))?.value ?? 0n;
  }

  /** Adds `amount`, which can be negative, and resolves with the new value. */
  async add(amount: bigint | number = 1, options: WaitOptions = {}): Promise<bigint> {
    INTEGER(amount, 'add: amount');
    WAIT_OPTIONS(options, 'add: options');
    const added = BigInt(amount);
    return (await this.#update('add', (value) => value + added, options.signal)) + added;
  }

  /** Replaces the value, and resolves with the previous one. Accepts a reset counter. */
  async set(value: bigint | number, options: WaitOptions = {}): Promise<bigint> {
    INTEGER(value, 'set: value');
    WAIT_OPTIONS(options, 'set: options');
    return await this.#update('set', () => BigInt(value), options.signal);
  }

  /** Forgets what this client has seen of the counter, and so accepts that it was reset. */
  forget(): void {
    this.#memory.seen = null;
  }

  /** Resolves with the value to which `change` was applied. */
  #update(
    method: 'add' | 'set',
    change: (value: bigint) => bigint,
    signal: AbortSignal | undefined,
  ): Promise<bigint> {
    const [client, path, acl, memory] = [this.#client, this.#path, this.#acl, this.#memory];
    const once = { operation: `${method} ${path}`, receiptParent: path, acl, signal };
    return memory.turns.run(signal, async () => {
      const backoff = new RaceBackoff(client);
      for (;;) {
        const found = await this.#read(method, signal);
        const value = change(found?.value ?? 0n);
        const data = this.#encode(value, method);
        if (found === null) {
          await ensurePath(client, path, { acl, data: this.#encode(0n, method), signal });
          continue;
        }
        const { version } = found.stat;
        try {
          if (memory.lasting === null || !isSameNode(memory.lasting, found.stat)) {
            await repeatAcrossSessions(client, () => this.#makeLasting(method, found.stat), signal);
            memory.lasting = found.stat;
            // The server can have replaced a container before it got its child.
            continue;
          }
          const results = await writeOnce(client, [{ kind: 'setData', path, data, version }], once);
          const written =
            results?.[0]?.kind === 'setData' ? results[0].stat : await this.#statAfterWrite(once);
          // A version does not tell a znode from its successor.
          if (written === null || !isSameNode(written, found.stat)) {
            throw this.#resetError(method, found, 'was deleted during the change');
          }
          memory.seen = { value, stat: written };
          return found.value;
        } catch (error) {
          const isOutdated =
            isZkError(error, ErrorCode.BADVERSION) || isZkError(error, ErrorCode.NONODE);
          if (!isOutdated) throw error;
          await backoff.onLost(signal);
        }
      }
    });
  }

  /** Reads what the lost reply to a change would have told. */
  async #statAfterWrite({ operation, signal }: WriteOnceOptions): Promise<NodeStat | null> {
    try {
      return await repeat(this.#client, () => this.#client.exists(this.#path), signal);
    } catch (error) {
      throw new OutcomeUnknownError(operation, error);
    }
  }

  /**
   * Keeps the znode from being deleted. A container would go after a receipt, even one that never
   * had a child, and a lock can delete the blank path that it has created.
   */
  async #makeLasting(method: string, stat: NodeStat): Promise<void> {
    const [client, path] = [this.#client, this.#path];
    const kind = await readLifetime(client, path, stat);
    if (kind === 'ephemeral' || kind === 'ttl') {
      throw new Error(
        `${method} ${path}: the counter would start again, because ${REMOVABLE[kind]}; use a persistent znode`,
      );
    }
    // A counter begins with a value, and has at most one child for each change.
    const mayBeParent = stat.dataLength === 0 || createdChildCount(stat) > stat.version >>> 0;
    const isBlank = stat.dataLength === 0 && stat.version === 0;
    if (kind === 'container' || isBlank || (kind === 'unknown' && mayBeParent)) {
      await pinContainer(client, path, { name: 'keep-counter', acl: this.#acl });
    }
  }

  /** @throws CounterResetError, but not for `set` */
  async #read(
    method: 'get' | 'add' | 'set',
    signal: AbortSignal | undefined,
  ): Promise<Reading | null> {
    const [client, memory] = [this.#client, this.#memory];
    // The server of a new session can be behind, so only a current read proves a reset.
    for (let isCurrent = method === 'get'; ; isCurrent = true) {
      const { seen } = memory;
      const attempt = async (): Promise<NodeData | null> => {
        if (isCurrent) await client.confirmSession();
        return await nullIf(ErrorCode.NONODE, client.getData(this.#path));
      };
      const node = await repeatAcrossSessions(client, attempt, signal);
      const found = node && { value: this.#decode(node.data), stat: node.stat };
      const reset = seen && resetBetween(seen.stat, found?.stat);
      if (seen === null || reset === null) {
        if (memory.seen === seen && found !== null && !isUnused(found)) memory.seen = found;
        return found;
      }
      if (method === 'set') return found;
      if (isCurrent && memory.seen === seen) throw this.#resetError(method, seen, reset);
    }
  }

  #resetError(method: string, seen: Reading, what: string): CounterResetError {
    return new CounterResetError(
      `${method} ${this.#path}: this client has seen the value ${seen.value}, and the znode ${what}; call set with a safe value, or forget to accept the present one`,
    );
  }

  #decode(data: Buffer | null): bigint {
    if (data === null || data.length === 0) return 0n;
    const format = this.#format;
    if (format === 'int64' && data.length === 8) return data.readBigInt64BE();
    if (format === 'int32' && data.length === 4) return BigInt(data.readInt32BE());
    const text = data.toString('latin1');
    if (format === 'text' && /^-?\d{1,19}\r?\n?$/.test(text)) return BigInt(text);
    throw new RangeError(
      `cannot read the counter ${this.#path}: its ${data.length} bytes are no integer in the format ${format}; check the path and the option format`,
    );
  }

  #encode(value: bigint, method: string): Buffer {
    const bits = BITS[this.#format];
    if (BigInt.asIntN(bits, value) !== value) {
      throw new RangeError(
        `${method} ${this.#path}: ${value} does not fit into a signed integer of ${bits} bits; the counter is unchanged`,
      );
    }
    if (this.#format === 'text') return Buffer.from(String(value));
    const data = Buffer.alloc(8);
    data.writeBigInt64BE(value);
    return data.subarray(8 - bits / 8);
  }
}

/** Nothing is lost with such a znode, which can be the path of a lock. */
function isUnused({ value, stat }: Reading): boolean {
  return value === 0n && stat.version === 0;
}

/** An ensemble that has lost its data gives the same zxids again, but at another time. */
function isSameNode(a: NodeStat, b: NodeStat): boolean {
  return compareZxids(a.czxid, b.czxid) === 0 && a.ctimeMs === b.ctimeMs;
}

/** Describes why `now` is no later state of the same znode; null if it is one. */
function resetBetween(earlier: NodeStat, now: NodeStat | undefined): string | null {
  if (now === undefined) return 'was deleted';
  if (!isSameNode(earlier, now)) return 'was deleted and created again';
  // Versions have 32 bits, and wrap.
  const changeCount = (now.version - earlier.version) | 0;
  const order = compareZxids(now.mzxid, earlier.mzxid);
  const isLater = changeCount === 0 ? order === 0 : changeCount > 0 && order > 0;
  return isLater ? null : 'has lost changes, as after a restore from a backup';
}
