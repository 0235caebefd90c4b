/**
 * Limit of a file that the console imports. The browser and the server hold the whole
 * file, and the server also the names of all siblings.
 */
export const MAX_CONSOLE_FILE = { znodes: 250_000, bytes: 67_108_864 } as const;

/** Continues a sentence about a file that exceeds {@link MAX_CONSOLE_FILE}. */
export const OVER_CONSOLE_FILE = 'it has more than 250,000 znodes or 64 MiB';
