import { type ACL, CreateMode, type OkapiClient, OPEN_ACL_UNSAFE } from '../../index.ts';
import { pinContainer, readLifetime } from '../lifetime.ts';
import { ensurePath, isSessionOver, modeOf, repeat } from '../requests.ts';

/** Creates the path of a lock or semaphore, and saves the data that a first holder writes there. */
export class LockPath {
  /** Whether the container was missing, and no holder has left since. */
  isNew = false;
  readonly #client: OkapiClient;
  readonly #path: string;
  readonly #acl: readonly ACL[];
  readonly #mode: CreateMode;

  constructor(
    client: OkapiClient,
    path: string,
    options: {
      readonly acl?: readonly ACL[] | undefined;
      readonly container?: boolean | undefined;
    },
  ) {
    this.#client = client;
    this.#path = path;
    this.#acl = options.acl ?? OPEN_ACL_UNSAFE;
    this.#mode = modeOf(options);
  }

  /** Creates the missing parent of contenders, which is the path or a child of it. */
  async create(parent: string, signal: AbortSignal): Promise<void> {
    const [client, path] = [this.#client, this.#path];
    const how = { acl: this.#acl, mode: this.#mode, signal };
    if (parent === path || (await repeat(client, () => client.exists(path), signal)) === null) {
      this.isNew = this.#mode === CreateMode.CONTAINER && path !== '/';
      await ensurePath(client, path, how);
    }
    if (parent !== path) await ensurePath(client, parent, how);
  }

  /** Keeps the server from deleting the container if it has data. */
  async keepData(isHolder: boolean): Promise<void> {
    const [client, path] = [this.#client, this.#path];
    if (isHolder) this.isNew = false;
    try {
      await repeat(client, async () => {
        const stat = await client.exists(path);
        if (!stat?.dataLength || (await readLifetime(client, path, stat)) === 'persistent') return;
        await pinContainer(client, path, { name: 'keep-data', acl: this.#acl });
      });
    } catch (error) {
      // A refusal must not prevent the release.
      if (isSessionOver(error)) throw error;
    }
  }
}
