import { type BigIntStats, statSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { setTimeout } from 'node:timers/promises';
import { unlessThrown } from '../../../lib/error-code.ts';
import { KeyStoreError } from '../key-store-error.ts';
import type { TlsContext, TlsSettings } from '../tls-settings.ts';
import { loadTls } from './load-tls.ts';

export type TlsEvents<Content = TlsContext> = {
  /** Called with the new content, which is complete and valid. */
  onChange(content: Content): void;
  /** Called once for each new content that cannot be used, or if a file is missing. */
  onProblem(message: string): void;
};

/**
 * Reads the files of `settings` again whenever one of them has changed.
 *
 * A change counts from this call on. So call it before the first `loadTls`, or a change between the
 * two is missed. A new content is read once it has stayed the same for an interval, because a
 * program may still be writing it.
 *
 * The watch does not keep the process running.
 *
 * @returns a function that ends the watch
 */
export function watchTls(
  settings: TlsSettings,
  events: TlsEvents,
  intervalMs: number = DEFAULT_INTERVAL_MS,
): () => void {
  const { keyStore, trustStore, clientKeyStore, serverTrustStore } = settings;
  const stores = [keyStore, trustStore, clientKeyStore, serverTrustStore];
  const paths = stores.flatMap((store) => [store?.path, store?.passwordPath]);
  const all = [...paths, settings.revocation?.path].filter((path) => typeof path === 'string');
  return watchFiles(all, () => loadTls(settings), events, intervalMs);
}

/** As {@link watchTls}, for any files and the function that reads them. */
export function watchFiles<Content>(
  paths: readonly string[],
  load: () => Promise<Content>,
  events: TlsEvents<Content>,
  intervalMs: number = DEFAULT_INTERVAL_MS,
): () => void {
  let isStopped = false;
  const watch = async (): Promise<void> => {
    let loaded = paths.map(versionNow).join();
    let previous = loaded;
    let problem: string | null = null;
    let retries = false;
    while (!isStopped) {
      await setTimeout(intervalMs, undefined, { ref: false });
      const current = (await Promise.all(paths.map(versionOf))).join();
      const isStable = current === previous;
      previous = current;
      if (!isStable || (current === loaded && !retries)) continue;
      if (current !== loaded) problem = null;
      loaded = current;
      const result = await load().catch((error: Error) => error);
      if (isStopped) return;
      // Permissions are corrected, and descriptors become free, without a change of the content.
      retries = result instanceof KeyStoreError && result.code === 'UNREADABLE';
      if (!(result instanceof Error)) events.onChange(result);
      else if (result.message !== problem) {
        problem = result.message;
        events.onProblem(problem);
      }
    }
  };
  void watch();
  return () => {
    isStopped = true;
  };
}

const DEFAULT_INTERVAL_MS = 5000;

/**
 * Returns a text that differs after each change of the file. It describes the file to which
 * symbolic links lead: Kubernetes replaces the link when a secret changes.
 */
async function versionOf(path: string): Promise<string> {
  return await stat(path, { bigint: true }).then(describe, () => MISSING);
}

/** Returns the same as `versionOf`, but without letting a change pass in the meantime. */
function versionNow(path: string): string {
  return unlessThrown(() => describe(statSync(path, { bigint: true })), MISSING);
}

const MISSING = 'missing';

function describe({ dev, ino, size, mtimeNs }: BigIntStats): string {
  return [dev, ino, size, mtimeNs].join(':');
}
