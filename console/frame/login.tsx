import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { ApiMe } from '../../subtree/api/api-types.ts';
import { canLogIn, isLoginOpen, logOut, me, openLogin } from '../api/caller.ts';
import { ticket } from '../api/client.ts';
import { unsavedCount } from '../api/viewer.ts';
import { formatCount } from '../text/format.ts';
import { Button } from '../ui/controls.tsx';
import { Dialog } from '../ui/dialog.tsx';
import { Icon } from '../ui/icon.tsx';
import { LoginFields, logInWith } from '../ui/login-fields.tsx';
import { Notice, Problem, Status } from '../ui/notices.tsx';
import { Name } from '../ui/text.tsx';
import { toast } from '../ui/toast.tsx';

/** Says who is logged in, and opens the dialog. */
export function LoginButton(): VNode {
  const caller = me.value;
  const isIn = caller?.isLoggedIn === true;
  return (
    <Button look={isIn ? 'quiet who' : 'who'} aria-haspopup="dialog" onClick={openLogin}>
      <Icon name="user" />
      <span class="truncate">
        {isIn && <span class="sr-only">Logged in as </span>}
        {isIn ? <Who caller={caller} /> : 'Log in'}
      </span>
    </Button>
  );
}

function Who({ caller }: { readonly caller: ApiMe }): VNode {
  const user = caller.users.find((it) => !it.startsWith('ip:'));
  if (user !== undefined) return <Name text={user.replace(/^digest:/, '')} />;
  return <span>{caller.console.servedBy === 'command' ? 'command line' : 'operator'}</span>;
}

/** Logs in and out, and says what a login has given. */
export function LoginDialog(): VNode {
  const caller = me.value;
  const isIn = caller?.isLoggedIn === true;
  const [error, setError] = useState<unknown>();
  const [isBusy, setBusy] = useState(false);
  const [wasAsked, setAsked] = useState(false);
  const isAsking = wasAsked && unsavedCount.value > 0;
  const onClose = (): void => {
    isLoginOpen.value = false;
  };
  const attempt = async (step: () => Promise<void>): Promise<void> => {
    if (isBusy) return;
    setBusy(true);
    await step().then(onClose, setError);
    setBusy(false);
  };
  const onLogOut = ({ detail: clickCount }: MouseEvent): void => {
    if (unsavedCount.peek() > 0 && !wasAsked) setAsked(true);
    // The second half of a double click is no answer.
    else if (clickCount < 2) void attempt(logOut);
  };
  const onSubmit = (event: Event): Promise<void> => {
    event.preventDefault();
    return attempt(async () => {
      await logInWith(event.currentTarget as HTMLFormElement);
      toast(
        <>
          Logged in as <Who caller={me.value!} />. {describeRights(me.value!)}
        </>,
      );
    });
  };
  return (
    <Dialog title={isIn ? 'Your login' : 'Log in'} onClose={onClose}>
      <form onSubmit={onSubmit}>
        <div class="dialog-body">
          {isIn && <Rights caller={caller} />}
          {canLogIn() ? (
            <fieldset class={isIn ? 'inline-login' : 'plain'}>
              {isIn && <legend>Change or add to this login</legend>}
              <LoginFields isRequired />
            </fieldset>
          ) : (
            <p class="muted">
              This console uses the credentials of the <code>okapi console</code> that serves it.
            </p>
          )}
          {isAsking && (
            <Notice tone="warn">
              You have unsaved text for {formatCount(unsavedCount.value, 'znode')}. A logout
              discards it.
            </Notice>
          )}
          {error !== undefined && <Problem error={error} hasLogin={false} />}
        </div>
        {canLogIn() && (
          <div class="dialog-foot">
            {ticket.value !== undefined && (
              <Button look={isAsking ? 'danger' : ''} onClick={onLogOut}>
                {isAsking ? 'Discard and log out' : 'Log out'}
              </Button>
            )}
            <Button type="submit" look="primary" aria-busy={isBusy}>
              Log in
            </Button>
          </div>
        )}
      </form>
    </Dialog>
  );
}

function Rights({ caller }: { readonly caller: ApiMe }): VNode {
  return (
    <dl class="facts">
      {caller.users.length > 0 && <dt>Identities</dt>}
      {caller.users.length > 0 && (
        <dd>
          {caller.users.map((user) => (
            <div key={user}>
              <Name text={user} />
            </div>
          ))}
        </dd>
      )}
      <dt>Address</dt>
      <dd>
        <Name text={caller.address} />
      </dd>
      <dt>Permissions</dt>
      <dd>
        {caller.hasProof ? (
          <Status tone="ok">{describeRights(caller)}</Status>
        ) : (
          describeRights(caller)
        )}
        {caller.remedy !== null && <p class="muted small">For more access, {caller.remedy}.</p>}
      </dd>
    </dl>
  );
}

function describeRights({ users, hasProof, isAdministrator, console: { mode } }: ApiMe): string {
  const data = mode === 'readOnly' ? 'read' : 'read and change';
  if (hasProof) return `You have operator permissions${mode === 'readOnly' ? ' (read-only)' : ''}.`;
  const doubt = users.includes('digest:super') ? 'This is not the super user’s password. ' : '';
  return `${doubt}You may ${data} what the ACLs allow${isAdministrator ? ', and see who made changes' : ''}.`;
}
