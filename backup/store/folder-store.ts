import { createHash } from 'node:crypto';
import { nullIfMissing } from '../../lib/error-code.ts';
import { compareInt64 } from '../../protocol/int64.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import { lockDirectory, removeIfThere, unlockDirectory } from '../../storage/disk/disk-promises.ts';
import { firstBytes, writeNewFile } from '../../storage/disk/new-file.ts';
import { fileSize, readSmallFile, withOpenFile } from '../../storage/disk/read-file.ts';
import { replaceFile, TEMPORARY_PREFIX, temporaryPath } from '../../storage/disk/replace-file.ts';
import { zxidOfDataFile } from '../../storage/files/data-directories.ts';
import { readEpochs, readMyid } from '../../storage/metadata/replica-metadata.ts';
import type { Chunks, Disk } from '../../storage/ports.ts';
import { BackupError } from '../backup-error.ts';
import type { ListedObject, Versioned } from '../ports.ts';
import { Checksum } from './checksum.ts';
import { type BackupManifest, MANIFEST_NAME } from './manifest.ts';
import { type BackupStore, LOCK_NAME, placeOf } from './store.ts';
import { holderOf, otherWriter } from './writer-lock.ts';

/** What a new volume, or an interrupted first run, has in the folder. */
const HARMLESS_NAMES: readonly string[] = [
  'lost+found',
  'version-2',
  LOCK_NAME,
  TEMPORARY_PREFIX + LOCK_NAME,
  TEMPORARY_PREFIX + MANIFEST_NAME,
];

/**
 * A backup in a folder. It is also a data directory: `version-2` contains what it contains in a
 * server. So a key is a file's name, and a log is replaced only by one with the same first bytes.
 *
 * The lock of the directory excludes other writers on this machine. Against those on other
 * machines, each change first compares the lock record, which is not atomic.
 */
export class FolderStore implements BackupStore {
  readonly name: string;
  readonly isFolder: boolean = true;
  /** Directory of the logs and snapshots. */
  readonly version: string;
  readonly #disk: Disk;
  #isOpen = false;
  #holder: string | null = null;

  constructor(path: string, disk: Disk) {
    this.name = path;
    this.version = `${path}/version-2`;
    this.#disk = disk;
  }

  pathOf(key: string): string {
    return `${this.name}/${placeOf(key)}`;
  }

  keyFor(name: string): string {
    return name;
  }

  async readRecord(name: string): Promise<Versioned | null> {
    const bytes = await readSmallFile(this.#disk, `${this.name}/${name}`);
    return bytes === null ? null : { bytes, version: versionOf(bytes) };
  }

  read(key: string, offset: number, length: number): Promise<Buffer | null> {
    return withOpenFile(this.#disk, this.pathOf(key), async (file) => {
      const bytes = Buffer.allocUnsafeSlow(length);
      return bytes.subarray(0, await file.read(bytes, 0, length, offset));
    }).catch(nullIfMissing);
  }

