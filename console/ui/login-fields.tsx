import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { logIn, me } from '../api/caller.ts';
import { Notice } from './notices.tsx';

type LoginFieldsProps = { readonly isRequired: boolean; readonly prefersToken?: boolean };

/** The fields of a login, for a form that calls {@link logInWith}. */
export function LoginFields({ isRequired, prefersToken = false }: LoginFieldsProps): VNode {
  const hasToken = me.value?.console.logins.includes('token') ?? true;
  const [isToken, setToken] = useState(prefersToken && hasToken);
  const ref = useRef<HTMLDivElement>(null);
  // The fields can appear below a long difference.
  useLayoutEffect(() => {
    if (!isRequired) ref.current?.scrollIntoView({ block: 'nearest' });
  }, []);
  return (
    <div class="stack" ref={ref}>
      {hasToken && (
        <fieldset class="segmented" aria-label="Login type">
          <button type="button" aria-pressed={!isToken} onClick={() => setToken(false)}>
            As a user
          </button>
          <button type="button" aria-pressed={isToken} onClick={() => setToken(true)}>
            As the operator
          </button>
        </fieldset>
      )}
      {isExposed() && (
        <Notice tone="warn">
          This page uses plain HTTP, so others on the network can read what you enter here. Use
          HTTPS, or run <code>okapi console</code>.
        </Notice>
      )}
      {isToken ? (
        <label class="field" key="token">
          Token
          <input name="okapi-token" type="password" autocomplete="off" required={isRequired} />
        </label>
      ) : (
        <div class="login-pair" key="user">
          <label class="field">
            User
            <input
              name="okapi-user"
              autocomplete="username"
              autocapitalize="off"
              spellcheck={false}
              required={isRequired}
            />
          </label>
          <label class="field">
            Password
            <input name="okapi-password" type="password" autocomplete="current-password" />
          </label>
        </div>
      )}
      <p class="muted small">
        {isToken
          ? 'What okapi token prints on a server’s machine.'
          : 'As with ZooKeeper’s digest scheme, any name and password are accepted. They grant access only where an ACL matches both, and the name is recorded as an unverified claim.'}
      </p>
    </div>
  );
}

/** Logs in with the {@link LoginFields} of a form, unless they are empty. Throws ApiFailure. */
export async function logInWith(form: HTMLFormElement): Promise<void> {
  const fields = new FormData(form);
  const read = (name: string): string => String(fields.get(`okapi-${name}`) ?? '');
  if (read('token') !== '') await logIn({ token: read('token').trim() });
  else if (read('user') !== '') await logIn({ user: read('user'), password: read('password') });
}

/** Returns whether requests cross a network without encryption. */
function isExposed(): boolean {
  const isLoopback = /^((.+\.)?localhost|127(\.\d+){3}|\[::1\])$/.test(location.hostname);
  return location.protocol === 'http:' && !isLoopback;
}
