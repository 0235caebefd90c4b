import type { QuorumConfig } from '../election/membership/quorum-config.ts';
import type { ServerLine } from '../election/membership/server-line.ts';
import type { MonotonicClock } from '../lib/clock.ts';
import { decodeText, encodingOf } from '../lib/decode-text.ts';
import type { Log } from '../lib/log.ts';
import { equalInt64, INT64_ZERO } from '../protocol/int64.ts';
import { temporaryCause } from '../storage/disk/disk-full.ts';
import { removeIfThere } from '../storage/disk/disk-promises.ts';
import { readSmallFile } from '../storage/disk/read-file.ts';
import { replaceFile, temporaryPath } from '../storage/disk/replace-file.ts';
import { retryWhileDiskFull } from '../storage/disk/retry-while-disk-full.ts';
import type { Disk } from '../storage/ports.ts';
import type { EnsembleConfig } from './config-type.ts';
import {
  committedText,
  dynamicFileOf,
  nextFileOf,
  proposedText,
  withDynamicFile,
} from './dynamic-config.ts';
import {
  electionAddressesOf,
  formatStoredMembers,
  membersFileOf,
  type StoredMembers,
} from './stored-members.ts';

export type ConfigFilesOptions = {
  /** Absolute path of zoo.cfg; null if the members are stored with the data only. */
  readonly file: string | null;
  readonly dataDir: string;
  /** The members with which the server starts. */
  readonly ensemble: Pick<EnsembleConfig, 'quorum' | 'proposed' | 'stored'>;
};

export type ConfigFilesPorts = {
  readonly disk: Disk;
  readonly clock: Pick<MonotonicClock, 'setTimer'>;
  readonly log: Log;
  /** Called when the members cannot be stored with the data. */
  readonly onFatal: (error: Error) => void;
};

/** What it means that zoo.cfg cannot be replaced. */
export const UNWRITABLE_CONFIG_EFFECT =
  'the members are stored with the data only, and reconfig works; before you start Apache ZooKeeper with this zoo.cfg, write the lines of the present members into it';

/**
 * Writes the quorum configuration of a server: first with its data (`stored-members.ts`), then
 * beside its zoo.cfg (`dynamic-config.ts`), where Apache's server reads it. The server does not
 * depend on the second copy. Writes are executed one after the other, in the order of the calls.
 */
export class ConfigFiles {
  readonly #file: string | null;
  readonly #membersFile: string;
  readonly #ports: ConfigFilesPorts;
  /** Content of the file `members` once all pending writes are complete. */
  #members: StoredMembers;
  /** Content of that file on disk; null if it is not known. */
  #membersText: string | null = null;
  #written: Promise<void> = Promise.resolve();
  #pendingCount = 0;
  #hasWarned = false;

  constructor({ file, dataDir, ensemble }: ConfigFilesOptions, ports: ConfigFilesPorts) {
    this.#file = file;
    this.#membersFile = membersFileOf(dataDir);
    this.#ports = ports;
    const { quorum, proposed, stored } = ensemble;
    const isFirst = stored === null || equalInt64(quorum.version, INT64_ZERO);
    const given = isFirst ? electionAddressesOf(quorum.servers.values()) : [];
    const firstAddresses = [...new Set([...(stored?.firstAddresses ?? []), ...given])];
    this.#members = { committed: stored?.committed ?? null, proposed, firstAddresses };
  }

