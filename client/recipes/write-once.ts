/** Writes that must not be executed twice, although a reply can be lost. */
import {
  type ACL,
  CreateMode,
  ErrorCode,
  isZkError,
  MultiError,
  type MultiOp,
  type MultiResult,
  type OkapiClient,
} from '../index.ts';
import { childPath, deleteOwnNode, isOutcomeUnknown, isSessionOver, repeat } from './requests.ts';
import { uniqueName } from './unique-node.ts';

/**
 * A write was sent, and the session ended or the caller aborted before its outcome was known. It
 * was executed once or not at all. `cause` is the session's error or the signal's reason.
 */
export class OutcomeUnknownError extends Error {
  override readonly name: string = 'OutcomeUnknownError';

  /** @param operation as in `put /jobs` */
  constructor(operation: string, cause: unknown) {
    const why = cause instanceof Error ? cause.message : String(cause);
    super(`${operation}: the outcome is unknown (${why}); check it before you repeat it`, {
      cause,
    });
  }
}

export type WriteOnceOptions = {
  /** For messages, as in `put /jobs`. */
  readonly operation: string;
  /** The existing znode below which the receipt is created. */
  readonly receiptParent: string;
  readonly acl: readonly ACL[];
  readonly signal: AbortSignal | undefined;
};

/**
 * Executes `writes` exactly once. The same transaction creates a receipt, an ephemeral znode with a
 * unique name, so a repetition fails if the first attempt was executed, whatever has happened to
 * the written znode since. Any other error than OutcomeUnknownError means: not executed.
 *
 * Resolves with the results of `writes`; with null if their reply was lost.
 */
export async function writeOnce(
  client: OkapiClient,
  writes: readonly MultiOp[],
  { operation, receiptParent, acl, signal }: WriteOnceOptions,
): Promise<readonly MultiResult[] | null> {
  const path = childPath(receiptParent, `receipt-${await uniqueName(client, signal)}`);
  signal?.throwIfAborted();
  const ops: MultiOp[] = [{ kind: 'create', path, acl, mode: CreateMode.EPHEMERAL }, ...writes];
  // The receipt ends with its session, so a repetition in the next one would prove nothing.
  const inSession = { signal: client.sessionSignal };
  inSession.signal.throwIfAborted();
  /** Attempts that were or may have been executed. */
  let openCount = 0;
  const attempt = async (): Promise<readonly MultiResult[] | null> => {
    openCount++;
    try {
      return (await client.multi(ops, inSession)).slice(1);
    } catch (error) {
      // The write is only tried if the receipt was missing.
      if (error instanceof MultiError && error.index > 0) openCount = 0;
      else if (isZkError(error, ErrorCode.NODEEXISTS)) return null;
      else if (!isOutcomeUnknown(error) && !isSessionOver(error)) openCount--;
      throw error;
    }
  };
  try {
    return await repeat(client, attempt, signal);
  } catch (error) {
    throw openCount > 0 ? new OutcomeUnknownError(operation, error) : error;
  } finally {
    // Not awaited, because the outcome does not depend on it. Later requests of this client follow
    // it. If an ACL forbids it, the receipt ends with the session.
    if (openCount > 0) deleteOwnNode(client, path).catch(() => {});
  }
}
