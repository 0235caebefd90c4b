import { isZkError } from '../../client/zk-error.ts';

/** For `catch`: returns null for a ZkError with one of these codes, and throws any other error. */
export function nullIf(...codes: readonly number[]): (error: unknown) => null {
  return (error) => {
    if (isZkError(error) && codes.includes(error.code)) return null;
    throw error;
  };
}

/** The same for a ZkError with any code. */
export function nullIfFailed(error: unknown): null {
  if (isZkError(error)) return null;
  throw error;
}
