import { setTimeout as pause } from 'node:timers/promises';
import { S3Client, type S3ClientConfig } from '@aws-sdk/client-s3';
import { BackupError, type BackupErrorCode } from '../backup-error.ts';
import {
  explainFailure,
  hasInvalidKeys,
  hasTimedOut,
  isDenied,
  isTransient,
  type S3Action,
  type S3Failure,
  summaryOf,
  usesEnvironmentKeys,
} from './s3-failure.ts';

export type S3Limits = {
  /** For connecting, and for a silence within a request. */
  readonly stallMs: number;
  /** For a whole attempt, so that a trickle ends too. */
  readonly attemptMs: number;
  /** The pause before each retry. */
  readonly retryMs: readonly number[];
  /** For which a store may reject the keys in a pod's environment before the job gives up. */
  readonly rejectedMs: number;
};

type Keys = Awaited<ReturnType<S3Client['config']['credentials']>>;

/** Five minutes are enough for a part of an upload at 30 kB/s. */
const LIMITS: S3Limits = {
  stallMs: 10_000,
  attemptMs: 300_000,
  retryMs: [100, 400, 1000],
  rejectedMs: 60_000,
};
/** A store that hangs is reported within 30 s. */
const MAX_TIMEOUTS = 2;
/** What self-hosted stores expect by default. AWS replies with the bucket's region. */
const DEFAULT_REGION = 'us-east-1';

const VERBS: Readonly<Record<S3Action, string>> = {
  GetObject: 'read',
  PutObject: 'write',
  PutObjectIf: 'write',
  DeleteObject: 'delete',
  ListBucket: 'list',
  AbortMultipartUpload: 'abort the upload of',
};

/** Sends a request, and reads all of its reply. */
export type Attempt<T> = (client: S3Client, options: { abortSignal: AbortSignal }) => Promise<T>;

/**
 * Requests to the store that AWS's settings name, with timeouts and retries. Idle sockets do not
 * keep the process alive, so it needs no closing.
 */
export class S3Connection {
  readonly #settings: S3ClientConfig;
  readonly #client: S3Client;
  /** For messages. */
  readonly #store: string;
  readonly #limits: S3Limits;
  /** When the store first rejected the keys; null if a request has succeeded since. */
  #rejectedAtMs: number | null = null;

  private constructor(settings: S3ClientConfig, store: string, limits: S3Limits) {
    this.#settings = settings;
    this.#client = new S3Client(settings);
    this.#store = store;
    this.#limits = limits;
  }

