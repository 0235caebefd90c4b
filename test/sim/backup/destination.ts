import { BucketStore } from '../../../backup/store/bucket-store.ts';
import { FolderStore } from '../../../backup/store/folder-store.ts';
import type { BackupStore } from '../../../backup/store/store.ts';
import { SimDisk } from '../disk.ts';
import { type Around, outage, SimBucket } from './sim-bucket.ts';
import type { Site } from './site.ts';
import { toolDisk } from './tool-disk.ts';
import type { ToolProcess } from './tool-process.ts';

const FOLDER = '/backup';

/** The files or objects of a backup at one moment. */
export type Content = Map<string, Buffer>;

/** The folder or bucket of the backup, with its faults. No accident reaches it. */
export class Destination {
  readonly #site: Site;
  readonly #isFolder: boolean;
  readonly #objects: Content = new Map();
  readonly #users = new Set<ToolProcess>();
  #disk: SimDisk;
  #downUntilMs = 0;

  constructor(site: Site) {
    this.#site = site;
    this.#isFolder = site.profile.store === 'folder';
    this.#disk = new SimDisk({ random: site.world.random.fork(), tearMode: 'sectors' });
  }

  storeFor(process: ToolProcess): BackupStore {
    if (!this.#isFolder) {
      const bucket = new SimBucket(this.#objects);
      bucket.pageSize = 5;
      bucket.around = this.#around(process);
      return new BucketStore(bucket);
    }
    this.#users.add(process);
    process.onEnd(() => this.#users.delete(process));
    return new FolderStore(
      FOLDER,
      toolDisk(process, () => this.#disk),
    );
  }

  get content(): Content {
    const disk = this.#disk;
    return new Map(
      this.#isFolder ? disk.paths.map((it) => [it, disk.contentOf(it)!]) : this.#objects,
    );
  }

  /** Returns a store for reading, in no time and without faults. */
  storeWith(content: Content): BackupStore {
    if (!this.#isFolder) return new BucketStore(new SimBucket(content));
    const disk = new SimDisk({ random: this.#site.world.random }, [FOLDER, `${FOLDER}/version-2`]);
    for (const [path, bytes] of content) disk.putFile(path, bytes);
    return new FolderStore(FOLDER, disk);
  }

  /** Cuts the power of the machine with the folder. */
  cutPower(): void {
    this.#disk = this.#disk.crash();
    for (const process of this.#users) process.end();
  }

  /** The bucket does not answer, or the folder's disk is nearly full. */
  failFor(ms: number): void {
    const { world } = this.#site;
    this.#site.note('store', this.#isFolder ? 'full folder' : 'outage of the bucket');
    this.#downUntilMs = world.nowMs + ms;
    this.#disk.alienBytes += this.#disk.freeBytes - world.random.below(3000);
    world.in(ms, () => {
      this.#disk.alienBytes = 0;
    });
  }

  #around(process: ToolProcess): Around {
    const site = this.#site;
    const { random, name } = process;
    return (request, perform) =>
      process.step(() => {
        if (site.world.nowMs < this.#downUntilMs) throw outage(request);
        if (!site.isFaulty || !request.isWrite || !random.chance(5)) return perform();
        const fault = random.pick(['lost reply', 'late write', 'repeated write'] as const);
        site.note(name, fault);
        if (fault === 'late write')
          site.world.in(random.below(random.pick([500, 15_000])), perform);
        else perform();
        if (fault === 'repeated write') return perform();
        throw outage(request);
      });
  }
}
