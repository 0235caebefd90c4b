import type { RefObject } from 'preact';
import { useLayoutEffect, useReducer, useState } from 'preact/hooks';

/** Browsers limit the height of an element, Firefox to 17 million px. Longer lists are scaled. */
const MAX_HEIGHT_PX = 8_000_000;
const OVERSCAN_ROWS = 6;

export type RowWindow = {
  /** The rows to draw, from `first` to before `end`. */
  readonly first: number;
  readonly end: number;
  /** Number of rows that fit into the element. */
  readonly pageRows: number;
  /** Height of the scrolled content, and the place of row `first` in it. */
  readonly heightPx: number;
  readonly topPx: number;
  /** Scrolls a row into view. A row that is far away goes to the upper part. */
  readonly reveal: (index: number) => void;
  readonly scrollToTop: (index: number) => void;
};

/** Returns which of `count` rows of the height `--row` are in view in a scrolling element. */
export function useRowWindow(ref: RefObject<HTMLElement | null>, count: number): RowWindow {
  const [, redraw] = useReducer<number, void>((turn) => turn + 1, 0);
  const [rowPx] = useState(() =>
    Number.parseFloat(getComputedStyle(document.body).getPropertyValue('--row')),
  );
  useLayoutEffect(() => {
    const observer = new ResizeObserver(() => redraw());
    observer.observe(ref.current!);
    ref.current!.addEventListener('scroll', () => redraw(), { passive: true });
    return () => observer.disconnect();
  }, []);
  const viewPx = ref.current?.clientHeight ?? 0;
  const fullPx = count * rowPx;
  const heightPx = Math.min(fullPx, MAX_HEIGHT_PX);
  const scale = fullPx > heightPx ? (fullPx - viewPx) / (heightPx - viewPx) : 1;
  const scrollPx = Math.max(0, Math.min(ref.current?.scrollTop ?? 0, heightPx - viewPx));
  const offsetPx = scrollPx * scale;
  const first = Math.max(0, Math.floor(offsetPx / rowPx) - OVERSCAN_ROWS);
  const scrollTo = (px: number): void => {
    ref.current!.scrollTop = px / scale;
    redraw();
  };
  return {
    first,
    end: Math.min(count, Math.ceil((offsetPx + viewPx) / rowPx) + OVERSCAN_ROWS),
    pageRows: Math.max(1, Math.floor(viewPx / rowPx) - 1),
    heightPx,
    topPx: Math.round(scrollPx - offsetPx + first * rowPx),
    reveal(index) {
      const abovePx = offsetPx - index * rowPx;
      const belowPx = rowPx - viewPx - abovePx;
      if (Math.max(abovePx, belowPx) > 3 * rowPx) scrollTo(index * rowPx - viewPx / 3);
      else if (abovePx > 0) scrollTo(offsetPx - abovePx);
      else if (belowPx > 0) scrollTo(offsetPx + belowPx);
    },
    scrollToTop: (index) => scrollTo(index * rowPx),
  };
}
