import type { VNode } from 'preact';

/** Strokes on a grid of 16 by 16. */
const CIRCLE = 'M8 1.75a6.25 6.25 0 1 0 0 12.5 6.25 6.25 0 0 0 0-12.5';
const PATHS = {
  right: 'm6 3.5 4.5 4.5L6 12.5',
  left: 'M10 3.5 5.5 8l4.5 4.5',
  down: 'M3.5 6 8 10.5 12.5 6',
  close: 'm4 4 8 8m0-8-8 8',
  check: 'm3 8.5 3.5 3.5L13 4.5',
  plus: 'M8 3v10M3 8h10',
  more: 'M3 8h.5m4.25 0h.5m4.25 0h.5',
  search: 'M7 2.5a4.5 4.5 0 1 0 0 9 4.5 4.5 0 0 0 0-9m3.3 7.8L14 14',
  copy: 'M5.5 5.5h8v8h-8zM3 10.5h-.5v-8h8V3',
  link: 'm6.5 9.5 3-3M7 4.5l1-1a3.18 3.18 0 0 1 4.5 4.5l-1 1M9 11.5l-1 1A3.18 3.18 0 0 1 3.5 8l1-1',
  edit: 'm2.5 13.5.7-3.2L11 2.5 13.5 5l-7.8 7.8zM9.5 4 12 6.5',
  trash: 'M2.5 4.5h11M6 4.5v-2h4v2M4 4.5l.6 9h6.8l.6-9',
  download: 'M8 2.5v8m-3-3 3 3 3-3M3 13.5h10',
  upload: 'M8 10.5v-8m-3 3 3-3 3 3M3 13.5h10',
  undo: 'm5.5 3-3 3 3 3m-3-3h7.25a3.75 3.75 0 0 1 0 7.5H6',
  refresh: 'M13.3 9.5A5.5 5.5 0 1 1 13 5.7m.5-3.2V6H10',
  history: `${CIRCLE}M8 4.75V8l2.25 1.5`,
  tree: 'M2.5 2.5h5v3h-5zM5 5.5V12h4M5 8h4m0-1h4.5v2H9zm0 4h4.5v2H9z',
  folder: 'M2 3.5h4l1.5 2H14v7H2z',
  file: 'M3.5 2h6l3 3v9h-9zM9 2v3.5h3.5',
  server: 'M2.5 2.5h11V7h-11zM2.5 9h11v4.5h-11zM5 4.75h.5M5 11.25h.5',
  user: 'M8 2.5a2.75 2.75 0 1 0 0 5.5 2.75 2.75 0 0 0 0-5.5M2.75 14c.5-5 10-5 10.5 0',
  plug: 'M6 2v3m4-3v3M4 5h8v2.5a4 4 0 0 1-8 0zm4 6.5V14',
  lock: 'M3.5 7h9v6.5h-9zm2 0V5a2.5 2.5 0 0 1 5 0v2',
  bolt: 'M9 2 3.5 9H8l-1 5 5.5-7H8z',
  crown: 'M3 12.5 2 5l3.5 2.5L8 3l2.5 4.5L14 5l-1 7.5z',
  ok: `${CIRCLE}M5.25 8.25l2 2 3.5-4`,
  info: `${CIRCLE}M8 7.5V11m0-6v.1`,
  warn: 'M8 2.25 14.5 13.5h-13zM8 6.5v3m0 2v.1',
  bad: 'M5.4 1.75h5.2l3.65 3.65v5.2l-3.65 3.65H5.4L1.75 10.6V5.4zM6 6l4 4m0-4-4 4',
  sun: 'M8 5.25a2.75 2.75 0 1 0 0 5.5 2.75 2.75 0 0 0 0-5.5M8 1.5v1m0 11v1M1.5 8h1m11 0h1M3.4 3.4l.7.7m7.8 7.8.7.7m0-9.2-.7.7m-7.8 7.8-.7.7',
  moon: 'M13.5 9.5a5.75 5.75 0 1 1-7-7 5 5 0 0 0 7 7',
} as const;

export type IconName = keyof typeof PATHS;

/** A decoration beside a word. A button with an icon alone needs an `aria-label`. */
export function Icon({ name }: { readonly name: IconName }): VNode {
  return (
    <svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
      <path d={PATHS[name]} />
    </svg>
  );
}
