/** What the main thread and the thread that reads the history send to each other. */
import type { MessagePort } from 'node:worker_threads';
import type { Horizon } from '../../../history/reader/recent-history.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import type { DataDirectories } from '../../../storage/files/data-directories.ts';
import type { ApiProblem } from '../../../subtree/api/api-types.ts';
import type { AccessControlOptions } from '../../clients/auth/access-control.ts';
import type { SchemesConfig } from '../../clients/auth/providers.ts';
import type { HistoryJob } from '../../ops/http/api/api-backend.ts';

export type HistoryWorkerData = AccessControlOptions & {
  readonly directories: DataDirectories;
  readonly diskLowWaterBytes: number | null;
  readonly schemes: SchemesConfig;
};

/** Starts a job. Its further messages use `port`, which the worker closes when it has finished. */
export type JobStart = Pick<HistoryJob, 'call' | 'ids' | 'isNamedOnly' | 'upTo'> & {
  /** Null for an administrator. */
  readonly horizon: Horizon | null;
  readonly port: MessagePort;
};

/** The worker waits for 'more' after each chunk, and for 'rights' after each question. */
export type ToWorker =
  { readonly kind: 'more' | 'abort' } | { readonly kind: 'rights'; readonly bits: Uint8Array };

export type FromWorker =
  | { readonly kind: 'chunk'; readonly bytes: Uint8Array }
  | { readonly kind: 'question'; readonly paths: readonly string[]; readonly since: Zxid }
  | { readonly kind: 'end' }
  | { readonly kind: 'refused'; readonly problem: ApiProblem }
  /** `error` is for the log only, because it can name znodes. */
  | { readonly kind: 'failed'; readonly error: string };