  async list(since: { readonly zxid: Zxid }): Promise<ListedObject[]> {
    const objects: ListedObject[] = [];
    for (const key of await this.#names(this.version)) {
      const zxid = zxidOfDataFile(key);
      if (zxid === null ? !key.startsWith('index.') : compareInt64(zxid, since.zxid) < 0) continue;
      const bytes = await fileSize(this.#disk, this.pathOf(key));
      if (bytes !== null) objects.push({ key, bytes });
    }
    return objects;
  }

  async migrate(manifest: BackupManifest): Promise<BackupManifest> {
    const myid = await readMyid(this.name, this.#disk);
    const epochs = await readEpochs(this.version, this.#disk);
    return { ...manifest, epochs, myid };
  }

  async open(): Promise<void> {
    const inVersion = await this.#names(this.version);
    const names = await this.#names(this.name);
    const isEmpty = inVersion.length === 0 && names.every((it) => HARMLESS_NAMES.includes(it));
    if (!isEmpty && !names.includes(MANIFEST_NAME)) {
      throw new BackupError(
        'UNUSABLE',
        `${this.name} is not a backup directory: it is not empty and has no ${MANIFEST_NAME}; name a new directory`,
      );
    }
    await this.#disk.makeDirectory(this.version);
    if (!this.#isOpen) await this.#lockDirectory();
    if (!inVersion.includes('checkpoint')) return;
    throw new BackupError(
      'UNUSABLE',
      `cannot continue the backup ${this.name}: a server was started on it, and its files are not part of the backup; move the directory away and back up to a new one`,
    );
  }

  async close(): Promise<void> {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    // The end of the process releases it, too.
    await unlockDirectory(this.#disk, this.version).catch(() => {});
  }

  async writeRecord(name: string, bytes: Buffer, expected: string | null): Promise<string | null> {
    if (name !== LOCK_NAME) await this.#checkHolder();
    if (((await this.readRecord(name))?.version ?? null) !== expected) return null;
    if (bytes.length === 0) await removeIfThere(this.#disk, `${this.name}/${name}`);
    else await replaceFile(this.#disk, `${this.name}/${name}`, bytes);
    return versionOf(bytes);
  }

  /** Frees the space that interrupted writes have taken. */
  async onLocked(lock: Buffer): Promise<void> {
    this.#holder = holderOf(lock);
    for (const name of await this.#names(this.version)) {
      if (name.startsWith(TEMPORARY_PREFIX)) await this.remove(name);
    }
  }

  /** Writes the small files that a data directory has. */
  async onCommitted({ myid, epochs }: BackupManifest): Promise<void> {
    const files = [
      [`${this.name}/myid`, myid],
      [`${this.version}/acceptedEpoch`, epochs.accepted],
      [`${this.version}/currentEpoch`, epochs.current],
    ] as const;
    for (const [path, value] of files) {
      const bytes = Buffer.from(String(value));
      const found = await readSmallFile(this.#disk, path);
      // A standalone server can take the backup back from an ensemble.
      if (value === null && found !== null) await this.#disk.remove(path);
      if (value !== null && !found?.equals(bytes)) await replaceFile(this.#disk, path, bytes);
    }
  }

  async write(key: string, chunks: Chunks): Promise<void> {
    const temporary = temporaryPath(this.pathOf(`${key}.${this.#holder}`));
    const [written, found] = [new Checksum(), new Checksum()];
    await removeIfThere(this.#disk, temporary);
    await writeNewFile(temporary, written.passing(chunks), this.#disk);
    await withOpenFile(this.#disk, temporary, async (file) => {
      for await (const chunk of firstBytes(file, file.bytes)) found.add(chunk);
    }).catch(nullIfMissing);
    await this.#checkHolder();
    if (found.bytes !== written.bytes || found.crc32 !== written.crc32) {
      throw new BackupError(
        'UNUSABLE',
        `${temporary} differs from what was written: the disk is unreliable; back up to another disk`,
      );
    }
    await this.#disk.rename(temporary, this.pathOf(key));
  }

  async trim(key: string, bytes: number): Promise<void> {
    await this.#checkHolder();
    await this.#disk.truncate(this.pathOf(key), bytes);
  }

  async remove(key: string): Promise<void> {
    await this.#checkHolder();
    await removeIfThere(this.#disk, this.pathOf(key));
  }

  async #lockDirectory(): Promise<void> {
    await lockDirectory(this.#disk, this.version, ({ message }) => {
      const text = `${this.version} is in use by another okapi backup or by a server (${message}); wait until it ends, or stop it`;
      return new BackupError('OTHER_WRITER', text);
    });
    this.#isOpen = true;
  }

  async #checkHolder(): Promise<void> {
    const lock = await this.readRecord(LOCK_NAME);
    if (lock === null || holderOf(lock.bytes) !== this.#holder) throw otherWriter(this, null);
  }

  async #names(directory: string): Promise<string[]> {
    return ((await this.#disk.listDirectory(directory)) ?? []).map(({ name }) => name);
  }
}

function versionOf(bytes: Buffer): string {
  return createHash('sha256').update(bytes).digest('hex');
}
