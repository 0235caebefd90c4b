import type { ComponentChildren, VNode } from 'preact';
import { useId, useLayoutEffect, useRef } from 'preact/hooks';
import { Icon } from './icon.tsx';

export type DialogProps = {
  readonly title: ComponentChildren;
  /** For differences and long lists. */
  readonly isWide?: boolean;
  readonly onClose: () => void;
  readonly children?: ComponentChildren;
};

/** A modal dialog, open while it is drawn. Its children are `.dialog-body` and `.dialog-foot`. */
export function Dialog({ title, isWide, onClose, children }: DialogProps): VNode {
  const ref = useRef<HTMLDialogElement>(null);
  const id = useId();
  useLayoutEffect(() => {
    const dialog = ref.current!;
    const opener = document.activeElement;
    dialog.showModal();
    dialog.querySelector<HTMLElement>('input:enabled, textarea, [type=submit]:enabled')?.focus();
    return () => {
      dialog.close();
      if (opener instanceof HTMLElement) opener.focus();
    };
  }, []);
  // The second half of the double click that opened the dialog must not press what is now there.
  const wasPressed = useRef(false);
  const ignoreRepeat = (event: MouseEvent): void => {
    if (event.detail === 1) wasPressed.current = true;
    if (event.detail < 2 || wasPressed.current) return;
    event.preventDefault();
    event.stopPropagation();
  };
  return (
    <dialog
      ref={ref}
      class={isWide ? 'wide' : ''}
      aria-labelledby={id}
      onCancel={(event) => {
        // The event of a cancelled file chooser bubbles.
        if (event.target !== ref.current) return;
        event.preventDefault();
        onClose();
      }}
      // A browser ignores that at a second Escape, although `onClose` may have asked a question.
      onClose={() => ref.current?.showModal()}
      onMouseDownCapture={ignoreRepeat}
      onClickCapture={ignoreRepeat}
    >
      <div class="dialog-head">
        <h2 id={id}>{title}</h2>
        <button type="button" class="button quiet square" aria-label="Close" onClick={onClose}>
          <Icon name="close" />
        </button>
      </div>
      {children}
    </dialog>
  );
}
