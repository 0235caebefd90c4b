import type { Config } from '../../config/config-type.ts';
import type { Log } from '../../lib/log.ts';
import { temporaryCause } from '../../storage/disk/disk-full.ts';
import { readSmallFile } from '../../storage/disk/read-small-file.ts';
import { replaceFile, replacePrivateFile } from '../../storage/disk/replace-file.ts';
import { retryWhileDiskFull } from '../../storage/disk/retry-while-disk-full.ts';
import { dataDirectories } from '../../storage/files/data-directories.ts';
import { METADATA } from '../../storage/metadata/metadata-names.ts';
import {
  decodeSessionKeys,
  encodeSessionKeys,
  type SessionKeys,
} from '../../storage/metadata/session-keys.ts';
import { storedValue } from '../../storage/metadata/stored.ts';
import type { Disk, LogClock } from '../../storage/ports.ts';
import {
  isGeneratedToken,
  isLaterToken,
  isSharedToken,
  secretFrom,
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

/** Returns the file of the generated token; null if this server does not use one. */
export function generatedTokenFile({ http, dataDir }: SecretStoreConfig): string | null {
  return http?.tokenFile === null ? `${dataDir}/${METADATA.dataDir.adminToken}` : null;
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
  readonly #tokenFile: string | null;
  readonly #keysFile: string;
  #value: Secrets;
  #storedToken: string | null = null;
  /** Each settles when the last requested write of its file has ended. */
  #tokenWrites: Promise<void> = Promise.resolve();
  #keyWrites: Promise<void> = Promise.resolve();
  /** Number of writes for which `whenStored` waits, and its waiting callers in their order. */
  #awaitedCount = 0;
  #waiting: (() => void)[] = [];
  /** Whether a write of the token waits for disk space. */
  #isTokenPaused = false;
  #isStopped = false;

  constructor(config: SecretStoreConfig, found: Secrets, ports: SecretStorePorts) {
    this.#ports = ports;
    this.#tokenFile = generatedTokenFile(config);
    this.#keysFile = keysFileOf(config);
    this.#value = found;
  }

  /**
   * Reads the files, and generates what this server needs without a leader: a token, and the key of
   * a standalone server. The data directory must be locked.
   *
   * @throws if the session keys are of a later format, or the user may not read them
   */
  static async open(config: SecretStoreConfig, ports: SecretStorePorts): Promise<SecretStore> {
    const tokenFile = generatedTokenFile(config);
    const token = tokenFile === null ? null : await readToken(tokenFile, ports);
    const store = new SecretStore(config, { ...(await readKeys(config, ports)), token }, ports);
    // A token that was found is written again, because a volume's mount can have widened its mode.
    if (tokenFile !== null) store.#setToken(token ?? tokenAfter(null, 0, ports.newNonce()));
    if (config.ensemble === null) store.#setKeys(store.#keysOrNew, true);
    await new Promise<void>((resolve) => store.whenStored(resolve));
    return store;
  }

  get value(): Secrets {
    return this.#value;
  }

  /** The token that is on disk. A server with `http.tokenFile` only passes the token on. */
  get storedToken(): string | null {
    return this.#tokenFile === null ? this.#value.token : this.#storedToken;
  }

  /** Whether this server accepts the generated token. */
  get usesToken(): boolean {
    return this.#tokenFile !== null;
  }

  /** Generates what the members of an ensemble lack, when this server begins to lead `epoch`. */
  lead(epoch: number): void {
    if (this.usesToken && !isSharedToken(this.#value.token)) this.rotateToken(epoch);
    this.#setKeys(this.#keysOrNew, this.#value.isInUse);
  }

  /** Takes over the secrets of the leader, and keeps what this server has beyond them. */
  follow({ token, keys, isInUse }: Secrets): void {
    // Without keys, this server is new to the ensemble, and its token can be that of another one.
    const ownToken = this.#value.keys.length === 0 ? null : this.#value.token;
    if (isLaterToken(token, ownToken)) this.#setToken(token);
    this.#setKeys([...new Set([...keys, ...this.#value.keys])], isInUse);
  }

  /** Adds what a learner has beyond the secrets of this server. */
  merge({ token, keys }: Pick<Secrets, 'token' | 'keys'>): void {
    if (isLaterToken(token, this.#value.token)) this.#setToken(token);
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

  /**
   * Calls `run` when all keys are on disk, and the token was written or has failed once. Calls keep
   * their order.
   */
  whenStored(run: () => void): void {
    if (this.#awaitedCount === 0) run();
    else this.#waiting.push(run);
  }

  /** Ends the attempts to write to a full disk. */
  stop(): void {
    this.#isStopped = true;
  }

  get #keysOrNew(): readonly string[] {
    const { keys } = this.#value;
    return keys.length > 0 ? keys : [secretFrom(this.#ports.newNonce())];
  }

  #setToken(token: string): void {
    this.#value = { ...this.#value, token };
    const file = this.#tokenFile;
    if (file === null) return;
    const { disk, log } = this.#ports;
    const done = this.#await();
    const report = (reason: string): void => {
      log.error({ file, reason }, 'cannot store the admin token; an earlier one remains valid');
      done();
    };
    const write = async (): Promise<void> => {
      await replacePrivateFile(disk, file, Buffer.from(`${token}\n`));
      this.#storedToken = token;
      this.onStored();
    };
    // An earlier write that waits for space must not delay the clients.
    if (this.#isTokenPaused) done();
    this.#tokenWrites = this.#tokenWrites
      .then(() =>
        this.#retry(write, (error) => {
          this.#isTokenPaused = true;
          report(temporaryCause(error));
        }),
      )
      .then(done, (error: Error) => report(error.message))
      .finally(() => {
        this.#isTokenPaused = false;
      });
  }

  #setKeys(keys: readonly string[], isInUse: boolean): void {
    const before = this.#value;
    if (isInUse === before.isInUse && keys.join() === before.keys.join()) return;
    this.#value = { ...before, keys, isInUse };
    const { disk, log, onFatal } = this.#ports;
    const file = this.#keysFile;
    const done = keys.length > before.keys.length ? this.#await() : () => {};
    const write = (): Promise<void> => replaceFile(disk, file, encodeSessionKeys(this.#value));
    const report = (error: Error): void =>
      log.error({ file }, `waiting until this file can be written: ${temporaryCause(error)}`);
    this.#keyWrites = this.#keyWrites
      .then(() => this.#retry(write, report))
      .then(done, (error: Error) => onFatal(error, `cannot write ${file}`));
  }

  #retry(write: () => Promise<void>, onPaused: (error: Error) => void): Promise<void> {
    // After a stop, the directory is no longer locked, and nothing may be reported as stored.
    const attempt = (): Promise<void> => (this.#isStopped ? new Promise(() => {}) : write());
    return retryWhileDiskFull(attempt, this.#ports.clock, onPaused);
  }

  /** Makes `whenStored` wait until the returned function is called for the first time. */
  #await(): () => void {
    let isDone = false;
    this.#awaitedCount++;
    return () => {
      if (isDone) return;
      isDone = true;
      if (--this.#awaitedCount > 0) return;
      for (const run of this.#waiting.splice(0)) this.whenStored(run);
    };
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
