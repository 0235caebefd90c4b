import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { parseProperties } from '../../../../config/properties.ts';
import { nullIfMissing } from '../../../../lib/error-code.ts';
import { readTextFile } from '../../../../server/io/text-file.ts';
import { dataDirectories } from '../../../../storage/files/data-directories.ts';
import { DirectoryLock } from '../../../../storage/io/directory-lock.ts';
import { DIRECTORY_MODE, FILE_MODE } from '../../../../storage/io/file-access.ts';
import { CommandError } from '../../../command/exit.ts';
import { type FoundProcess, lookUpProcess, realPath } from './process-lookup.ts';

/** A server that can be started and stopped in the background. */
export type ServerPaths = {
  readonly configFile: string;
  readonly dataDir: string;
  readonly dataLogDir: string;
  /** ZOOPIDFILE and ZOO_LOG_DIR of zkServer.sh; null or absent if they are not set. */
  readonly pidFile?: string | null;
  readonly logDir?: string | null;
};

/** What a pid file says. */
export type PidFileState =
  | { readonly kind: 'missing' }
  | { readonly kind: 'running'; readonly pid: number }
  /** A server of other data, as in the copy of a data directory. The file can still be its own. */
  | { readonly kind: 'foreign'; readonly why: string }
  /** A server that may use this data; `why` has the remedy. */
  | { readonly kind: 'unknown'; readonly why: string }
  /** The server has ended; `why` tells how this is known. */
  | { readonly kind: 'stale'; readonly why: string };

/** The file with the number of the server's process, where zkServer.sh writes it, too. */
export class PidFile {
  readonly path: string;
  readonly #place: ServerPaths;

  constructor(place: ServerPaths) {
    this.#place = place;
    this.path = place.pidFile ?? path.join(place.dataDir, 'zookeeper_server.pid');
  }

  /**
   * Returns the file of a server that may run. The file of `place` comes first; the server can have
   * been started before zookeeper-env.sh named that file.
   */
  static async find(place: ServerPaths): Promise<PidFile> {
    for (const pidFile of new Set([place.pidFile ?? null, process.env['ZOOPIDFILE'] || null])) {
      const file = new PidFile({ ...place, pidFile });
      const { kind } = await file.state();
      if (kind === 'running' || kind === 'unknown') return file;
    }
    return new PidFile(place);
  }

  async state(): Promise<PidFileState> {
    const text = await this.#text();
    if (text === null) return { kind: 'missing' };
    const pid = Number(text.trim());
    if (!Number.isSafeInteger(pid) || pid < 1) {
      return { kind: 'stale', why: `${this.path} contains no process number` };
    }
    const holder = await this.lockHolder().catch((error: Error) => error);
    if (pid === holder) return { kind: 'running', pid };
    const found = await lookUpProcess(pid, this.#place.configFile);
    if (found.kind === 'server') return { kind: 'running', pid };
    if (found.kind === 'apache') return this.#stateOfApache(pid, found);
    if (holder instanceof Error) return { kind: 'unknown', why: holder.message };
    if (found.kind === 'unknown') {
      const what = `Process ${pid} of ${this.path} cannot be examined: ${found.why}`;
      return { kind: 'unknown', why: `${what}; ${remedyFor(pid)}.` };
    }
    const why =
      found.kind === 'ended'
        ? `process ${pid} of ${this.path} has ended`
        : `process ${pid} of ${this.path} is another program now: ${found.command}`;
    return { kind: 'stale', why };
  }

  /**
   * Returns the process of the Okapi server that uses the data, however it was started; null if
   * there is none. Rejects if that cannot be checked, or if the process is unknown.
   */
  async lockHolder(): Promise<number | null> {
    const { snapDir, logDir } = dataDirectories(this.#place);
    for (const directory of new Set([logDir, snapDir])) {
      const holder = await DirectoryLock.holder(directory);
      if (holder === null) continue;
      const pid = /^process (\d+)$/.exec(holder)?.[1];
      if (pid !== undefined) return Number(pid);
      throw new CommandError(
        `cannot identify the process that uses ${directory}: it does not answer; try again, as its user or as root`,
      );
    }
    return null;
  }

  /** Writes the number without a newline, as zkServer.sh does. */
  async write(pid: number): Promise<void> {
    await mkdir(path.dirname(this.path), { recursive: true, mode: DIRECTORY_MODE });
    await writeFile(this.path, String(pid), { mode: FILE_MODE });
  }

  /** Removes the file, unless another server has written it meanwhile. */
  async remove(pid: number): Promise<void> {
    if ((await this.#text())?.trim() === String(pid)) await rm(this.path, { force: true });
  }

  /** Apache's server locks no directory, so only its configuration tells which data it uses. */
  async #stateOfApache(
    pid: number,
    { configFile, directory }: Extract<FoundProcess, { kind: 'apache' }>,
  ): Promise<PidFileState> {
    const content = await readTextFile(configFile).catch(() => null);
    const { properties } = parseProperties(content ?? '');
    const dataDir = properties.findLast(({ key }) => key === 'dataDir')?.value.trim();
    const what = `${pid} of ${this.path} is Apache ZooKeeper with ${configFile}`;
    if (dataDir === undefined || (directory === null && !path.isAbsolute(dataDir))) {
      const why = `Process ${what}, whose dataDir cannot be read; ${remedyFor(pid)}.`;
      return { kind: 'unknown', why };
    }
    const used = await realPath(path.resolve(directory ?? '/', dataDir));
    return used === (await realPath(this.#place.dataDir))
      ? { kind: 'running', pid }
      : { kind: 'foreign', why: `process ${what}, and serves ${used}` };
  }

  #text(): Promise<string | null> {
    return readFile(this.path, 'utf8').catch(nullIfMissing);
  }
}

function remedyFor(pid: number): string {
  return `run kill ${pid} if it serves this data, and otherwise remove the pid file`;
}
