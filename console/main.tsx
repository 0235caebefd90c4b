/** Entry file of the console. docs/internals/code-tour.md describes the folders. */

import { render } from 'preact';
import { watchServer } from './api/caller.ts';
import { hasLoginEnded } from './api/client.ts';
import { startEvents } from './api/events.ts';
import { App } from './app.tsx';
import { forgetEndedLogins } from './forget-login.ts';
import { redeemLink } from './frame/login-link.ts';
import { startRouter } from './frame/router.ts';
import { startTheme } from './frame/theme.tsx';
import { startClock } from './ui/time.tsx';
import { toast, withdrawToast } from './ui/toast.tsx';

const LOGIN_ENDED = 'You have been logged out: the login expired, or the server restarted.';

startTheme();
startRouter();
startClock();
startEvents();
forgetEndedLogins();
hasLoginEnded.subscribe((hasEnded) =>
  hasEnded ? toast(LOGIN_ENDED, { tone: 'warn' }) : withdrawToast(LOGIN_ENDED),
);
// A new link can also be pasted into an open tab.
addEventListener('hashchange', redeemLink);
void redeemLink().then(watchServer);
render(<App />, document.body);