  /** Reads the settings; sends nothing to the store. @throws BackupError UNUSABLE */
  static async open(limits: S3Limits = LIMITS): Promise<S3Connection> {
    // The warning is about later releases of the SDK. Okapi bundles this one.
    process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] = 'true';
    const { config } = new S3Client({});
    const endpoint = await config.serviceConfiguredEndpoint?.();
    const store = endpoint ? originOf(endpoint) : 'Amazon S3';
    const settings = {
      region: await config.region().catch(() => DEFAULT_REGION),
      // A self-hosted store rarely has a DNS name for each bucket.
      forcePathStyle: Boolean(endpoint),
      // Many stores reject the SDK's own checksums. All know Content-MD5.
      requestChecksumCalculation: 'WHEN_REQUIRED',
      responseChecksumValidation: 'WHEN_REQUIRED',
      // It would take a new connection for each part.
      expectContinueHeader: false,
      // The SDK's retries do not cover the body of a reply, and hide that a write was repeated.
      maxAttempts: 1,
      requestHandler: { connectionTimeout: limits.stallMs, socketTimeout: limits.stallMs },
      // For the credential providers, which would read each file only once per process.
      ignoreCache: true,
    } as const;
    const connection = new S3Connection(settings, store, limits);
    // Fixes the endpoint before the files are read again: in a half-written one it could be absent.
    await connection.#client.config.serviceConfiguredEndpoint?.();
    return connection;
  }

  /**
   * Repeats `attempt` while its failure is transient, and once if the credentials were rotated.
   *
   * @throws BackupError UNAVAILABLE; UNUSABLE if only a restart can replace the credentials
   */
  async request<T>(action: S3Action, url: string, attempt: Attempt<T>): Promise<T> {
    const failed = (code: BackupErrorCode, why: string, cause: unknown) =>
      new BackupError(code, `cannot ${VERBS[action]} ${url}: ${why}`, { cause });
    let keys = await this.#inTime((client) => client.config.credentials()).catch((error) => {
      throw failed(
        'UNAVAILABLE',
        `there are no credentials (${summaryOf(error)}); set AWS_ACCESS_KEY_ID and ` +
          'AWS_SECRET_ACCESS_KEY, or check AWS_PROFILE or the role of the pod or machine',
        error,
      );
    });
    for (let retries = 0, timeouts = 0, hasReloaded = false; ;) {
      try {
        const result = await this.#inTime(attempt);
        this.#rejectedAtMs = null;
        return result;
      } catch (error) {
        const failure = error as S3Failure;
        if (isDenied(failure) && !hasReloaded) {
          hasReloaded = true;
          const rejected = keys;
          keys = (await this.#reloadKeys()) ?? rejected;
          if (!isSame(keys, rejected)) continue;
        }
        if (hasTimedOut(failure)) timeouts += 1;
        const pauseMs = this.#limits.retryMs[retries++];
        if (pauseMs === undefined || timeouts === MAX_TIMEOUTS || !isTransient(failure)) {
          if (hasInvalidKeys(failure)) this.#rejectedAtMs ??= performance.now();
          const code = hasInvalidKeys(failure) && this.#needsRestart() ? 'UNUSABLE' : 'UNAVAILABLE';
          // A store can quote the request, which has the token. The secret key is never sent.
          const why = explainFailure(failure, action, this.#store);
          const token = keys.sessionToken;
          throw failed(code, token ? why.replaceAll(token, '***') : why, error);
        }
        await pause(pauseMs);
      }
    }
  }

  /**
   * Finds the credentials as a new process would, because a client caches them until they expire.
   * Returns null, and keeps the present ones, if there are none: a file can be half-written.
   */
  async #reloadKeys(): Promise<Keys | null> {
    const { credentials } = new S3Client(this.#settings).config;
    const keys = await this.#inTime(() => credentials()).catch(() => null);
    if (keys !== null) this.#client.config.credentials = credentials;
    return keys;
  }

  /**
   * Kubernetes restarts a container that exits, with the present values of its Secret. Elsewhere
   * nothing may restart the job, and the store may yet accept the keys again, so it keeps trying.
   */
  #needsRestart(): boolean {
    if (!usesEnvironmentKeys() || !process.env['KUBERNETES_SERVICE_HOST']) return false;
    return performance.now() - this.#rejectedAtMs! >= this.#limits.rejectedMs;
  }

  async #inTime<T>(attempt: Attempt<T>): Promise<T> {
    const abort = new AbortController();
    let timer: NodeJS.Timeout | undefined;
    try {
      return await new Promise<T>((resolve, reject) => {
        const expire = () => reject(Object.assign(new Error(), { name: 'TimeoutError' }));
        timer = setTimeout(expire, this.#limits.attemptMs);
        attempt(this.#client, { abortSignal: abort.signal }).then(resolve, reject);
      });
    } catch (error) {
      // An unread reply would keep its socket, and with it the process.
      abort.abort();
      throw error;
    } finally {
      clearTimeout(timer);
    }
  }
}

function isSame(a: Keys, b: Keys): boolean {
  const parts = ['accessKeyId', 'secretAccessKey', 'sessionToken'] as const;
  return parts.every((part) => a[part] === b[part]);
}

/** Returns the endpoint without a user and password. */
function originOf(endpoint: string): string {
  if (/^https?:\/\//i.test(endpoint) && URL.canParse(endpoint)) return new URL(endpoint).origin;
  throw new BackupError(
    'UNUSABLE',
    'cannot use the S3 endpoint: it is not an HTTP URL; write https://host:port in ' +
      "AWS_ENDPOINT_URL, AWS_ENDPOINT_URL_S3 or the profile's endpoint_url",
  );
}
