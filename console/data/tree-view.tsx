import type { VNode } from 'preact';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { isBelow } from '../../lib/text/znode-path.ts';
import { useEvents } from '../api/events.ts';
import { formatBytes, formatCount, formatNumber } from '../text/format.ts';
import { Icon } from '../ui/icon.tsx';
import { NodeName } from '../ui/text.tsx';
import { toast } from '../ui/toast.tsx';
import { useRowWindow } from '../ui/use-row-window.ts';
import { type DataRoute, go, isNarrow } from './data-route.ts';
import { drafts, isUnsaved } from './drafts.ts';
import { tree, treeVersion, useTreeAt } from './open-tree.ts';
import { lineageOf, parentOf } from './paths.ts';
import { indexOf, type Row, rowAt } from './tree-rows.ts';

/** Rows this near to the view are loaded. */
const PREFETCH_ROWS = 30;
/** Typing a name, and selecting a range, look at this many rows at most. */
const MAX_SCANNED_ROWS = 2000;
const TYPING_PAUSE_MS = 700;
const GLOW_MS = 1200;
/** Fewer than a stream can have, and more rows than most screens show. */
const MAX_WATCHED = 90;

type TreeViewProps = {
  readonly place: DataRoute;
  /** The paths of a selection of several znodes; undefined while none is being made. */
  readonly checked: ReadonlySet<string> | undefined;
  readonly onCheck: (checked: ReadonlySet<string> | undefined) => void;
  readonly onDelete: () => void;
};

