import { deadlinesOf } from '../deadlines.ts';
import { createNextUpdates } from '../next-updates.ts';
import type { Revocation, TlsContext, TlsSettings } from '../tls-settings.ts';
import { loadRevocation, loadTls } from './load-tls.ts';
import { type TlsEvents, watchFiles, watchTls } from './watch-tls.ts';

export type OpenTlsOptions = {
  readonly settings: TlsSettings;
  /** Whether the stores are read again when they change. Revocation lists always are. */
  readonly reloadsFiles: boolean;
  /** Interval at which the files are examined; absent for the default. */
  readonly intervalMs?: number;
};

export type OpenTls = {
  readonly context: TlsContext;
  /** Ends the watch of the files. */
  readonly endWatch: () => void;
};

/**
 * Reads the files of `settings`, and again when they change. Stores and revocation lists are
 * watched separately, so that a damaged store does not delay a revocation.
 *
 * @throws as `loadTls`
 */
export async function openTls(
  { settings, reloadsFiles, intervalMs }: OpenTlsOptions,
  events: TlsEvents,
): Promise<OpenTls> {
  const { revocation: source, ...stores } = settings;
  const shared = source?.fetches === true ? { nextUpdates: createNextUpdates() } : {};
  let keys: TlsContext | undefined;
  let revocation: Revocation | undefined;
  let isOpen = false;
  const current = (): TlsContext => ({
    ...keys!,
    ...(revocation && { revocation: { ...revocation, ...shared } }),
  });
  const eventsFor = <Content>(take: (content: Content) => void): TlsEvents<Content> => ({
    onProblem: (message) => events.onProblem(message),
    onChange: (content) => {
      take(content);
      if (isOpen) events.onChange(current());
    },
  });
  // Changes count from now on.
  const watches: (() => void)[] = [];
  const onKeys = eventsFor<TlsContext>((changed) => {
    keys = changed;
  });
  if (reloadsFiles) watches.push(watchTls(stores, onKeys, intervalMs));
  if (source !== undefined && source.path !== null) {
    const onLists = eventsFor<Revocation>((changed) => {
      revocation = changed;
    });
    watches.push(watchFiles([source.path], () => loadRevocation(source), onLists, intervalMs));
  }
  const endWatch = (): void => {
    for (const end of watches) end();
  };
  try {
    const { revocation: lists, ...loaded } = await loadTls(settings);
    keys ??= loaded;
    revocation ??= lists;
  } catch (error) {
    endWatch();
    throw error;
  }
  isOpen = true;
  if (keys.keyCount !== undefined)
    watches.push(watchExpiry(stores, () => keys!, onKeys, intervalMs));
  return { context: current(), endWatch };
}

/**
 * Chooses again among several keys when a certificate in use has expired, as Java does for each
 * connection. Returns a function that ends the watch.
 */
function watchExpiry(
  stores: TlsSettings,
  current: () => TlsContext,
  events: TlsEvents,
  intervalMs = 5000,
): () => void {
  let checkedMs = Date.now();
  const timer = setInterval(() => {
    const sinceMs = checkedMs;
    checkedMs = Date.now();
    const { certificates } = deadlinesOf(current());
    if (!certificates.some(({ endMs }) => sinceMs <= endMs && endMs < checkedMs)) return;
    loadTls(stores).then(events.onChange, (error: Error) => events.onProblem(error.message));
  }, intervalMs).unref();
  return () => clearInterval(timer);
}
