/**
 * What a backup job and a server say to each other. docs/reference/http.md describes the routes.
 */

import { INTEGER, listOf, nullable, objectOf, type Shaped, TEXT } from '../../lib/json-shape.ts';

export const BACKUP_ACTIONS = ['survey', 'read', 'snapshot', 'report'] as const;
export type BackupAction = (typeof BACKUP_ACTIONS)[number];

/** An action is a POST to this path and its name. */
export const BACKUP_PATH = '/backup/v1/';

export type BackupRequest = {
  readonly action: BackupAction;
  readonly query: Readonly<Record<string, string>>;
};

/** From status 400 on, the body is a text with reason and remedy. */
export type BackupReply = { readonly status: number; readonly body: Buffer };

export const BackupStatus = {
  OK: 200,
  /** The snapshot is still being written. */
  PENDING: 202,
  INVALID: 400,
  DISABLED: 403,
  /** The file does not exist. 404 is the reply of a release without these routes. */
  PURGED: 410,
  UNAVAILABLE: 503,
} as const;

export const MAX_READ_BYTES: number = 1 << 20;
/** The reply to a read begins with the size of the file, as an unsigned big-endian number. */
export const SIZE_BYTES = 6;

/** Silence after which a job gives up a server, so that another one can keep the backup current. */
export const SILENCE_MS = 2000;

/** Reply to a survey. zxid and digest are hexadecimal. */
export type SurveyMessage = Shaped<typeof SURVEY_MESSAGE>;
export const SURVEY_MESSAGE = objectOf({
  /** Identifies the process and its history. Later requests repeat it. */
  source: TEXT,
  zxid: TEXT,
  digest: nullable(TEXT),
  acceptedEpoch: nullable(INTEGER),
  currentEpoch: nullable(INTEGER),
  epochIds: TEXT,
  /** File names, in ascending order. */
  logs: listOf(TEXT),
  snapshots: listOf(TEXT),
});
