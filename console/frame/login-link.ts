/** Links that log in: of `okapi console` with a code, and of a server's start with a ticket. */
import type { ApiMe } from '../../subtree/api/api-types.ts';
import { acceptLogin, logIn } from '../api/caller.ts';
import { ApiFailure, get, send } from '../api/client.ts';
import { toast } from '../ui/toast.tsx';
import { takeSecret } from './router.ts';

/** Logs in with the secret in the address, if there is one, and removes it from the history. */
export async function redeemLink(): Promise<void> {
  const [code, ticket] = [takeSecret('code'), takeSecret('ticket')];
  try {
    if (code !== undefined) await logIn({ code });
    else if (ticket !== undefined) await exchange(ticket);
  } catch (error) {
    const reason = [(error as Error).message, error instanceof ApiFailure && error.remedy];
    toast(`Cannot log in: ${reason.filter(Boolean).join('; ')}.`, { tone: 'bad' });
  }
}

/** The server replaces the ticket, so that the link works once. */
async function exchange(ticket: string): Promise<void> {
  try {
    acceptLogin(await (await send('login', { body: {}, ticket })).json(), 'browser');
  } catch (error) {
    // A second click on the link finds this browser logged in.
    if (!(await get<ApiMe>('me')).isAdministrator) throw error;
  }
}