/** The rows of the tree that are in view, with the keys and clicks of a file manager. */
export function TreeView({ place, checked, onCheck, onDelete }: TreeViewProps): VNode {
  useTreeAt(place);
  const version = treeVersion.value;
  const { root } = tree;
  const ref = useRef<HTMLDivElement>(null);
  const view = useRowWindow(ref, root.size + 1);
  const rows = rowsBetween(view.first, view.end);
  const current = indexOf(root, place.path);
  const state = useRef({
    /** What to scroll to when the rows have loaded. */
    reveal: undefined as 'path' | 'filter' | undefined,
    /** A row that a key has chosen before it was loaded. */
    pending: undefined as number | undefined,
    /** Where a range begins. */
    anchor: undefined as string | undefined,
    typed: '',
    typedAtMs: 0,
  }).current;

  useLayoutEffect(() => {
    state.reveal = 'path';
  }, [place.path, place.at, place.pane, place.filter === undefined]);
  useLayoutEffect(() => {
    if (place.filter?.parent === place.path) state.reveal = 'filter';
  }, [place.filter?.text]);
  useLayoutEffect(() => {
    const pendingPath = state.pending === undefined ? undefined : rowAt(root, state.pending).path;
    if (pendingPath !== undefined) moveTo(state.pending!);
    if (state.reveal === undefined || ref.current!.clientHeight === 0) return;
    const index = current ?? indexOf(root, parentOf(place.path));
    if (index !== undefined && state.reveal === 'filter') view.scrollToTop(Math.max(0, index - 3));
    else if (index !== undefined) view.reveal(index);
    if (!tree.isLoading) state.reveal = undefined;
  }, [version, place, view.pageRows]);
  useLayoutEffect(() => {
    const near = rowsBetween(view.first - PREFETCH_ROWS, view.end + PREFETCH_ROWS);
    for (const parent of new Set(near.filter((it) => !it.child).map((it) => it.parent))) {
      tree.show(parent, near.find((it) => it.parent === parent)!.position);
    }
  }, [root, view.first, view.end]);
  useEffect(() => {
    const timer = setTimeout(() => tree.glowing.clear(), GLOW_MS);
    return () => clearTimeout(timer);
  }, [version]);
  useEffect(() => () => tree.hover(undefined), []);
  const inView = [...lineageOf(rows[0]?.parent ?? '/'), ...rows.flatMap((it) => it.path ?? [])];
  const wanted = place.at === undefined ? [...lineageOf(place.path).reverse(), ...inView] : [];
  const watched = [...new Set(wanted)].slice(0, MAX_WATCHED);
  useEvents(watched, ({ nodes }) => {
    if (nodes.length > 0) tree.onEvent(nodes, watched);
  });

  function toggleChecked(path: string, others = checked ?? new Set<string>()): void {
    const next = new Set(others);
    if (!next.delete(path)) next.add(path);
    state.anchor = path;
    onCheck(next);
  }

  function checkRange(index: number): void {
    if (checked === undefined || state.anchor === undefined) state.anchor = place.path;
    const anchor = indexOf(root, state.anchor) ?? index;
    const [first, end] = [Math.min(anchor, index), Math.max(anchor, index) + 1];
    const range = rowsBetween(first, Math.min(end, first + MAX_SCANNED_ROWS));
    const paths = range.flatMap((it) => it.path ?? []);
    if (paths.length === end - first) onCheck(new Set(paths));
    else toast('Cannot select this range: it is too long; select the parent', { tone: 'warn' });
  }

  function moveTo(wanted: number, isRange = false): void {
    const index = Math.max(0, Math.min(root.size, wanted));
    const { path } = rowAt(root, index);
    state.pending = path === undefined ? index : undefined;
    view.reveal(index);
    if (path === undefined) return;
    if (isRange) checkRange(index);
    go({ path, pane: 'tree' }, { replace: true });
  }

  function close(path: string): void {
    if (path === '/') return;
    const endsFilter = place.filter !== undefined && isBelow(place.filter.parent, path);
    if (isBelow(place.path, path)) {
      go({ path, pane: 'tree', ...(endsFilter && { filter: undefined }) }, { replace: true });
    }
    tree.close(path);
  }

  function typeAhead(character: string, nowMs: number): void {
    state.typed = (nowMs - state.typedAtMs < TYPING_PAUSE_MS ? state.typed : '') + character;
    state.typedAtMs = nowMs;
    const start = (current ?? 0) + (state.typed.length > 1 ? 0 : 1);
    for (let step = 0; step < Math.min(MAX_SCANNED_ROWS, root.size + 1); step += 1) {
      const index = (start + step) % (root.size + 1);
      if (rowAt(root, index).child?.name.toLowerCase().startsWith(state.typed)) {
        moveTo(index);
        return;
      }
    }
  }

  function onKeyDown(event: KeyboardEvent): void {
    if (event.altKey || event.ctrlKey || event.metaKey) return;
    const { path } = place;
    const index = state.pending ?? current ?? 0;
    const hasRows = (tree.listing(path)?.total ?? 0) > 0;
    const step = (rowCount: number) => () => moveTo(index + rowCount, event.shiftKey);
    const keys: Record<string, () => void> = {
      ArrowDown: step(1),
      ArrowUp: step(-1),
      PageDown: step(view.pageRows),
      PageUp: step(-view.pageRows),
      Home: step(-index),
      End: step(root.size),
      ArrowRight: () => (hasRows ? moveTo(index + 1) : tree.open(path)),
      ArrowLeft: () => (hasRows ? close(path) : moveTo(indexOf(root, parentOf(path)) ?? 0)),
      Enter: () => (isNarrow() ? go({ pane: 'node' }) : hasRows ? close(path) : tree.open(path)),
      ' ': () => toggleChecked(path),
      Escape: () => onCheck(undefined),
      Delete: onDelete,
    };
    // The slash belongs to the field for paths and search.
    const isTyping = event.key.length === 1 && event.key !== '/';
    if (!isTyping && keys[event.key] === undefined) return;
    event.preventDefault();
    tree.hover(undefined);
    (keys[event.key] ?? (() => typeAhead(event.key.toLowerCase(), event.timeStamp)))();
  }

  function onClick(event: MouseEvent): void {
    const index = indexAt(event);
    const { path, isOpen } = index === undefined ? { isOpen: false } : rowAt(root, index);
    if (index === undefined || path === undefined) return;
    state.pending = undefined;
    if ((event.target as Element).closest('.twisty.has-children')) {
      if (isOpen) close(path);
      else tree.open(path);
    } else if (event.shiftKey) {
      checkRange(index);
    } else if (checked !== undefined) {
      toggleChecked(path);
    } else if (event.ctrlKey || event.metaKey) {
      toggleChecked(path, new Set([place.path].filter((it) => it !== path && it !== '/')));
    } else {
      go({ path, pane: 'node' });
      tree.open(path);
    }
  }

  function onPointerMove(event: PointerEvent): void {
    const index = event.pointerType === 'touch' ? undefined : indexAt(event);
    tree.hover(index === undefined ? undefined : rowAt(root, index).path);
  }

  const isCurrentDrawn = current !== undefined && current >= view.first && current < view.end;
  return (
    <div
      ref={ref}
      class="tree virtual-list"
      role="tree"
      tabIndex={0}
      aria-label="Znodes"
      aria-multiselectable
      aria-activedescendant={isCurrentDrawn ? `row-${current}` : undefined}
      onKeyDown={onKeyDown}
      onClick={onClick}
      onWheel={() => {
        state.reveal = undefined;
      }}
      onPointerOver={onPointerMove}
      onPointerMove={onPointerMove}
      onPointerLeave={() => tree.hover(undefined)}
    >
      <div class="tree-space" style={{ height: `${view.heightPx}px` }}>
        <div style={{ transform: `translateY(${view.topPx}px)` }}>
          {rows.map((row, offset) => drawRow(row, view.first + offset, place, checked))}
        </div>
      </div>
    </div>
  );
}

