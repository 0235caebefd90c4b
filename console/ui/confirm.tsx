import { signal } from '@preact/signals';
import type { ComponentChildren, VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { canLogIn, me } from '../api/caller.ts';
import { ApiFailure, isRefusal } from '../api/client.ts';
import { holdView } from '../api/viewer.ts';
import { visible } from '../text/visible.ts';
import { Command, type CommandArgs } from './command.tsx';
import { Button } from './controls.tsx';
import { Dialog, type DialogProps } from './dialog.tsx';
import { LoginFields, logInWith } from './login-fields.tsx';
import { Notice, Problem, Status } from './notices.tsx';
import { toast, withdrawToast } from './toast.tsx';

const STILL_RUNNING = 'The request is already sent, and cannot be cancelled. Its outcome follows.';
const TEXT_FIELDS = 'textarea, input:not([type], .inline-login *)';

export type ConfirmProps = DialogProps & {
  /** Text of the button, as in "Delete 3 znodes". */
  readonly action: string;
  readonly isDanger?: boolean;
  readonly isDisabled?: boolean;
  /** Whether the change needs the operator's token or the super user. */
  readonly needsAdmin?: boolean;
  /** Arguments of the `okapi` command that does the same. */
  readonly command?: CommandArgs | undefined;
  /**
   * Makes the change. The dialog shows what it throws; otherwise it closes, unless told 'stay'.
   * Once `cancelled` aborts, the caller has moved on: send no further change, and keep the view.
   */
  readonly run: (cancelled: AbortSignal) => Promise<unknown>;
};

/**
 * The dialog before every change. It is a form, and its children may have fields. A caller who
 * has to log in does so in the same form, and loses no work.
 */
export function Confirm(props: ConfirmProps): VNode {
  const { action, isDanger, needsAdmin = false, command, run, onClose, children } = props;
  const isReadOnly = me.value?.console.mode === 'readOnly';
  const isDisabled = props.isDisabled || isReadOnly;
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState<unknown>();
  const [wasRefused, setRefused] = useState(false);
  const [isAsking, setAsking] = useState(false);
  const form = useRef<HTMLFormElement>(null);
  const lacksLogin = !(needsAdmin ? me.value?.hasProof : me.value?.isLoggedIn);
  const isFutile = isReadOnly || (needsAdmin && isDisabled);
  const hasLogin = canLogIn() && !isFutile && (lacksLogin || wasRefused);
  const state = useRef({
    cancel: new AbortController(),
    isSent: false,
    isGone: false,
    edited: new Set<EventTarget | null>(),
    release: undefined as (() => void) | undefined,
  }).current;
  useLayoutEffect(
    () => () => {
      state.isGone = true;
      state.release?.();
    },
    [],
  );
  const onCancel = (): void => {
    state.cancel.abort();
    if (state.isSent) toast(STILL_RUNNING, { tone: 'warn' });
    onClose();
  };
  // Escape and the cross are easily hit by mistake, unlike "Cancel". A login is no work to lose.
  const onDismiss = (): void => {
    const fields = form.current!.querySelectorAll<HTMLInputElement>(TEXT_FIELDS);
    const isTyped = (it: HTMLInputElement): boolean =>
      it.value !== '' && (it.type === 'textarea' || state.edited.has(it));
    if ([...fields].some(isTyped)) setAsking(true);
    else onCancel();
  };
  const onInput = ({ target }: Event): void => {
    state.edited.add(target);
    setAsking(false);
  };
  const onSubmit = async (event: Event): Promise<void> => {
    event.preventDefault();
    if (isBusy || isDisabled) return;
    const cancelled = state.cancel.signal;
    setBusy(true);
    setAsking(false);
    setError(undefined);
    try {
      if (hasLogin) {
        state.release ??= holdView();
        await logInWith(event.currentTarget as HTMLFormElement);
      }
      if (cancelled.aborted) return;
      setRefused(false);
      state.isSent = true;
      const isDone = (await run(cancelled)) !== 'stay';
      if (cancelled.aborted)
        toast(`“${action}” ${isDone ? 'was carried out' : 'changed nothing'}.`);
      else if (isDone) onClose();
    } catch (thrown) {
      if (state.isGone) toast(failureText(action, thrown), { tone: 'bad' });
      setError(thrown);
      if (isRefusal(thrown)) setRefused(true);
    }
    if (cancelled.aborted) withdrawToast(STILL_RUNNING);
    state.isSent = false;
    setBusy(false);
  };
  return (
    <Dialog {...props} onClose={onDismiss}>
      {/* Text that is typed after the request would be lost when the dialog closes. */}
      <form
        ref={form}
        onSubmit={onSubmit}
        onInput={onInput}
        onBeforeInput={(event) => isBusy && event.preventDefault()}
      >
        <div class="dialog-body">
          {children}
          {command && <Command args={command} />}
          {isReadOnly && <Notice>This console is read-only. Use the command line.</Notice>}
          {error !== undefined && <Problem error={error} hasLogin={false} />}
          {hasLogin && (
            <fieldset class="inline-login">
              <legend>{lacksLogin ? 'Log in to make this change' : 'Try another login'}</legend>
              <LoginFields isRequired={!me.value?.isLoggedIn} prefersToken={needsAdmin} />
            </fieldset>
          )}
        </div>
        <div class="dialog-foot">
          {isAsking && (
            <p class="grow" role="alert">
              <Status tone="warn">Discard what you have typed?</Status>
            </p>
          )}
          <Button onClick={onCancel}>{isAsking ? 'Discard' : 'Cancel'}</Button>
          <Button
            type="submit"
            look={isDanger ? 'danger' : 'primary'}
            disabled={isDisabled}
            aria-busy={isBusy}
          >
            {action}
          </Button>
        </div>
      </form>
    </Dialog>
  );
}

function failureText(action: string, thrown: unknown): string {
  const remedy = thrown instanceof ApiFailure && thrown.remedy !== null ? `; ${thrown.remedy}` : '';
  return visible(`“${action}” failed: ${(thrown as Error).message}${remedy}`);
}

const asked = signal<ConfirmProps | undefined>(undefined);

/** Opens a {@link Confirm} with a fixed body from an event handler. */
export function confirmChange(
  options: Omit<ConfirmProps, 'onClose' | 'children'> & { readonly body?: ComponentChildren },
): void {
  const onClose = (): void => {
    if (asked.value === props) asked.value = undefined;
  };
  const props: ConfirmProps = { ...options, children: options.body, onClose };
  asked.value = props;
}

export function closeConfirmation(): void {
  asked.value = undefined;
}

/** The place of {@link confirmChange}; the frame has it. */
export function Confirmations(): VNode | null {
  return asked.value === undefined ? null : <Confirm key={asked.value} {...asked.value} />;
}
