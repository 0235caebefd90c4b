import { endpointToString } from '../../../../client/connect-string.ts';
import type { NodeStat } from '../../../../client/node-stat.ts';
import type { OkapiClient } from '../../../../client/okapi-client.ts';
import { isZkError } from '../../../../client/zk-error.ts';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import type { Operation, Step } from '../../../support/linearizability.ts';
import type { Random } from '../../../support/random.ts';
import type { Observation } from '../../../support/session-order.ts';

/** An operation on one of several registers. */
export type RegisterOperation = Operation & { readonly path: string };

/** Returns the time in ms of a clock that all processes of the machine share. */
export function sharedClockMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}

/** Reads and writes a few znodes, one request after the other, and records the replies. */
export class RegisterClient {
  readonly operations: RegisterOperation[] = [];
  readonly observations: Observation[] = [];
  readonly #client: OkapiClient;
  readonly #name: string;
  readonly #paths: readonly string[];
  readonly #random: Random;
  readonly #apacheServers: readonly string[];
  /** The last known versions, for conditional writes. */
  readonly #versions = new Map<string, number>();
  #writeCount = 0;

  constructor(
    client: OkapiClient,
    facts: { readonly name: string; readonly paths: readonly string[]; readonly random: Random },
    apacheServers: readonly string[] = [],
  ) {
    this.#apacheServers = apacheServers;
    this.#client = client;
    this.#name = facts.name;
    this.#paths = facts.paths;
    this.#random = facts.random;
  }

  /** Runs one operation. Resolves with false if the session has ended. */
  async act(): Promise<boolean> {
    const path = this.#random.pick(this.#paths);
    const act = this.#random.weighted<() => Promise<unknown>>([
      [30, () => this.#read(path)],
      [25, () => this.#readLatest(path)],
      [25, () => this.#write(path, null)],
      [20, () => this.#write(path, this.#versions.get(path) ?? 0)],
    ]);
    try {
      await act();
      return true;
    } catch (error) {
      if (isZkError(error, ErrorCode.SESSIONEXPIRED)) return false;
      if (isZkError(error, ErrorCode.CONNECTIONLOSS)) return true;
      // A leader with a full disk rejects a write that enlarges the tree. Such a write was not
      // executed.
      if (isZkError(error, ErrorCode.SYSTEMERROR)) return true;
      throw error;
    }
  }

  /**
   * A read without sync. It may return any state that is not older than what this session has seen.
   */
  async #read(path: string): Promise<string> {
    const { data, stat } = await this.#client.getData(path);
    this.#saw(path, stat);
    return Buffer.from(data ?? []).toString();
  }

  /**
   * A read after a sync shows all operations that were finished when it started. Not so on Apache's
   * leader, which replies to a sync of its own clients without waiting for its commits.
   */
  async #readLatest(path: string): Promise<void> {
    const invokedMs = sharedClockMs();
    await this.#client.sync(path);
    const { endpoint } = this.#client;
    const value = await this.#read(path);
    if (endpoint !== null && this.#apacheServers.includes(endpointToString(endpoint))) return;
    this.#record(path, invokedMs, { kind: 'read', value, version: this.#versions.get(path)! });
  }

  async #write(path: string, expects: number | null): Promise<void> {
    const value = `${this.#name}-${++this.#writeCount}`;
    const invokedMs = sharedClockMs();
    try {
      const stat = await this.#client.setData(path, Buffer.from(value), expects ?? -1);
      this.#saw(path, stat);
      this.#record(path, invokedMs, { kind: 'write', value, expects, version: stat.version });
    } catch (error) {
      if (isZkError(error, ErrorCode.BADVERSION) && expects !== null) {
        this.#record(path, invokedMs, { kind: 'refused', expects });
        // Otherwise the conditional write would never succeed again.
        await this.#read(path);
        return;
      }
      if (isZkError(error, ErrorCode.CONNECTIONLOSS)) {
        const step = { kind: 'write', value, expects, version: null } as const;
        this.operations.push({ client: this.#name, path, invokedMs, completedMs: null, step });
      }
      throw error;
    }
  }

  #record(path: string, invokedMs: number, step: Step): void {
    const completedMs = sharedClockMs();
    this.operations.push({ client: this.#name, path, invokedMs, completedMs, step });
  }

  #saw(path: string, { version, mzxid }: NodeStat): void {
    this.#versions.set(path, version);
    const txn = mzxid.hi * 0x1_0000_0000 + (mzxid.lo >>> 0);
    this.observations.push({ session: this.#name, path, version, mzxid: txn });
  }
}
