/**
 * Live changes of znodes. A browser has six connections to a host, so a tab has one stream for all
 * its components, and none while it is hidden.
 */
import { computed, effect, type Signal, signal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import type { ApiTreeEvent } from '../../subtree/api/tree-types.ts';
import { isVisible } from './caller.ts';
import { ApiFailure, generation, lines, lostSinceMs } from './client.ts';

export type TreeChange = Extract<ApiTreeEvent, { kind: 'tree' }>;
type Listener = { readonly paths: readonly string[]; readonly tell: (change: TreeChange) => void };

/** Changes of the paths within this time open one new stream. */
const GATHER_MS = 50;
const RETRY_MS = 2000;
/** The limit of the server. */
const MAX_PATHS = 200;
/** The paths are in the address of the request, which servers and proxies limit. */
const MAX_QUERY_BYTES = 6000;

const listeners = signal<readonly Listener[]>([]);
const isLost = computed(() => lostSinceMs.value !== undefined);

/** Why the page, or a part of it, is not updated at present. */
export const notLive: Signal<string | undefined> = signal(undefined);

/**
 * Calls `onChange` with the state of `paths` whenever a stream opens, and then with those that
 * change. It is called with no nodes if only the zxid has changed. Put the important paths first.
 */
export function useEvents(paths: readonly string[], onChange: (change: TreeChange) => void): void {
  const latest = useRef(onChange);
  latest.current = onChange;
  useEffect(() => {
    if (paths.length === 0) return;
    const listener: Listener = { paths, tell: (change) => latest.current(change) };
    listeners.value = [...listeners.value, listener];
    return () => {
      listeners.value = listeners.value.filter((it) => it !== listener);
    };
  }, [JSON.stringify(paths)]);
}

/** Keeps the stream open while there are listeners, for the life of the page. */
export function startEvents(): void {
  effect(() => {
    void generation.value;
    const all = listeners.value;
    if (all.length === 0) notLive.value = undefined;
    if (all.length === 0 || !isVisible.value || isLost.value) return;
    const stop = new AbortController();
    const open = async (): Promise<void> => {
      await listen(all, stop.signal);
      if (!stop.signal.aborted) timer = setTimeout(open, RETRY_MS);
    };
    let timer = setTimeout(open, GATHER_MS);
    return () => {
      stop.abort();
      clearTimeout(timer);
    };
  });
}

async function listen(all: readonly Listener[], abort: AbortSignal): Promise<void> {
  // Short lists first, so that a large tree does not displace the selected znode.
  const lists = all.map((it) => it.paths).sort((a, b) => a.length - b.length);
  const wanted = [...new Set(lists.flat())];
  let bytes = 0;
  const path = wanted.slice(0, MAX_PATHS).filter((it) => {
    bytes += String(new URLSearchParams({ path: it })).length + 1;
    return bytes <= MAX_QUERY_BYTES;
  });
  const partial = path.length < wanted.length ? 'too many znodes are open; close some' : undefined;
  try {
    for await (const event of lines<ApiTreeEvent>('events', { query: { path }, abort })) {
      notLive.value = event.kind === 'unavailable' ? event.message : partial;
      if (event.kind !== 'tree') continue;
      for (const { paths, tell } of all) {
        tell({ ...event, nodes: event.nodes.filter((node) => paths.includes(node.path)) });
      }
    }
  } catch (error) {
    if (abort.aborted) return;
    if (!(error instanceof ApiFailure)) throw error;
    if (error.code !== 'LOST') notLive.value = error.message;
  }
}
