/** The address of the data screen: `#/data?path=…&at=…&filter=…&in=…&sort=…&view=tree`. */

import { isBelow } from '../../lib/text/znode-path.ts';
import { me } from '../api/caller.ts';
import type { Params } from '../api/query.ts';
import { href, navigate, param } from '../frame/router.ts';
import { lineageOf } from './paths.ts';
import type { TreeFilter } from './tree-model.ts';

export type DataRoute = {
  readonly path: string;
  readonly at: string | undefined;
  /** `filter` applies to the children of `in`, which is `path` by default. */
  readonly filter: TreeFilter | undefined;
  /** Which of the two panes a narrow window shows. */
  readonly pane: 'tree' | 'node';
};

export function readDataRoute(): DataRoute {
  const path = param('path') ?? '/';
  const text = param('filter');
  return {
    path,
    at: param('at') || undefined,
    filter: text ? { parent: lineageOf(param('in') ?? path).at(-1)!, text } : undefined,
    pane: param('path') === undefined || param('view') === 'tree' ? 'tree' : 'node',
  };
}

/** Changes parts of the address. The filter ends when the path leaves its parent. */
export function go(change: Partial<DataRoute>, options: { readonly replace?: boolean } = {}): void {
  navigate('data', toParams(change), options);
}

/** Returns the address of a znode at the moment that is shown. */
export function linkTo(path: string): string {
  return href('data', { path, at: param('at') });
}

/** Whether the screen offers changes. */
export function isWritable(): boolean {
  return me.value?.console.mode === 'on' && !param('at');
}

export function hasHistory(): boolean {
  return me.value?.console.hasHistory === true;
}

/** Returns the option of a command for the moment that is shown. */
export function atOption(): string[] {
  const at = param('at');
  return at ? ['--at', at] : [];
}

/** Whether the panes are two views; data.css has the same width. */
export function isNarrow(): boolean {
  return matchMedia('(max-width: 720px)').matches;
}

function toParams(change: Partial<DataRoute>): Params {
  const { path, at, filter, pane } = { ...readDataRoute(), ...change };
  const kept = filter !== undefined && isBelow(path, filter.parent) ? filter : undefined;
  return {
    path,
    at,
    filter: kept?.text,
    in: kept?.parent !== path && kept?.parent,
    sort: path === readDataRoute().path && param('sort'),
    view: pane === 'tree' && isNarrow() && 'tree',
  };
}
