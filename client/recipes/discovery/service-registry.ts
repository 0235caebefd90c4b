import { optionsOf } from '../../argument-checks.ts';
import { type ACL, type CreateMode, ErrorCode, type OkapiClient } from '../../index.ts';
import { CachedTree } from '../cache/cached-tree.ts';
import { TreeCache } from '../cache/tree-cache.ts';
import { TreeReader } from '../cache/tree-reader.ts';
import { ACL_OPTION, CLIENT, FLAG, PATH, WAIT_OPTIONS } from '../recipe-checks.ts';
import { childPath, modeOf, nullIf } from '../requests.ts';
import { repeatAcrossSessions } from '../sessions.ts';
import { uniqueName } from '../unique-node.ts';
import { onAbort, type WaitOptions } from '../waiting.ts';
import { INSTANCE_OPTIONS, type InstanceOptions, NAME, withChanges } from './instance-options.ts';
import { decodeRecords, type ServiceInstance } from './service-record.ts';
import { ServiceRegistration } from './service-registration.ts';
import { ServiceWatch } from './service-watch.ts';

export type ServiceRegistryOptions = {
  /** ACL of the records and of missing ancestors. It must let this client read them. */
  readonly acl?: readonly ACL[] | undefined;
  /**
   * Whether the znode of a service is created as a container, which the server deletes, with its
   * data, some time after the last instance. Default false.
   */
  readonly container?: boolean | undefined;
};

const REGISTRY_OPTIONS = optionsOf({ acl: ACL_OPTION, container: FLAG });

/**
 * Registers and finds instances of services. Each is a znode `<path>/<name>/<id>` with the JSON of
 * Curator's `ServiceDiscovery`.
 */
export class ServiceRegistry<Payload = unknown> {
  readonly path: string;
  readonly #client: OkapiClient;
  readonly #acl: readonly ACL[];
  readonly #parentMode: CreateMode;
  /** The registrations by path, until their znodes are removed. */
  readonly #registrations = new Map<string, ServiceRegistration<Payload>>();
  readonly #watches = new Set<ServiceWatch<Payload>>();
  #isClosed = false;

  /** @param path Curator's `basePath`; Spring Cloud uses `/services` */
  constructor(client: OkapiClient, path: string, options: ServiceRegistryOptions = {}) {
    CLIENT(client, 'ServiceRegistry: client');
    PATH(path, 'ServiceRegistry: path');
    REGISTRY_OPTIONS(options, 'ServiceRegistry: options');
    this.path = path;
    this.#client = client;
    this.#acl = options.acl ?? client.defaultAcl;
    this.#parentMode = modeOf(options);
  }

  /**
   * Registers an instance, and resolves when its record exists. It replaces a record with the same
   * name and id from another session.
   */
  async register(
    given: InstanceOptions<Payload>,
    options: WaitOptions = {},
  ): Promise<ServiceRegistration<Payload>> {
    INSTANCE_OPTIONS(given, 'ServiceRegistry.register: instance');
    this.#checkCall('register', options);
    const client = this.#client;
    const { name } = given;
    const defaults: ServiceInstance<Payload> = {
      name,
      id: given.id ?? (await uniqueName(client, options.signal)),
      address: null,
      port: null,
      sslPort: null,
      payload: null,
      registrationTimeUTC: client.clock.wallMs?.() ?? 0,
      serviceType: 'DYNAMIC',
      uriSpec: null,
      enabled: true,
    };
    const instance = withChanges(defaults, given);
    const path = childPath(childPath(this.path, name), instance.id);
    // A removal in progress would delete the new record.
    const earlier = this.#registrations.get(path);
    if (earlier?.signal.aborted === true) await earlier.unregister(options).catch(() => undefined);
    this.#checkCall('register', options);
    if (this.#registrations.get(path)?.signal.aborted === false) {
      throw new Error(`ServiceRegistry.register: ${path} is registered; use update, or another id`);
    }
    const registration = new ServiceRegistration(client, {
      path,
      instance,
      acl: this.#acl,
      parentMode: this.#parentMode,
    });
    this.#registrations.set(path, registration);
    const forget = (): void => {
      if (this.#registrations.get(path) === registration) this.#registrations.delete(path);
    };
    onAbort(registration.signal, () => void registration.unregister().then(forget, forget));
    try {
      await registration.whenRegistered(options);
    } catch (error) {
      await registration[Symbol.asyncDispose]();
      throw error;
    }
    return registration;
  }

  /** Resolves with the sorted names of the services. A service can have no instances. */
  async names(options: WaitOptions = {}): Promise<string[]> {
    this.#checkCall('names', options);
    const client = this.#client;
    const { signal } = options;
    const read = repeatAcrossSessions(
      client,
      () => client.getChildren(this.path, { signal }),
      signal,
    );
    return [...((await nullIf(ErrorCode.NONODE, read)) ?? [])].sort();
  }

  /** Reads the instances of a service. Omits records that are not valid or may not be read. */
  async list(name: string, options: WaitOptions = {}): Promise<ServiceInstance<Payload>[]> {
    NAME(name, 'ServiceRegistry.list: name');
    this.#checkCall('list', options);
    const tree = new CachedTree(childPath(this.path, name));
    const reader = new TreeReader(this.#client, tree, {
      maxDepth: 1,
      filter: null,
      update: (apply) => apply(),
    });
    const signal = options.signal ?? new AbortController().signal;
    await repeatAcrossSessions(this.#client, () => reader.readAll(signal), signal);
    return decodeRecords(tree);
  }

  /**
   * Reads the instances, and resolves with a random enabled one; undefined if there is none. For
   * frequent picks, use {@link watch}.
   */
  async pick(
    name: string,
    options: WaitOptions = {},
  ): Promise<ServiceInstance<Payload> | undefined> {
    NAME(name, 'ServiceRegistry.pick: name');
    const enabled = (await this.list(name, options)).filter((instance) => instance.enabled);
    return enabled[Math.floor(this.#client.random() * enabled.length)];
  }

  /** Resolves with a list of the service's instances that follows all changes. */
  async watch(name: string, options: WaitOptions = {}): Promise<ServiceWatch<Payload>> {
    NAME(name, 'ServiceRegistry.watch: name');
    this.#checkCall('watch', options);
    const cache = new TreeCache(this.#client, childPath(this.path, name), { maxDepth: 1 });
    const watch = new ServiceWatch<Payload>(this.#client, cache);
    this.#watches.add(watch);
    onAbort(watch.signal, () => this.#watches.delete(watch));
    await cache.start(options);
    return watch;
  }

  /** Ends all registrations and watches of this registry. Does not wait for a connection. */
  async close(): Promise<void> {
    this.#isClosed = true;
    const parts = [...this.#registrations.values(), ...this.#watches];
    await Promise.all(parts.map((it) => it[Symbol.asyncDispose]()));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  #checkCall(method: string, options: WaitOptions): void {
    WAIT_OPTIONS(options, `ServiceRegistry.${method}: options`);
    options.signal?.throwIfAborted();
    if (this.#isClosed)
      throw new Error(`ServiceRegistry.${method}: it is closed; create a new one`);
  }
}
