import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { dataDirectories } from '../../../storage/files/data-directories.ts';
import { DirectoryLock } from '../../../storage/io/directory-lock.ts';
import { lookUpProcess } from './process-lookup.ts';

/** A server that can be started and stopped in the background. */
export type ServerPlace = {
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
  /** The server has ended; `why` tells how this is known. */
  | { readonly kind: 'stale'; readonly why: string };

/** The file with the number of the server's process, where zkServer.sh writes it, too. */
export class PidFile {
  readonly path: string;
  readonly #place: ServerPlace;

  constructor(place: ServerPlace) {
    this.#place = place;
    this.path = place.pidFile ?? path.join(place.dataDir, 'zookeeper_server.pid');
  }

  /**
   * Returns the file of a running server. The file of `place` comes first; the server can have been
   * started before zookeeper-env.sh named that file.
   */
  static async find(place: ServerPlace): Promise<PidFile> {
    const own = new PidFile(place);
    const earlier = new PidFile({ ...place, pidFile: process.env['ZOOPIDFILE'] || null });
    if ((await own.state()).kind === 'running') return own;
    return (await earlier.state()).kind === 'running' ? earlier : own;
  }

  async state(): Promise<PidFileState> {
    const text = await this.#text();
    if (text === null) return { kind: 'missing' };
    const pid = Number(text.trim());
    if (!Number.isSafeInteger(pid) || pid < 1) {
      return { kind: 'stale', why: `${this.path} contains no process number` };
    }
    if (pid === (await this.lockHolder())) return { kind: 'running', pid };
    const found = await lookUpProcess(pid, this.#place.configFile);
    if (found.kind === 'server') return { kind: 'running', pid };
    const why =
      found.kind === 'ended'
        ? `process ${pid} of ${this.path} has ended`
        : `process ${pid} of ${this.path} is another program now: ${found.command}`;
    return { kind: 'stale', why };
  }

  /**
   * Returns the process of the Okapi server that uses the data, however it was started; null if
   * there is none.
   */
  async lockHolder(): Promise<number | null> {
    const { snapDir, logDir } = dataDirectories(this.#place);
    for (const directory of new Set([logDir, snapDir])) {
      const holder = await DirectoryLock.holder(directory);
      const pid = /^process (\d+)$/.exec(holder ?? '')?.[1];
      if (pid !== undefined) return Number(pid);
    }
    return null;
  }

  /** Writes the number without a newline, as zkServer.sh does. */
  async write(pid: number): Promise<void> {
    await mkdir(path.dirname(this.path), { recursive: true });
    await writeFile(this.path, String(pid));
  }

  /** Removes the file, unless another server has written it meanwhile. */
  async remove(pid: number): Promise<void> {
    if ((await this.#text())?.trim() === String(pid)) await rm(this.path, { force: true });
  }

  async #text(): Promise<string | null> {
    try {
      return await readFile(this.path, 'utf8');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
      throw error;
    }
  }
}
