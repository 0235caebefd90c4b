import type { Config } from '../../../config/config-type.ts';
import type { Timer } from '../../../lib/clock.ts';
import type { Log } from '../../../lib/log.ts';
import { temporaryCause } from '../../../storage/disk/disk-full.ts';
import { readSmallFile } from '../../../storage/disk/read-file.ts';
import { replaceFile, replacePrivateFile } from '../../../storage/disk/replace-file.ts';
import { retryWhileDiskFull } from '../../../storage/disk/retry-while-disk-full.ts';
import { dataDirectories } from '../../../storage/files/data-directories.ts';
import { METADATA } from '../../../storage/metadata/metadata-names.ts';
import {
  decodeSessionKeys,
  encodeSessionKeys,
  type SessionKeys,
} from '../../../storage/metadata/session-keys.ts';
import { storedValue } from '../../../storage/metadata/stored.ts';
import type { Disk, LogClock } from '../../../storage/ports.ts';
import {
  isGeneratedToken,
  isSharedToken,
  secretFrom,
  supersedes,
  tokenAfter,
} from './admin-token.ts';

/** What members share. `token` is null until a leader has generated one. */
export type Secrets = SessionKeys & { readonly token: string | null };

export type SecretStoreConfig = Pick<Config, 'dataDir' | 'dataLogDir' | 'http' | 'ensemble'>;

export type SecretStorePorts = {
  readonly disk: Disk;
  readonly clock: Pick<LogClock, 'setTimer'>;
  readonly log: Log;
  /** Returns an unpredictable text, never the same twice. */
  readonly newNonce: () => string;
  /** Called when the session keys cannot be written, for another reason than a full disk. */
  readonly onFatal: (error: Error, what: string) => void;
};

const TOKEN_RETRY_MS = 1000;
const NOT_STORED = 'cannot store the admin token; an earlier one remains valid until this succeeds';

/** Returns the file of the admin token: the configured one, or that of the generated token. */
export function adminTokenFile({ http, dataDir }: Pick<Config, 'dataDir' | 'http'>): string {
  return http?.tokenFile ?? `${dataDir}/${METADATA.dataDir.adminToken}`;
}

/** Returns null if this server does not use a generated token. */
function generatedTokenFile(config: SecretStoreConfig): string | null {
  return config.http?.tokenFile === null ? adminTokenFile(config) : null;
}

/**
 * The generated admin token and the session keys of a server, in memory and in their files. They
 * are not in the tree, so that no log, snapshot or backup has them.
 *
 * A key must be on disk before this server acknowledges anything that follows it. The token is only
 * for operators, so a server that cannot store it serves its clients all the same.
 */
export class SecretStore {
  /** Called when `storedToken` may have changed. */
  onStored: () => void = () => {};
  readonly #ports: SecretStorePorts;
  /** Null while the server has `http.tokenFile`. */
  #tokenFile: string | null = null;
  readonly #keysFile: string;
  #value: Secrets;
  #storedToken: string | null = null;
  /** Settles when the running attempt to write the token has ended; null if there is none. */
  #tokenAttempt: Promise<void> | null = null;
  #tokenRetry: Timer | null = null;
  #storedKeys: readonly string[];
  /** Settles when the last requested write of the keys has ended. */
  #keyWrites: Promise<void> = Promise.resolve();
  /** The callers of `whenStored` that wait, in their order. */
  readonly #waiting: (() => void)[] = [];
  /** Called when a write of the keys begins to wait for disk space. */
  #onDiskFull: () => void = () => {};
  #hasAllKeys = true;
  #isStopped = false;

  constructor(config: SecretStoreConfig, found: Secrets, ports: SecretStorePorts) {
    this.#ports = ports;
    this.#keysFile = keysFileOf(config);
    this.#value = found;
    this.#storedKeys = found.keys;
  }

