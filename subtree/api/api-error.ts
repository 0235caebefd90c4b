import type { ApiErrorCode, ApiProblem } from './api-types.ts';

/** HTTP status of each code. */
export const STATUS_OF: Readonly<Record<ApiErrorCode, number>> = {
  BAD_REQUEST: 400,
  AFTER_REACH: 400,
  UNAUTHENTICATED: 401,
  LOGIN_REQUIRED: 401,
  READ_ONLY: 403,
  NO_AUTH: 403,
  NOT_ADMINISTRATOR: 403,
  FOREIGN_REQUEST: 403,
  DISABLED: 403,
  NO_NODE: 404,
  NO_SESSION: 404,
  NO_ROUTE: 404,
  BAD_METHOD: 405,
  AMBIGUOUS_TIME: 409,
  CONFLICT: 409,
  NODE_EXISTS: 409,
  NOT_EMPTY: 409,
  REFUSED: 409,
  COUNTERS: 409,
  ACL_REQUIRED: 409,
  LAST_MEMBER: 409,
  BEFORE_REACH: 410,
  IN_GAP: 410,
  TOO_LARGE: 413,
  NOT_JSON: 415,
  BUSY: 429,
  INTERNAL: 500,
  NOT_SUPPORTED: 501,
  OUTCOME_UNKNOWN: 502,
  UNAVAILABLE: 503,
  TIMEOUT: 504,
};

/** A request to the API has failed. The message has the remedy, too. */
export class ApiError extends Error {
  override readonly name: string = 'ApiError';
  readonly problem: ApiProblem;

  constructor(code: ApiErrorCode, message: string, remedy: string | null = null, details?: object) {
    super(remedy === null ? message : `${message}; ${remedy}`);
    this.problem = { code, message, remedy, ...(details === undefined ? {} : { details }) };
  }

  /** The bundle of the console's routes has its own copy of this class. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return value instanceof Error && value.name === 'ApiError';
  }

  static of({ code, message, remedy, details }: ApiProblem): ApiError {
    return new ApiError(code, message, remedy, details);
  }
}
