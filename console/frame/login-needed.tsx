import type { VNode } from 'preact';
import type { ApiMe } from '../../subtree/api/api-types.ts';
import { openLogin } from '../api/caller.ts';
import { Command } from '../ui/command.tsx';
import type { Screen } from './router.ts';

/** Returns whether the server would refuse everything that a screen shows. */
export function needsLogin(screen: Screen, { znodeAccess, historyAccess }: ApiMe): boolean {
  return (screen === 'history' ? historyAccess : znodeAccess) === 'none';
}

/** Takes the place of such a screen. */
export function LoginNeeded(): VNode {
  return (
    <div class="page narrow">
      <h1>Log in to see this</h1>
      <p>
        On a server’s machine, as its user or as root, this opens the console as an administrator:
      </p>
      <Command args={['console']} />
      <p>
        Or run <code>okapi token</code> there, and log in here with the token that it prints.
      </p>
      <p class="muted">A user and password give access to the znodes whose ACL names that user.</p>
      <p>
        <button type="button" class="button primary" onClick={openLogin}>
          Log in
        </button>
      </p>
    </div>
  );
}
