/** One way in which bytes of a caller reach a parser. */
export type Entry = {
  readonly name: string;
  /** Structure that most mutations retain. `frames` begin with a length of 32 bits. */
  readonly format: 'bytes' | 'der' | 'frames' | 'json';
  /** Size of the largest input that a server passes to the parser. */
  readonly maxBytes: number;
  /** Inputs that `run` accepts. */
  readonly seeds: readonly Buffer[];
  /** Returns whether the input is accepted. Every exception is a fault. */
  run(input: Buffer): boolean | Promise<boolean>;
};

export type Target = {
  /**
   * Matches the paths of the parsers. Their coverage guides the search, and mutations use their
   * texts.
   */
  readonly sources: RegExp;
  readonly entries: readonly Entry[];
};

/** Returns false if `parse` throws the parser's own error. Other errors pass. */
export async function accepts(
  refusal: new (...args: never[]) => Error,
  parse: () => unknown,
): Promise<boolean> {
  try {
    await parse();
    return true;
  } catch (error) {
    if (error instanceof refusal) return false;
    throw error;
  }
}

/**
 * Shares what is slow to make, such as a server, among `count` inputs or until one finds a fault.
 */
export function shared<T>(
  count: number,
  make: () => Promise<T>,
): (use: (it: T) => boolean | Promise<boolean>) => Promise<boolean> {
  let made: T;
  let left = 0;
  return async (use) => {
    if (left === 0) [made, left] = [await make(), count];
    const leftAfter = left - 1;
    left = 0;
    const isAccepted = await use(made);
    left = leftAfter;
    return isAccepted;
  };
}

/** Divides an input as the network might, at a place that depends only on the input. */
export function inChunks(input: Buffer): Buffer[] {
  const at = input.subarray(0, 200).reduce((sum, byte) => sum + byte, 0) % (input.length + 1);
  return [input.subarray(0, at), input.subarray(at)].filter(({ length }) => length > 0);
}
