import { type ACL, CreateMode, type MultiOp, type OkapiClient } from '../../index.ts';
import { createdChildCount, pinContainer, readLifetime } from '../lifetime.ts';
import { RememberedPerPath } from '../per-path.ts';
import { ensurePath, isSessionOver, modeOf, repeat } from '../requests.ts';

/** What a client knows of a path. `isNew` and `isChecked` change when its first holder leaves. */
type PathMemory = { wasCreated: boolean; isNew: boolean; isChecked: boolean };

const MEMORY = new RememberedPerPath<PathMemory>();

/**
 * The path of a lock or semaphore. It is persistent, because the server deletes a container with
 * whatever data a client has written there. So that a lock for one job or request leaves nothing
 * behind, the contender that has created the path deletes it again if nobody else has used it.
 */
export class LockPath {
  readonly #client: OkapiClient;
  readonly #path: string;
  readonly #acl: readonly ACL[];
  readonly #mode: CreateMode;
  readonly #mayRemove: boolean;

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
    this.#acl = options.acl ?? client.defaultAcl;
    this.#mode = modeOf(options);
    this.#mayRemove = options.container === undefined && path !== '/';
  }

  /** Whether a contender must call `beforeLeaving`. */
  get needsCheck(): boolean {
    return !this.#memory.isChecked;
  }

  /** Creates the missing parent of contenders, which is the path or a child of it. */
  async create(parent: string, signal: AbortSignal): Promise<void> {
    const [client, path] = [this.#client, this.#path];
    const how = { acl: this.#acl, mode: this.#mode, signal };
    if (parent === path || (await repeat(client, () => client.exists(path), signal)) === null) {
      const isCreated = await ensurePath(client, path, how);
      const memory = this.#memory;
      // A path that is used again stays, so that later holds do not pay for its creation.
      memory.isNew = isCreated && !memory.wasCreated && parent === path;
      memory.wasCreated ||= isCreated;
      memory.isChecked = false;
    }
    if (parent !== path) await ensurePath(client, parent, how);
  }

  /**
   * Keeps the server from deleting a container that has data, once the contender is gone.
   *
   * @param ownCount the children that the contender has created
   * @returns the delete of the path, if it is to go. It belongs into the multi that deletes these
   *   children: while they exist, no other znode can have taken the place of this one.
   */
  async beforeLeaving(ownCount: number, { isHolder }: { isHolder: boolean }): Promise<MultiOp[]> {
    const [client, path, memory] = [this.#client, this.#path, this.#memory];
    const { isNew } = memory;
    if (isHolder) Object.assign(memory, { isNew: false, isChecked: true });
    try {
      return await repeat(client, async (): Promise<MultiOp[]> => {
        const stat = await client.exists(path);
        if (stat === null) return [];
        if (stat.dataLength === 0) {
          if (!this.#mayRemove || stat.numChildren !== ownCount) return [];
          const isUnused =
            stat.version === 0 && stat.aversion === 0 && createdChildCount(stat) === ownCount;
          // A container goes at once, so that it cannot accept data and then lose it.
          const goes = isNew ? isUnused : (await readLifetime(client, path, stat)) === 'container';
          return goes ? [{ kind: 'delete', path, version: stat.version }] : [];
        }
        const kind = await readLifetime(client, path, stat);
        const isOwnContainer = memory.wasCreated && this.#mode === CreateMode.CONTAINER;
        if (kind === 'container' || (kind === 'unknown' && isOwnContainer))
          await pinContainer(client, path, { name: 'keep-data', acl: this.#acl });
        return [];
      });
    } catch (error) {
      // A refusal must not prevent the release.
      if (isSessionOver(error)) throw error;
      return [];
    }
  }

  get #memory(): PathMemory {
    const create = (): PathMemory => ({ wasCreated: false, isNew: false, isChecked: false });
    return MEMORY.get(this.#client, this.#path, create);
  }
}
