import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { hasCode } from '../api/client.ts';
import { useRetry } from '../api/use-query.ts';
import { href } from '../frame/router.ts';
import { formatCount, formatNumber } from '../text/format.ts';
import { visible } from '../text/visible.ts';
import { Icon } from '../ui/icon.tsx';
import { Problem } from '../ui/notices.tsx';
import { Name } from '../ui/text.tsx';
import { Action } from './action.tsx';
import { CreateDialog } from './create-dialog.tsx';
import { type DataRoute, go, hasHistory, isNarrow, isWritable } from './data-route.ts';
import { DeleteDialog } from './delete-dialog.tsx';
import { drafts, isUnsaved } from './drafts.ts';
import { exportSubtrees } from './export-subtrees.ts';
import { ImportDialog } from './import-dialog.tsx';
import { MomentDialog } from './moment.tsx';
import { tree, treeVersion } from './open-tree.ts';
import { nameOf, parentOf } from './paths.ts';
import { TreeView } from './tree-view.tsx';

/** The tree with its filter, its actions, and those of a selection of several znodes. */
export function TreePane({ place }: { readonly place: DataRoute }): VNode {
  const [checked, setChecked] = useState<ReadonlySet<string>>();
  const [dialog, setDialog] = useState<VNode>();
  const onClose = (): void => setDialog(undefined);
  useEffect(() => setChecked(undefined), [place.at]);
  const onDelete = (): void => {
    const paths = [...(checked ?? [place.path])];
    if (!isWritable() || paths.length === 0) return;
    setDialog(
      <DeleteDialog paths={paths} onClose={onClose} onDone={() => setChecked(undefined)} />,
    );
  };
  const unsaved = [...drafts.value].filter(([path, it]) => isUnsaved(it) && path !== place.path);
  return (
    <section class="tree-pane" aria-label="Tree">
      <div class="toolbar">
        <FilterField place={place} />
        {hasHistory() && (
          <Action
            icon="history"
            label="Go back in time"
            isIcon
            onClick={() => setDialog(<MomentDialog onClose={onClose} />)}
          />
        )}
        {isWritable() && (
          <Action
            icon="plus"
            label="New znode"
            isIcon
            onClick={() => setDialog(<CreateDialog path={place.path} onClose={onClose} />)}
          />
        )}
      </div>
      <TreeView place={place} checked={checked} onCheck={setChecked} onDelete={onDelete} />
      <TreeStatus place={place} />
      {unsaved.slice(0, 3).map(([path]) => (
        <a class="tree-note truncate" key={path} href={href('data', { path })}>
          <Icon name="edit" /> Unsaved text in <Name text={path} />
        </a>
      ))}
      {checked === undefined ? (
        <div class="tree-foot">
          <Action icon="check" label="Select" isQuiet onClick={() => setChecked(new Set())} />
          {isWritable() && (
            <Action
              icon="upload"
              label="Import"
              isQuiet
              onClick={() => setDialog(<ImportDialog onClose={onClose} />)}
            />
          )}
          {place.at === undefined && (
            <a class="button quiet" href={href('search', { view: 'sizes' })}>
              <Icon name="search" />
              Space usage
            </a>
          )}
        </div>
      ) : (
        <div class="tree-foot">
          <span class="grow" role="status">
            {formatNumber(checked.size)} selected
          </span>
          {checked.size > 0 && (
            <Action
              icon="download"
              label="Export"
              onClick={() => exportSubtrees(checked, place.at)}
            />
          )}
          {checked.size > 0 && isWritable() && (
            <Action icon="trash" label="Delete" onClick={onDelete} />
          )}
          <Action
            icon="close"
            label="Cancel selection"
            isIcon
            onClick={() => setChecked(undefined)}
          />
        </div>
      )}
      {dialog}
    </section>
  );
}

/** Filters the children of the selected znode, or its siblings if it has no children. */
function FilterField({ place }: { readonly place: DataRoute }): VNode {
  void treeVersion.value;
  const isLeaf = tree.stat(place.path)?.numChildren === 0;
  const parent = place.filter?.parent ?? (isLeaf ? parentOf(place.path) : place.path);
  const label = `Filter the children of ${visible(nameOf(parent))}`;
  return (
    <input
      class="grow"
      type="search"
      aria-label={label}
      placeholder={label}
      autocapitalize="off"
      spellcheck={false}
      value={place.filter?.text ?? ''}
      onInput={({ currentTarget: { value: text } }) =>
        go(
          { path: parent, filter: text ? { parent, text } : undefined, pane: 'tree' },
          { replace: true },
        )
      }
      onKeyDown={(event) => {
        if (event.key !== 'ArrowDown' && event.key !== 'Enter') return;
        event.preventDefault();
        const element = document.querySelector<HTMLElement>('.tree');
        element?.focus();
        if (place.path === parent)
          element?.dispatchEvent(new KeyboardEvent('keydown', { key: 'ArrowRight' }));
      }}
    />
  );
}

/** Says what the rows do not show. */
function TreeStatus({ place }: { readonly place: DataRoute }): VNode {
  void treeVersion.value;
  const listing = place.filter && tree.listing(place.filter.parent);
  useRetry(tree.error, () => tree.retry());
  const isToldElsewhere =
    hasCode(tree.error, 'LOST') ||
    (!isNarrow() &&
      hasCode(
        tree.error,
        'BEFORE_REACH',
        'AFTER_REACH',
        'IN_GAP',
        'BAD_REQUEST',
        'UNAVAILABLE',
        'UNAUTHENTICATED',
      ));
  return (
    <div class="tree-status">
      <div role="status">
        {listing && (
          <p class="tree-note">
            {listing.total === 0
              ? `No name matches, among ${formatCount(listing.childCount, 'child', 'children')}`
              : `Showing ${formatNumber(listing.total)} of ${formatCount(listing.childCount, 'child', 'children')}`}
          </p>
        )}
      </div>
      {tree.hasDeferred && <p class="tree-note">Updates are paused while you hover</p>}
      {tree.error !== undefined && !isToldElsewhere && (
        <Problem error={tree.error} onMoment={(at) => go({ at })} retry={() => tree.reload()} />
      )}
    </div>
  );
}