  /**
   * Reads the files, and generates what this server needs without a leader: a token, and the key of
   * a standalone server. The data directory must be locked.
   *
   * @throws if the session keys are of a later format, or the user may not read them
   */
  static async open(config: SecretStoreConfig, ports: SecretStorePorts): Promise<SecretStore> {
    const store = new SecretStore(
      config,
      { ...(await readKeys(config, ports)), token: null },
      ports,
    );
    await store.followConfig(config);
    if (config.ensemble === null) store.#setKeys(store.#keysOrNew, true);
    await new Promise<void>((resolve) => {
      // A server also starts on a full disk, with Apache's passwords until the key is stored.
      store.#onDiskFull = resolve;
      store.whenStored(resolve);
    });
    await store.#tokenAttempt;
    return store;
  }

  /** Begins or ends the use of the generated token, as `http.tokenFile` says. */
  async followConfig(config: SecretStoreConfig): Promise<void> {
    const file = generatedTokenFile(config);
    if (file === this.#tokenFile) return;
    const found = file === null ? null : await readToken(file, this.#ports);
    this.#tokenFile = file;
    if (file === null) return;
    const { token } = this.#value;
    const latest = supersedes(token, found) ? token : found;
    // A token that was found is written again, because a volume's mount can have widened its mode.
    this.#setToken(latest ?? tokenAfter(null, 0, this.#ports.newNonce()));
  }

  get value(): Secrets {
    return this.#value;
  }

  /** The token that is on disk. A server with `http.tokenFile` only passes the token on. */
  get storedToken(): string | null {
    return this.#tokenFile === null ? this.#value.token : this.#storedToken;
  }

  /** Whether new sessions may get passwords that derive from the first key. */
  get issuesPasswords(): boolean {
    const { isInUse, keys } = this.#value;
    return isInUse && this.#storedKeys.includes(keys[0] ?? '');
  }

  /** False while this server follows a leader that has sent it no key, so that it may lack one. */
  get hasAllKeys(): boolean {
    return this.#hasAllKeys;
  }

  /** Whether this server accepts the generated token. */
  get usesToken(): boolean {
    return this.#tokenFile !== null;
  }

  /** Generates what the members of an ensemble lack, when this server begins to lead `epoch`. */
  lead(epoch: number): void {
    this.#hasAllKeys = true;
    if (this.usesToken && !isSharedToken(this.#value.token)) this.rotateToken(epoch);
    this.#setKeys(this.#keysOrNew, this.#value.isInUse);
  }

  /** Takes over the secrets of the leader, and keeps what this server has beyond them. */
  follow({ token, keys, isInUse }: Secrets): void {
    this.#hasAllKeys = keys.length > 0;
    // Without keys, this server is new to the ensemble, and its token can be that of another one.
    const ownToken = this.#value.keys.length === 0 ? null : this.#value.token;
    if (supersedes(token, ownToken)) this.#setToken(token);
    this.#setKeys([...new Set([...keys, ...this.#value.keys])], isInUse);
  }

  /** Adds what a learner has beyond the secrets of this server. */
  merge({ token, keys }: Pick<Secrets, 'token' | 'keys'>): void {
    if (supersedes(token, this.#value.token)) this.#setToken(token);
    this.#setKeys([...new Set([...this.#value.keys, ...keys])], this.#value.isInUse);
  }

  setInUse(isInUse: boolean): void {
    this.#setKeys(this.#value.keys, isInUse);
  }

  /** Replaces the token, and returns the new one. `epoch` is 0 for a token of this server alone. */
  rotateToken(epoch: number): string {
    const token = tokenAfter(this.#value.token, epoch, this.#ports.newNonce());
    this.#setToken(token);
    return token;
  }

  /** Calls `run` when all keys are on disk. Calls keep their order. */
  whenStored(run: () => void): void {
    if (this.#storedKeys.length === this.#value.keys.length) run();
    else this.#waiting.push(run);
  }

  /** Calls `run` when the token is on disk, or an attempt to write it has failed. */
  whenTokenTried(run: () => void): void {
    if (this.#tokenAttempt === null) run();
    else void this.#tokenAttempt.then(run);
  }

  /** Ends the attempts to write. */
  stop(): void {
    this.#isStopped = true;
    this.#tokenRetry?.cancel();
  }

  get #keysOrNew(): readonly string[] {
    const { keys } = this.#value;
    return keys.length > 0 ? keys : [secretFrom(this.#ports.newNonce())];
  }

  #setToken(token: string): void {
    const before = this.#value.token;
    this.#value = { ...this.#value, token };
    const file = this.#tokenFile;
    if (file === null) return;
    if (isSharedToken(before) && before !== token) {
      this.#ports.log.info({ file }, 'replacing the admin token');
    }
    this.#tokenAttempt ??= this.#writeToken(file, 'first');
  }

  async #writeToken(file: string, attempt: 'first' | 'repeated'): Promise<void> {
    const { disk, clock, log } = this.#ports;
    this.#tokenRetry?.cancel();
    try {
      do {
        const { token } = this.#value;
        await replacePrivateFile(disk, file, Buffer.from(`${token}\n`));
        this.#storedToken = token;
      } while (this.#storedToken !== this.#value.token && !this.#isStopped);
    } catch (error) {
      if (attempt === 'first') log.error({ file, reason: (error as Error).message }, NOT_STORED);
      const retry = (): void => {
        this.#tokenAttempt = this.#writeToken(file, 'repeated');
      };
      if (!this.#isStopped) this.#tokenRetry = clock.setTimer(TOKEN_RETRY_MS, retry);
      return;
    } finally {
      this.#tokenAttempt = null;
    }
    this.onStored();
  }

  #setKeys(keys: readonly string[], isInUse: boolean): void {
    const before = this.#value;
    if (isInUse === before.isInUse && keys.join() === before.keys.join()) return;
    this.#value = { ...before, keys, isInUse };
    const { disk, clock, log, onFatal } = this.#ports;
    const file = this.#keysFile;
    const write = async (): Promise<void> => {
      // After a stop, the directory is no longer locked.
      if (this.#isStopped) return;
      const value = this.#value;
      await replaceFile(disk, file, encodeSessionKeys(value));
      this.#storedKeys = value.keys;
    };
    const onPaused = (error: Error): void => {
      log.error({ file }, `waiting until this file can be written: ${temporaryCause(error)}`);
      this.#onDiskFull();
    };
    this.#keyWrites = this.#keyWrites
      .then(() => retryWhileDiskFull(write, clock, onPaused))
      .then(
        () => {
          for (const run of this.#waiting.splice(0)) this.whenStored(run);
        },
        (error: Error) => onFatal(error, `cannot write ${file}`),
      );
  }
}

function keysFileOf(config: SecretStoreConfig): string {
  return `${dataDirectories(config).snapDir}/${METADATA.snapDir.sessionKeys}`;
}

/** Returns null if the file has no generated token. The server then replaces it. */
async function readToken(file: string, { disk, log }: SecretStorePorts): Promise<string | null> {
  const bytes = await readSmallFile(disk, file, 1024).catch((error: Error) => error);
  if (bytes === null) return null;
  const text = bytes instanceof Error ? null : bytes.toString().trim();
  if (isGeneratedToken(text)) return text;
  const reason = bytes instanceof Error ? bytes.message : 'it has no generated token';
  log.warn({ file, reason }, 'replacing the admin token; for one of your own, set http.tokenFile');
  return null;
}

async function readKeys(
  config: SecretStoreConfig,
  { disk, log }: SecretStorePorts,
): Promise<SessionKeys> {
  const file = keysFileOf(config);
  const bytes = await readSmallFile(disk, file).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'EIO') return Buffer.alloc(0);
    throw error;
  });
  const keys = bytes === null ? null : storedValue(decodeSessionKeys(bytes, file));
  if (bytes !== null && keys === null) {
    const outcome =
      config.ensemble === null ? 'earlier sessions will expire' : 'the leader will send them again';
    log.warn({ file }, `the session keys are damaged; ${outcome}`);
  }
  return keys ?? { keys: [], isInUse: false };
}
