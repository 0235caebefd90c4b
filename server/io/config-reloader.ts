import { unwatchFile, watchFile } from 'node:fs';
import type { ParsedConfig } from '../../config/config.ts';
import { type ReloadPlan, RunningConfig, type SettingChange } from '../../config/running-config.ts';
import type { Log } from '../../lib/log.ts';
import type { RunningServer } from './server-process.ts';

export type ConfigReloaderParts = {
  /** Reads the files again. Rejects if they are invalid. */
  readonly read: () => Promise<ParsedConfig>;
  readonly server: Pick<RunningServer, 'reconfigure' | 'showUnapplied'>;
  readonly log: Log;
};

/** Less than a command needs to start, so that `okapi status` sees an edit that precedes it. */
const POLL_MS = 100;
/** Time for which a changed file must rest before it counts as completely written. */
const SETTLE_MS = 1000;

/** Applies the configuration files to a running server, and shows in its status what remains. */
export class ConfigReloader {
  readonly #running: RunningConfig;
  readonly #parts: ConfigReloaderParts;
  readonly #files: readonly string[];
  readonly #unknownAtStart: readonly string[];
  /** Each step begins when the previous one has ended, so that no older file follows a newer one. */
  #steps: Promise<void> = Promise.resolve();
  #warnings: readonly string[];
  /** Why the files were invalid when they were last read; null if they were not. */
  #problem: string | null = null;
  #loggedProblem: string | null = null;
  #settling: NodeJS.Timeout | undefined;
  /** Changes of `liveConfigFile` that have not been applied. */
  #liveChangeCount = 0;
  #isStopped = false;

  /** @param start what the server has started with */
  constructor(start: ParsedConfig, parts: ConfigReloaderParts) {
    this.#running = new RunningConfig(start);
    this.#parts = parts;
    this.#unknownAtStart = unknownKeysOf(start);
    this.#warnings = start.warnings.map(({ message }) => message);
    const { file, liveConfigFile } = start.config;
    this.#files = [file, liveConfigFile].flatMap((it) => it || []);
    for (const path of this.#files) {
      const options = { interval: POLL_MS, persistent: false };
      watchFile(path, options, () => this.#onChange(path === liveConfigFile));
    }
    // Loading the data can take minutes, in which the files may have changed.
    this.#onChange(true);
  }

  /** Applies the keys that reload, or none if a file is invalid. Logs the result. */
  reload(): void {
    this.#enqueue(async () => {
      const found = await this.#examine();
      if (found !== null) return this.#apply(found);
      const text = 'cannot reload the configuration; nothing has changed; correct it, and reload';
      this.#parts.log.error({ reason: this.#problem }, text);
      this.#loggedProblem = this.#problem;
      this.#awaitRest();
    });
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#settling);
    for (const path of this.#files) unwatchFile(path);
  }

  #onChange(isLive: boolean): void {
    this.#enqueue(async () => void (await this.#examine()));
    if (isLive && this.#files.length > 1) this.#liveChangeCount += 1;
    this.#awaitRest();
  }

  #awaitRest(): void {
    clearTimeout(this.#settling);
    this.#settling = setTimeout(() => this.#enqueue(() => this.#onSettled()), SETTLE_MS).unref();
  }

  async #onSettled(): Promise<void> {
    const changeCount = this.#liveChangeCount;
    const found = await this.#examine();
    const reason = this.#problem;
    if (reason !== null && reason !== this.#loggedProblem) {
      const text =
        'the configuration is invalid; the server keeps its settings, but would not start again';
      this.#parts.log.warn({ reason }, text);
    }
    this.#loggedProblem = reason;
    // The cause can be in a file that is not watched, or a lack of descriptors.
    if (found === null) return this.#awaitRest();
    // After a change during the read, this is called again.
    if (changeCount === 0 || changeCount !== this.#liveChangeCount) return;
    this.#liveChangeCount = 0;
    if (found.changes.some(({ needsRestart }) => !needsRestart)) await this.#apply(found);
  }

  /** Reads the files, and shows how they differ. Returns null if they are invalid. */
  async #examine(): Promise<Examined | null> {
    try {
      const files = await this.#parts.read();
      const found = { files, ...this.#running.plan(files) };
      this.#problem = null;
      this.#show(found.changes, files);
      return found;
    } catch (error) {
      this.#problem = (error as Error).message;
      this.#parts.server.showUnapplied({
        isInvalid: true,
        hasUnknownKey: false,
        needsReload: [],
        needsRestart: [],
      });
      return null;
    }
  }

  async #apply({ files, changes, apply }: Examined): Promise<void> {
    if (this.#isStopped) return;
    const { server, log } = this.#parts;
    const warnings = files.warnings.map(({ message }) => message);
    for (const message of warnings) if (!this.#warnings.includes(message)) log.warn({}, message);
    this.#warnings = warnings;
    const remaining = changes.filter(({ needsRestart }) => needsRestart);
    this.#show(remaining, files);
    const endedRequests = await server.reconfigure(apply, warnings);
    const changed = changes.filter(({ needsRestart }) => !needsRestart).map(changeText);
    log.info(
      { changed, ...(endedRequests > 0 && { endedRequests }) },
      'reloaded the configuration',
    );
    if (remaining.length === 0) return;
    log.warn(
      { needsRestart: remaining.map(changeText) },
      'some changes of the configuration need a restart',
    );
  }

  #show(changes: readonly SettingChange[], files: ParsedConfig): void {
    // Everybody can see the status, so it has the names of the table, and no text of the files.
    const namesOf = (needsRestart: boolean): readonly string[] => [
      ...new Set(changes.flatMap((it) => (it.needsRestart === needsRestart ? it.key.name : []))),
    ];
    const unapplied = {
      isInvalid: false,
      hasUnknownKey: unknownKeysOf(files).some((key) => !this.#unknownAtStart.includes(key)),
      needsReload: namesOf(false),
      needsRestart: namesOf(true),
    };
    this.#parts.server.showUnapplied(
      changes.length > 0 || unapplied.hasUnknownKey ? unapplied : null,
    );
  }

  #enqueue(step: () => Promise<void>): void {
    this.#steps = this.#steps.then(() => (this.#isStopped ? undefined : step()));
  }
}

/** Valid files, and what applies them. */
type Examined = ReloadPlan & { readonly files: ParsedConfig };

function unknownKeysOf({ warnings }: ParsedConfig): readonly string[] {
  return warnings.flatMap(({ code, key }) => (code === 'UNKNOWN_KEY' ? key : []));
}

function changeText({ name, from, to }: SettingChange): string {
  return `${name}: ${from ?? 'default'} -> ${to ?? 'default'}`;
}
