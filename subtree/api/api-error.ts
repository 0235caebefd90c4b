import type { ApiErrorCode, ApiProblem } from './api-types.ts';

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
