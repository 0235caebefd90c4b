/**
 * The state of a view is in the address, as in `#/data?path=/app&at=0x1f`, so every view has a
 * link. The field of the frame opens `#/data?path=…` and `#/search?path=…&q=…`.
 */

import { type Signal, signal } from '@preact/signals';
import { type Params, toQuery } from '../api/query.ts';

const SCREENS = ['data', 'search', 'history', 'ensemble', 'clients'] as const;
const PATH_PARAMS = ['path', 'lock'] as const;
export type Screen = (typeof SCREENS)[number];
export type Route = { readonly screen: Screen; readonly params: URLSearchParams };
/** The present address. A component that reads it is drawn again when it changes. */
export const route: Signal<Route> = signal(parse(location.hash));

export function startRouter(): void {
  addEventListener('hashchange', () => {
    route.value = parse(location.hash);
  });
}

/** Returns the one-time secret of a link that logs in, and removes it from the address. */
export function takeSecret(name: 'code' | 'ticket'): string | undefined {
  const secret = new RegExp(`[#?&]${name}=([\\w.-]+)`).exec(location.hash)?.[1];
  if (secret !== undefined) setParams({ [name]: undefined }, { replace: true });
  return secret;
}

/** Returns a parameter of the present address. */
export function param(name: string): string | undefined {
  return route.value.params.get(name) ?? undefined;
}

/** Returns the address of a view, for `<a href>`. */
export function href(screen: Screen, params: Params = {}): string {
  return `#/${screen}${toQuery(params)}`;
}

/** Opens a view. With `replace`, the browser's Back button skips the present view. */
export function navigate(screen: Screen, params: Params = {}, { replace = false } = {}): void {
  const address = href(screen, params);
  if (address === location.hash) return;
  history[replace ? 'replaceState' : 'pushState'](null, '', address);
  route.value = parse(address);
}

/** Changes some parameters of the present view, and keeps the others. */
export function setParams(params: Params, options: { readonly replace?: boolean } = {}): void {
  const { screen, params: present } = route.peek();
  navigate(screen, { ...Object.fromEntries(present), ...params }, options);
}

function parse(hash: string): Route {
  const [, name, query] = /^#?\/?([^?]*)\??(.*)$/s.exec(hash) ?? [];
  const params = new URLSearchParams(query);
  // People omit the first slash of a path, and add one at its end.
  for (const key of PATH_PARAMS) {
    const names = params.get(key)?.split('/');
    if (names !== undefined) params.set(key, `/${names.filter((it) => it !== '').join('/')}`);
  }
  return { screen: SCREENS.find((it) => it === name) ?? 'data', params };
}
