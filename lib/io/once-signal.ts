/** Time within which npm forwards a signal. */
const ECHO_MS = 1000;

/**
 * Calls `listener` for the first such signal; a second one ends the process. Under `npm start` and
 * npx, one Ctrl-C arrives twice, from the terminal and from npm, so there an echo does not count.
 */
export function onceSignal(signal: NodeJS.Signals, listener: NodeJS.SignalsListener): void {
  process.once(signal, listener);
  if (!['start', 'npx'].includes(process.env['npm_lifecycle_event'] ?? '')) return;
  const absorb = (): void => void setTimeout(() => process.off(signal, absorb), ECHO_MS).unref();
  process.on(signal, absorb);
}