  /**
   * Copies a zoo.cfg that contains the server lines to `zoo.cfg.bak`, because the first change
   * removes them.
   */
  backUp(): Promise<void> {
    return this.#besideConfig(async (disk, file) => {
      const bytes = await readSmallFile(disk, file);
      if (bytes !== null) await replaceFile(disk, `${file}.bak`, bytes, file);
    });
  }

  /** Stores a configuration that is not committed. Resolves when it is durable. */
  writeProposed(config: QuorumConfig): Promise<void> {
    const bytes = Buffer.from(proposedText(config));
    return this.#store({ proposed: config }, (disk, file) =>
      replaceFile(disk, nextFileOf(file), bytes, file),
    );
  }

  /** Removes the configuration that is not committed. */
  removeProposed(): void {
    void this.#store({ proposed: null }, (disk, file) => removeIfThere(disk, nextFileOf(file)));
  }

  /**
   * Stores the committed configuration, and makes zoo.cfg name it. For `options`, see
   * {@link withDynamicFile}.
   */
  writeCommitted(config: QuorumConfig, options: { readonly own: ServerLine | undefined }): void {
    const { proposed } = this.#members;
    const isCommittedNow = proposed !== null && equalInt64(proposed.version, config.version);
    void this.#store(
      { committed: config, proposed: isCommittedNow ? null : proposed },
      (disk, file) => writeDynamicConfig(file, config, options, disk),
    );
  }

  /** Stores a committed configuration that zoo.cfg names already. */
  keepCommitted(config: QuorumConfig): void {
    void this.#store({ committed: config }, async () => {});
  }

  /** Stores both configurations in one step, with the data only. */
  writeBoth(committed: QuorumConfig, proposed: QuorumConfig | null): Promise<void> {
    return this.#store({ committed, proposed }, async () => {});
  }

  /** Whether everything is durable. */
  get isSettled(): boolean {
    return this.#pendingCount === 0;
  }

  /** Resolves when everything is durable. */
  settled(): Promise<void> {
    return this.#written;
  }

  /** Resolves when everything is durable. Never resolves after a failure in the data directory. */
  #store(
    change: Partial<StoredMembers>,
    copy: (disk: Disk, file: string) => Promise<unknown>,
  ): Promise<void> {
    this.#members = { ...this.#members, ...change };
    const text = formatStoredMembers(this.#members);
    this.#pendingCount += 1;
    this.#written = this.#written
      .then(() => this.#writeMembers(text))
      .then(() => this.#besideConfig(copy))
      .then(() => {
        this.#pendingCount -= 1;
      })
      .catch((error: Error) => {
        this.#ports.onFatal(error);
        return new Promise(() => {});
      });
    return this.#written;
  }

  async #writeMembers(text: string): Promise<void> {
    if (text === this.#membersText) return;
    const { disk, clock, log } = this.#ports;
    const file = this.#membersFile;
    await retryWhileDiskFull(
      () => replaceFile(disk, file, Buffer.from(text)),
      clock,
      (error) =>
        log.error(
          { file, error: error.message },
          `cannot write the members of the ensemble yet: ${temporaryCause(error)}`,
        ),
    );
    this.#membersText = text;
  }

  /** Writes in the directory of zoo.cfg. The first failure is logged; none has another effect. */
  async #besideConfig(write: (disk: Disk, file: string) => Promise<unknown>): Promise<void> {
    const { disk, log } = this.#ports;
    const file = this.#file;
    if (file === null) return;
    try {
      await write(disk, file);
    } catch (error) {
      if (this.#hasWarned) return;
      this.#hasWarned = true;
      log.warn(
        { file, error: (error as Error).message },
        `cannot write the members beside zoo.cfg: ${UNWRITABLE_CONFIG_EFFECT}`,
      );
    }
  }
}

/**
 * Writes a committed configuration beside zoo.cfg, and makes zoo.cfg name it.
 *
 * @param file absolute path of zoo.cfg
 * @param options as for {@link withDynamicFile}; `edit` makes further changes to the text
 * @throws the disk's errors; an Error if zoo.cfg does not exist
 */
export async function writeDynamicConfig(
  file: string,
  config: QuorumConfig,
  options: { readonly own: ServerLine | undefined; readonly edit?: (text: string) => string },
  disk: Disk,
): Promise<void> {
  const { edit = (text: string) => text } = options;
  const before = await readSmallFile(disk, file);
  if (before === null) throw new Error(`${file} does not exist any more`);
  const dynamicFile = dynamicFileOf(file, config);
  await replaceFile(disk, dynamicFile, Buffer.from(committedText(config)), file);
  // Latin-1 has one character for each byte, so the other lines keep even invalid bytes.
  const bytes = encodingOf(before) === 'utf-8' ? before : decodeText(before);
  const text = Buffer.from(bytes)
    .toString('latin1')
    .replace(/^\xef\xbb\xbf/, '');
  const edited = withDynamicFile(edit(text), dynamicFile, options.own);
  try {
    await replaceFile(disk, file, Buffer.from(edited, 'latin1'));
  } catch (error) {
    // A file that is mounted cannot be replaced.
    await removeIfThere(disk, temporaryPath(file));
    throw error;
  }
}
