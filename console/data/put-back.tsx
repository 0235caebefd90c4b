import { signal } from '@preact/signals';
import type { VNode } from 'preact';
import type { UndoTarget } from '../../subtree/api/undo-types.ts';
import { navigate, route } from '../frame/router.ts';
import { go } from './data-route.ts';
import { OnDemand } from './on-demand.tsx';

const asked = signal<UndoTarget | undefined>(undefined);

/** Opens the dialog that puts znodes back. A toast can call this on any screen. */
export function putBack(target: UndoTarget): void {
  asked.value = target;
  if (route.peek().screen !== 'data') navigate('data', { path: target.path });
}

export function closePutBack(): void {
  asked.value = undefined;
}

/** The place of the dialog of {@link putBack}. */
export function PutBack(): VNode | null {
  const target = asked.value;
  if (target === undefined) return null;
  return (
    <OnDemand
      load={async () => (await import('../history/put-back-dialog.tsx')).PutBackDialog}
      props={{
        target,
        onClose: closePutBack,
        onDone: () => go({ path: target.path, at: undefined }),
      }}
    />
  );
}