function rowsBetween(from: number, to: number): Row[] {
  const first = Math.max(0, from);
  const length = Math.min(to, tree.root.size + 1) - first;
  return Array.from({ length }, (_, offset) => rowAt(tree.root, first + offset));
}

function indexAt(event: Event): number | undefined {
  const id = (event.target as Element).closest('.tree-row')?.id;
  return id === undefined ? undefined : Number(id.slice('row-'.length));
}

function drawRow(row: Row, index: number, place: DataRoute, checked?: ReadonlySet<string>): VNode {
  const { path, child } = row;
  const style = { '--depth': Math.min(row.depth, 16) };
  if (path === undefined || child === undefined) {
    return <div key={index} id={`row-${index}`} class="tree-row unloaded" style={style} />;
  }
  const live = tree.live.get(path);
  const stat = typeof live === 'object' ? live : live === 'denied' ? null : child.stat;
  const listing = tree.listing(path);
  const count = stat?.numChildren ?? listing?.childCount ?? 0;
  const isGone = live === undefined ? child.isGone === true : live === 'missing';
  const isDenied = stat === null && !isGone && (path !== '/' || live === 'denied');
  const isEphemeral = stat !== null && stat.ephemeralOwner !== '0x0';
  const hasDraft = isUnsaved(drafts.value.get(path));
  const isFiltered = place.filter?.parent === path && listing !== undefined;
  const glow = tree.glowing.get(path);
  const description = [
    count > 0 && formatCount(count, 'child', 'children'),
    stat !== null && formatBytes(stat.dataLength),
    isEphemeral && 'ephemeral',
    isDenied && 'no read permission',
    isGone && 'deleted',
    hasDraft && 'unsaved text',
  ]
    .filter(Boolean)
    .join(', ');
  return (
    // biome-ignore lint/a11y/useFocusableInteractive: the tree has aria-activedescendant
    <div
      key={path}
      id={`row-${index}`}
      class={`tree-row${path === place.path ? ' current' : ''}${glow ? ` glow-${glow % 2}` : ''}`}
      style={style}
      role="treeitem"
      title={description}
      aria-level={row.depth + 1}
      aria-posinset={row.position + 1}
      aria-setsize={row.total}
      aria-expanded={count > 0 ? row.isOpen : undefined}
      aria-selected={checked === undefined ? path === place.path : checked.has(path)}
    >
      <span class={count > 0 && path !== '/' ? 'twisty has-children' : 'twisty'}>
        {count > 0 && <Icon name={row.isOpen ? 'down' : 'right'} />}
      </span>
      {checked && <span class="tick">{checked.has(path) && <Icon name="check" />}</span>}
      <span class={isGone ? 'truncate gone' : 'truncate'}>
        <NodeName name={child.name} />
      </span>
      {isEphemeral && <Icon name="bolt" />}
      {isDenied && <Icon name="lock" />}
      {hasDraft && <Icon name="edit" />}
      {count > 0 && (
        <span class="tree-count" aria-hidden>
          {isFiltered && `${formatNumber(listing.total)} of `}
          {formatNumber(count)}
        </span>
      )}
      <span class="tree-size" aria-hidden>
        {stat?.dataLength ? formatBytes(stat.dataLength) : ''}
      </span>
    </div>
  );
}
