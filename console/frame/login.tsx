import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { ApiMe } from '../../znodes/api/api-types.ts';
import { ticket } from '../api/client.ts';
import { canLogIn, isLoginOpen, logOut, me, openLogin } from '../api/visitor.ts';
import { Dialog } from '../ui/dialog.tsx';
import { Icon } from '../ui/icon.tsx';
import { LoginFields, logInWith } from '../ui/login-fields.tsx';
import { Problem, Status } from '../ui/notices.tsx';
import { Name } from '../ui/text.tsx';
import { toast } from '../ui/toast.tsx';

/** Says who is logged in, and opens the dialog. */
export function LoginButton(): VNode {
  const visitor = me.value;
  const isIn = visitor?.isLoggedIn === true;
  return (
    <button
      type="button"
      class={isIn ? 'button quiet who' : 'button who'}
      aria-haspopup="dialog"
      onClick={openLogin}
    >
      <Icon name="user" />
      <span class="truncate">
        {isIn && <span class="sr-only">Logged in as </span>}
        {isIn ? <Who visitor={visitor} /> : 'Log in'}
      </span>
    </button>
  );
}

function Who({ visitor }: { readonly visitor: ApiMe }): VNode {
  const user = visitor.users.find((it) => !it.startsWith('ip:'));
  if (user !== undefined) return <Name text={user.replace(/^digest:/, '')} />;
  return <span>{visitor.console.servedBy === 'command' ? 'command line' : 'operator'}</span>;
}

/** Logs in and out, and says what a login has given. */
export function LoginDialog(): VNode {
  const visitor = me.value;
  const isIn = visitor?.isLoggedIn === true;
  const [error, setError] = useState<unknown>();
  const [isBusy, setBusy] = useState(false);
  const onClose = (): void => {
    isLoginOpen.value = false;
  };
  const attempt = async (step: () => Promise<void>): Promise<void> => {
    if (isBusy) return;
    setBusy(true);
    await step().then(onClose, setError);
    setBusy(false);
  };
  const onSubmit = (event: Event): Promise<void> => {
    event.preventDefault();
    return attempt(async () => {
      await logInWith(event.currentTarget as HTMLFormElement);
      toast(
        <>
          Logged in as <Who visitor={me.value!} />. {describeRights(me.value!)}
        </>,
      );
    });
  };
  return (
    <Dialog title={isIn ? 'Your login' : 'Log in'} onClose={onClose}>
      <form onSubmit={onSubmit}>
        <div class="dialog-body">
          {isIn && <Rights visitor={visitor} />}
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
          {error !== undefined && <Problem error={error} hasLogin={false} />}
        </div>
        {canLogIn() && (
          <div class="dialog-foot">
            {ticket.value !== undefined && (
              <button type="button" class="button" onClick={() => attempt(logOut)}>
                Log out
              </button>
            )}
            <button type="submit" class="button primary" aria-busy={isBusy}>
              Log in
            </button>
          </div>
        )}
      </form>
    </Dialog>
  );
}

function Rights({ visitor }: { readonly visitor: ApiMe }): VNode {
  return (
    <dl class="facts">
      {visitor.users.length > 0 && <dt>Identities</dt>}
      {visitor.users.length > 0 && (
        <dd>
          {visitor.users.map((user) => (
            <div key={user}>
              <Name text={user} />
            </div>
          ))}
        </dd>
      )}
      <dt>Address</dt>
      <dd>
        <Name text={visitor.address} />
      </dd>
      <dt>Permissions</dt>
      <dd>
        {visitor.hasProof ? (
          <Status tone="ok">{describeRights(visitor)}</Status>
        ) : (
          describeRights(visitor)
        )}
        {visitor.remedy !== null && <p class="muted small">For more access, {visitor.remedy}.</p>}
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
