import type { RefObject } from 'preact';
import { useRef } from 'preact/hooks';

const MAX_STALE_ROWS = 8;

/** `isStale`: the last reply lacks the row, which only holds its place. */
export type SteadyRow<T> = { readonly key: string; readonly item: T; readonly isStale: boolean };

/**
 * Returns the rows of a live list. They keep their places while the pointer or the keyboard's focus
 * is in `area`, so that a click hits what the caller has aimed at; new rows then go to the end,
 * or take the place of the last stale row.
 *
 * @param view what was asked for; the rows of another view always replace the present ones
 */
export function useSteadyOrder<T>(
  area: RefObject<HTMLElement | null>,
  items: readonly T[],
  keyOf: (item: T) => string,
  view = '',
): readonly SteadyRow<T>[] {
  const last = useRef<{ view: string; rows: readonly SteadyRow<T>[] }>({ view, rows: [] });
  const fresh = new Map(items.map((item) => [keyOf(item), item]));
  const isHeld = last.current.view === view && isInUse(area.current);
  const rows = (isHeld ? last.current.rows : []).map(({ key, item }) => {
    const present = fresh.get(key);
    fresh.delete(key);
    return { key, item: present ?? item, isStale: present === undefined };
  });
  for (const [key, item] of fresh) {
    // A pointer that rests on a list for hours must not make it grow without a limit.
    const isFull = rows.length >= items.length + MAX_STALE_ROWS;
    const at = isFull ? rows.findLastIndex((it) => it.isStale) : rows.length;
    rows[at] = { key, item, isStale: false };
  }
  last.current = { view, rows };
  return last.current.rows;
}

function isInUse(area: HTMLElement | null): boolean {
  if (area === null) return false;
  // After a touch, `:hover` stays.
  const isHovered = area.matches(':hover') && !matchMedia('(pointer: coarse)').matches;
  return isHovered || area.querySelector(':focus-visible') !== null;
}
