import { type Check, omissible, optionsOf } from '../argument-checks.ts';
import { type ACL, type Data, int64ToHex, isEphemeralNode, type OkapiClient } from '../index.ts';
import { DATA } from '../request-checks.ts';
import { PersistentNode } from './persistent-node.ts';
import { ACL_OPTION, CLIENT, FLAG, PATH, WAIT_OPTIONS } from './recipe-checks.ts';
import { abortable, awaitCleanup, type WaitOptions } from './waiting.ts';

export type EphemeralNodeOptions = {
  /** Default: empty. */
  readonly data?: Data | undefined;
  /** ACL of the znode and of missing ancestors. It must let this client read them. */
  readonly acl?: readonly ACL[] | undefined;
  /**
   * Whether `start` replaces the ephemeral znode of another session, such as that of a process that
   * has crashed. Default false: it waits until that znode is gone.
   */
  readonly takeOver?: boolean | undefined;
};

const OPTIONS: Check = optionsOf({ data: omissible(DATA), acl: ACL_OPTION, takeOver: FLAG });

/**
 * An ephemeral znode that is created again whenever it is missing, as by Curator's
 * `PersistentNode`. It is no lock: the process does not learn in time that the znode is gone.
 */
export class EphemeralNode {
  readonly path: string;
  readonly #client: OkapiClient;
  readonly #persistentNode: PersistentNode<Buffer>;
  #isStarted = false;

  /** `start` must follow. */
  constructor(client: OkapiClient, path: string, options: EphemeralNodeOptions = {}) {
    CLIENT(client, 'EphemeralNode: client');
    PATH(path, 'EphemeralNode: path');
    OPTIONS(options, 'EphemeralNode: options');
    if (path === '/') throw new TypeError('EphemeralNode: path must not be the root');
    const { data = '', acl = client.defaultAcl, takeOver = false } = options;
    this.path = path;
    this.#client = client;
    this.#persistentNode = new PersistentNode(client, {
      path,
      acl,
      value: copyOf(data),
      encode: (value) => value,
      onOccupied: (stat, occupant) => {
        if (!isEphemeralNode(stat)) {
          throw new Error(
            `cannot create ${path}: it exists, and is not ephemeral; delete it, or use another path`,
          );
        }
        if (takeOver && occupant !== 'successor') return 'replace';
        return new Error(
          `cannot create ${path}: it belongs to the session 0x${int64ToHex(stat.ephemeralOwner)}; wait until that ends`,
        );
      },
    });
  }

  /** Aborts when the znode is no longer kept: after `close`, or with its client. */
  get signal(): AbortSignal {
    return this.#persistentNode.signal;
  }

  /** Why the last attempt to write the znode has failed, such as NOAUTH; otherwise null. */
  get error(): unknown {
    return this.#persistentNode.error;
  }

  /** Resolves when the znode exists. If it rejects, this object is closed. */
  async start(options: WaitOptions = {}): Promise<this> {
    WAIT_OPTIONS(options, 'EphemeralNode.start: options');
    this.#isStarted = true;
    try {
      await this.#persistentNode.write(this.#persistentNode.wanted, options.signal);
    } catch (error) {
      await this[Symbol.asyncDispose]();
      throw error;
    }
    return this;
  }

  /** Resolves when this or later data is written. After an abort, it is still written. */
  async setData(data: Data, options: WaitOptions = {}): Promise<void> {
    DATA(data, 'EphemeralNode.setData: data');
    await this.#write('setData', copyOf(data), options);
  }

  /** Resolves when the znode exists in the client's present session. */
  async whenCreated(options: WaitOptions = {}): Promise<void> {
    await this.#write('whenCreated', this.#persistentNode.wanted, options);
  }

  /**
   * Deletes the znode, unless it is another session's. Without a connection this waits for the
   * next; after an abort the deletion continues in the background.
   */
  async close(options: WaitOptions = {}): Promise<void> {
    WAIT_OPTIONS(options, 'EphemeralNode.close: options');
    const reason = new Error(`${this.path}: the EphemeralNode is closed; create a new one`);
    await abortable(this.#persistentNode.stop(reason), options.signal);
  }

  /** Closes, but does not wait for a connection. */
  async [Symbol.asyncDispose](): Promise<void> {
    await awaitCleanup(this.#client, this.close());
  }

  #write(method: string, data: Buffer, options: WaitOptions): Promise<void> {
    WAIT_OPTIONS(options, `EphemeralNode.${method}: options`);
    if (this.#isStarted) return this.#persistentNode.write(data, options.signal);
    throw new Error(`EphemeralNode.${method}: ${this.path} is not started; call start first`);
  }
}

function copyOf(data: Data): Buffer {
  return typeof data === 'string' ? Buffer.from(data) : Buffer.from(data ?? []);
}
