/** Drops what a login has read when it ends: by a logout, by its expiry, or by another login. */
import { type Signal, signal } from '@preact/signals';
import { logoutCount, me } from './api/caller.ts';
import { ensemble } from './api/ensemble.ts';
import { watchViewer } from './api/viewer.ts';
import { dropDrafts, handOverDrafts, hasHiddenText } from './data/drafts.ts';
import { tree } from './data/open-tree.ts';
import { closePutBack } from './data/put-back.tsx';
import { closeConfirmation } from './ui/confirm.tsx';
import { clearToasts, toast, withdrawToast } from './ui/toast.tsx';

const HIDDEN_TEXT = 'Unsaved text of an earlier login is hidden. Use that login again to see it.';

/** The key of the screen. A new key drops the state of all its components. */
export const screenKey: Signal<number> = signal(0);

/** State outside of components that has data of a login must be cleared here. */
export function forgetEndedLogins(): void {
  logoutCount.subscribe(dropDrafts);
  hasHiddenText.subscribe((isHidden) =>
    isHidden ? toast(HIDDEN_TEXT, { tone: 'warn' }) : withdrawToast(HIDDEN_TEXT),
  );
  watchViewer({
    onLoginEnded: (before) => {
      clearToasts();
      tree.forget();
      ensemble.value = undefined;
      if (me.peek()?.isLoggedIn) void handOverDrafts(before);
    },
    onViewEnded: () => {
      closeConfirmation();
      closePutBack();
      screenKey.value = screenKey.peek() + 1;
    },
  });
}
