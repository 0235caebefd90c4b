import { setTimeout as pause } from 'node:timers/promises';
import { S3Client } from '@aws-sdk/client-s3';
import { BackupError } from '../backup-error.ts';
import {
  explainFailure,
  hasTimedOut,
  isTransient,
  type S3Action,
  type S3Failure,
  summaryOf,
} from './s3-failure.ts';

export type S3Limits = {
  /** For connecting, and for a silence within a request. */
  readonly stallMs: number;
  /** For a whole attempt, so that a trickle ends too. */
  readonly attemptMs: number;
  /** The pause before each retry. */
  readonly retryMs: readonly number[];
};

/** Five minutes are enough for a part of an upload at 30 kB/s. */
const LIMITS: S3Limits = { stallMs: 10_000, attemptMs: 300_000, retryMs: [100, 400, 1000] };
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
  readonly #client: S3Client;
  /** For messages. */
  readonly #store: string;
  readonly #limits: S3Limits;

  private constructor(client: S3Client, store: string, limits: S3Limits) {
    this.#client = client;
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
    const client = new S3Client({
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
    });
    return new S3Connection(client, store, limits);
  }

  /** Repeats `attempt` while its failure is transient. @throws BackupError UNAVAILABLE */
  async request<T>(action: S3Action, url: string, attempt: Attempt<T>): Promise<T> {
    const failed = (why: string, cause: unknown) =>
      new BackupError('UNAVAILABLE', `cannot ${VERBS[action]} ${url}: ${why}`, { cause });
    const keys = await this.#inTime((client) => client.config.credentials()).catch((error) => {
      throw failed(
        `there are no credentials (${summaryOf(error)}); set AWS_ACCESS_KEY_ID and ` +
          'AWS_SECRET_ACCESS_KEY, or check AWS_PROFILE or the role of the pod or machine',
        error,
      );
    });
    for (let retries = 0, timeouts = 0; ; retries += 1) {
      try {
        return await this.#inTime(attempt);
      } catch (error) {
        const failure = error as S3Failure;
        if (hasTimedOut(failure)) timeouts += 1;
        const pauseMs = this.#limits.retryMs[retries];
        if (pauseMs === undefined || timeouts === MAX_TIMEOUTS || !isTransient(failure)) {
          // A store can quote the request, which has the token. The secret key is never sent.
          const why = explainFailure(failure, action, this.#store);
          throw failed(keys.sessionToken ? why.replaceAll(keys.sessionToken, '***') : why, error);
        }
        await pause(pauseMs);
      }
    }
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

/** Returns the endpoint without a user and password. */
function originOf(endpoint: string): string {
  if (/^https?:\/\//i.test(endpoint) && URL.canParse(endpoint)) return new URL(endpoint).origin;
  throw new BackupError(
    'UNUSABLE',
    'cannot use the S3 endpoint: it is not an HTTP URL; write https://host:port in ' +
      "AWS_ENDPOINT_URL, AWS_ENDPOINT_URL_S3 or the profile's endpoint_url",
  );
}
