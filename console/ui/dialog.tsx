import type { ComponentChildren, VNode } from 'preact';
import { useId, useLayoutEffect, useRef } from 'preact/hooks';
import { IconButton } from './controls.tsx';
import { Name } from './text.tsx';

export type DialogProps = {
  readonly title: ComponentChildren;
  /** The znode that the dialog is about; it follows the title. */
  readonly path?: string | undefined;
  /** For differences and long lists. */
  readonly isWide?: boolean;
  readonly onClose: () => void;
  readonly children?: ComponentChildren;
};

/** A modal dialog, open while it is drawn. Its children are `.dialog-body` and `.dialog-foot`. */
export function Dialog({ title, path, isWide, onClose, children }: DialogProps): VNode {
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
        <h2 id={id}>
          {title}
          {path !== undefined && [' ', <Name text={path} />]}
        </h2>
        <IconButton icon="close" label="Close" onClick={onClose} />
      </div>
      {children}
    </dialog>
  );
}
