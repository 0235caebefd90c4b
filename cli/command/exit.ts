/** Exit codes of all commands. `status`, `bench` and `server` have further ones. */
export const Exit = {
  FINE: 0,
  /** The command has failed, or the examined data is damaged, different or unreadable. */
  FOUND_PROBLEM: 1,
  /** The command line or the configuration is invalid. */
  INVALID_INVOCATION: 2,
} as const;
export type Exit = (typeof Exit)[keyof typeof Exit];

/** The command line is invalid; the message has the reason and the correct form. Exit code 2. */
export class InvocationError extends Error {
  override readonly name: string = 'InvocationError';
}

/** A command has failed; the message has the place, the reason, and what to do. Exit code 1. */
export class CommandError extends Error {
  override readonly name: string = 'CommandError';
}
