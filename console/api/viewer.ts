/** Whose data the page may show, and when it must drop what an earlier login has read. */
import { batch, computed, effect, type ReadonlySignal, type Signal, signal } from '@preact/signals';
import { me } from './caller.ts';
import { ticket } from './client.ts';

/** What the caller has proved. Any password gives a user's name, so the hashes count, too. */
export const identities: ReadonlySignal<readonly string[]> = computed(() => {
  const { users = [], digestIds = [], hasProof = false } = me.value ?? {};
  const names = users.filter((it) => !it.startsWith('ip:'));
  return [...names, ...digestIds.map((it) => `digest:${it}`), ...(hasProof ? ['operator'] : [])];
});

/** The {@link identities}, and those of a replaced login while {@link holdView} delays its end. */
export const viewer: Signal<readonly string[]> = signal([]);
const holdCount = signal(0);
/** Number of unsaved texts, including those of earlier logins. A logout drops them all. */
export const unsavedCount: Signal<number> = signal(0);

/**
 * Keeps the view if the login is replaced, until the returned function is called. A dialog needs
 * that to finish its change with another login. A login that ends without a successor is not held.
 */
export function holdView(): () => void {
  holdCount.value += 1;
  return () => {
    holdCount.value -= 1;
  };
}

export type ViewerEvents = {
  /** The caller has lost an identity. `before` are the identities until now. */
  readonly onLoginEnded: (before: readonly string[]) => void;
  /** Follows `onLoginEnded`, at once or at the end of {@link holdView}. */
  readonly onViewEnded: () => void;
};

/** Keeps {@link viewer} up to date, for the life of the page. */
export function watchViewer({ onLoginEnded, onViewEnded }: ViewerEvents): void {
  // The next reply to `me` can be far off if the server is lost.
  ticket.subscribe((value) => {
    const caller = me.peek();
    if (value !== undefined || caller === undefined) return;
    const rights = { isLoggedIn: false, isAdministrator: false, hasProof: false };
    me.value = { ...caller, ...rights, users: [], digestIds: [] };
  });
  let before: readonly string[] = [];
  identities.subscribe((now) => {
    const earlier = before;
    before = now;
    if (!includesAll(now, earlier)) onLoginEnded(earlier);
  });
  effect(() => {
    const [now, shown] = [identities.value, viewer.peek()];
    const isHeld = holdCount.value > 0 && me.value?.isLoggedIn === true;
    batch(() => {
      viewer.value = isHeld ? [...new Set([...shown, ...now])] : now;
      if (!isHeld && !includesAll(now, shown)) onViewEnded();
    });
  });
}

export function includesAll(all: readonly string[], some: readonly string[]): boolean {
  return some.every((it) => all.includes(it));
}
