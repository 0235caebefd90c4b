import { compareInt64 } from '../../protocol/int64.ts';
import { ApiError } from '../../subtree/api/api-error.ts';
import { fromHex } from '../../subtree/api/api-json.ts';
import type { ApiErrorCode, Hex, HistoryApi } from '../../subtree/api/api-types.ts';

/** The logs and snapshots of one server or backup. Paths are those of the user's chroot. */
export type HistorySource = {
  /** An address or a directory, for messages. */
  readonly name: string;
  readonly api: HistoryApi;
};

/** Where a command or a route reads the history. */
export type History = HistorySource & {
  /** Whether the command reads files itself. They can end before the present. */
  readonly isFiles: boolean;
  /** Returns the other members that answer, and the names of those that do not. */
  others(): Promise<OtherMembers>;
};

export type OtherMembers = {
  /** Their methods reject with ApiError UNAVAILABLE if the member stops answering. */
  readonly sources: readonly HistorySource[];
  readonly unreachable: readonly string[];
};

export const NO_OTHERS: OtherMembers = { sources: [], unreachable: [] };

/** Failures that concern the files or the state of one member. */
const OF_ONE_MEMBER: readonly ApiErrorCode[] = ['BEFORE_REACH', 'IN_GAP', 'UNAVAILABLE', 'BUSY'];

/** Asks the first source, and the other members if it lacks the answer. @throws the first error */
export async function askAnyMember<T>(
  history: History,
  ask: (source: HistorySource) => Promise<T>,
): Promise<T> {
  try {
    return await ask(history);
  } catch (error) {
    if (!isApiError(error, ...OF_ONE_MEMBER)) throw error;
    for (const source of (await history.others()).sources) {
      const answer = await unlessRefused(ask(source));
      if (answer !== null) return answer;
    }
    throw error;
  }
}

/** Resolves with null if a member refuses or does not answer. */
export async function unlessRefused<T>(answer: Promise<T>): Promise<T | null> {
  try {
    return await answer;
  } catch (error) {
    if (error instanceof ApiError) return null;
    throw error;
  }
}

export function isApiError(error: unknown, ...codes: readonly ApiErrorCode[]): error is ApiError {
  return error instanceof ApiError && codes.includes(error.problem.code);
}

/** Orders zxids. */
export function compareHex(a: Hex, b: Hex): number {
  return compareInt64(fromHex(a), fromHex(b));
}

/** Returns the zxid before or after another one. A transaction need not have it. */
export function addToHex(zxid: Hex, count: 1 | -1): Hex {
  return `0x${(BigInt(zxid) + BigInt(count)).toString(16)}`;
}
