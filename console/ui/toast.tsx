import { signal } from '@preact/signals';
import type { ComponentChildren, VNode } from 'preact';
import { Button, IconButton } from './controls.tsx';
import { Icon } from './icon.tsx';

type ToastOptions = {
  readonly tone?: 'ok' | 'warn' | 'bad';
  /** A next step, such as "Restore". */
  readonly action?: { readonly label: string; readonly run: () => void };
};
type Toast = ToastOptions & { readonly message: ComponentChildren };

const toasts = signal<readonly Toast[]>([]);

/** Reports the outcome of an action. Failures and warnings stay until they are dismissed. */
export function toast(message: ComponentChildren, options: ToastOptions = {}): void {
  const added = { ...options, message };
  toasts.value = [...toasts.value.slice(-2), added];
  if ((options.tone ?? 'ok') !== 'ok') return;
  setTimeout(() => dismiss(added), options.action ? 20_000 : 6000);
}

/** Removes the toasts with a message that is no longer true. */
export function withdrawToast(message: string): void {
  toasts.value = toasts.value.filter((it) => it.message !== message);
}

export function clearToasts(): void {
  toasts.value = [];
}

function dismiss(gone: Toast): void {
  toasts.value = toasts.value.filter((it) => it !== gone);
}

/** The place of all toasts; the frame has it. */
export function Toasts(): VNode {
  return (
    <div class="toasts" role="status">
      {toasts.value.map((it) => (
        <div class={`toast ${it.tone ?? 'ok'}`} key={it}>
          <Icon name={it.tone ?? 'ok'} />
          <span class="grow">{it.message}</span>
          {it.action && (
            <Button
              look="small"
              onClick={() => {
                dismiss(it);
                it.action?.run();
              }}
            >
              {it.action.label}
            </Button>
          )}
          <IconButton icon="close" label="Dismiss" onClick={() => dismiss(it)} />
        </div>
      ))}
    </div>
  );
}
