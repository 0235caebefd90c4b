import type { ACL, CreateMode, OkapiClient } from '../../index.ts';
import { PersistentNode } from '../persistent-node.ts';
import { WAIT_OPTIONS } from '../recipe-checks.ts';
import { abortable, awaitCleanup, type WaitOptions } from '../waiting.ts';
import { INSTANCE_CHANGES, type InstanceChanges, withChanges } from './instance-options.ts';
import { encodeRecord, type ServiceInstance } from './service-record.ts';

/**
 * A registered instance, from `ServiceRegistry.register`. Its ephemeral znode is created again
 * whenever it is missing, until `unregister`.
 */
export class ServiceRegistration<Payload = unknown> {
  readonly path: string;
  readonly #client: OkapiClient;
  readonly #persistentNode: PersistentNode<ServiceInstance<Payload>>;

  /** Only for ServiceRegistry. */
  constructor(
    client: OkapiClient,
    options: {
      readonly path: string;
      readonly instance: ServiceInstance<Payload>;
      readonly acl: readonly ACL[];
      readonly parentMode: CreateMode;
    },
  ) {
    this.path = options.path;
    this.#client = client;
    const { path, acl, parentMode, instance: value } = options;
    this.#persistentNode = new PersistentNode(client, {
      path,
      acl,
      parentMode,
      value,
      encode: encodeRecord,
      onOccupied: (_stat, occupant) => {
        // A new registration replaces the record of a process that has crashed, as Curator does.
        if (occupant !== 'successor') return 'replace';
        throw new Error(`${path}: another session has registered this id; use unique ids`);
      },
    });
  }

  /** The instance as it was last written. */
  get instance(): ServiceInstance<Payload> {
    return this.#persistentNode.written ?? this.#persistentNode.wanted;
  }

  /** Aborts when the registration has ended: after `unregister`, or with its client. */
  get signal(): AbortSignal {
    return this.#persistentNode.signal;
  }

  /** Why the last attempt to restore the record has failed, such as NOAUTH; otherwise null. */
  get error(): unknown {
    return this.#persistentNode.error;
  }

  /**
   * Changes fields of the record, and resolves when it is written. After an abort, the change is
   * still written.
   */
  async update(changes: InstanceChanges<Payload>, options: WaitOptions = {}): Promise<void> {
    INSTANCE_CHANGES(changes, 'ServiceRegistration.update: changes');
    WAIT_OPTIONS(options, 'ServiceRegistration.update: options');
    for (const key of ['name', 'id'] as const) {
      const given = (changes as Partial<ServiceInstance>)[key];
      if (given === undefined || given === this.#persistentNode.wanted[key]) continue;
      throw new TypeError(
        `ServiceRegistration.update: ${key} cannot change; register another instance`,
      );
    }
    await this.#persistentNode.write(
      withChanges(this.#persistentNode.wanted, changes),
      options.signal,
    );
  }

  /** Resolves when the record exists in the client's present session. */
  async whenRegistered(options: WaitOptions = {}): Promise<void> {
    WAIT_OPTIONS(options, 'ServiceRegistration.whenRegistered: options');
    await this.#persistentNode.write(this.#persistentNode.wanted, options.signal);
  }

  /**
   * Deletes the record, unless another session has replaced it. Without a connection this waits for
   * the next; after an abort the deletion continues in the background.
   */
  async unregister(options: WaitOptions = {}): Promise<void> {
    WAIT_OPTIONS(options, 'ServiceRegistration.unregister: options');
    const reason = new Error(`${this.path}: the instance is unregistered; register it again`);
    await abortable(this.#persistentNode.stop(reason), options.signal);
  }

  /** Unregisters, but does not wait for a connection. */
  async [Symbol.asyncDispose](): Promise<void> {
    await awaitCleanup(this.#client, this.unregister());
  }
}
