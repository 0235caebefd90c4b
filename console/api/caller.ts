/** Who the caller is, and whether the server answers. */
import { batch, effect, type Signal, signal } from '@preact/signals';
import type { ApiLogin, ApiLoginRequest, ApiMe } from '../../subtree/api/api-types.ts';
import { ApiFailure, generation, get, lostSinceMs, post, setTicket, ticket } from './client.ts';

const PROBE_MS = 3000;
const RETRY_MS = 1000;
/** A server that is silent for this time counts as lost. */
const SILENCE_MS = 8000;

/** Who the caller is, and what this console has. Screens are drawn only once it is known. */
export const me: Signal<ApiMe | undefined> = signal(undefined);
/** Why the server does not say who the caller is. */
export const meFailure: Signal<ApiFailure | undefined> = signal(undefined);
/** Whether the tab can be seen. A hidden tab sends no requests. */
export const isVisible: Signal<boolean> = signal(!document.hidden);
/** Whether the frame shows the login dialog. */
export const isLoginOpen: Signal<boolean> = signal(false);
/** Grows with each logout, but not if the server ends a login. */
export const logoutCount: Signal<number> = signal(0);

export function openLogin(): void {
  isLoginOpen.value = true;
}

export function canLogIn(): boolean {
  // `okapi console` refuses `me` without its link, and says in the error that it has no logins.
  const refusal = meFailure.value?.body as { details?: { logins?: unknown[] } } | undefined;
  return (me.value?.console ?? refusal?.details)?.logins?.length !== 0;
}

/** Logs in. Throws ApiFailure, and then an earlier login remains. */
export async function logIn(request: ApiLoginRequest | { readonly code: string }): Promise<void> {
  acceptLogin(await post<ApiLogin>('login', request), 'code' in request ? 'browser' : 'tab');
}

/** Takes over the reply to a login; `scope` is that of `setTicket`. */
export function acceptLogin(login: ApiLogin, scope: 'tab' | 'browser'): void {
  batch(() => {
    me.value = login.me;
    setTicket(login.ticket, scope);
  });
}

/** Ends the login. The tab forgets its ticket even if the server does not answer. */
export async function logOut(): Promise<void> {
  const ended = post('logout');
  logoutCount.value += 1;
  setTicket(undefined);
  await ended;
}

/** Keeps `me` and `lostSinceMs` up to date, for the life of the page. */
export function watchServer(): void {
  document.addEventListener('visibilitychange', () => {
    isVisible.value = !document.hidden;
  });
  effect(() => {
    void ticket.value;
    const isLost = lostSinceMs.value !== undefined;
    if (!isVisible.value && me.peek() !== undefined) return;
    const stop = new AbortController();
    const next = async (): Promise<void> => {
      await probe(stop.signal);
      if (!stop.signal.aborted) timer = setTimeout(next, isLost ? RETRY_MS : PROBE_MS);
    };
    let timer = setTimeout(next, isLost ? RETRY_MS : 0);
    return () => {
      stop.abort();
      clearTimeout(timer);
    };
  });
}

async function probe(stop: AbortSignal): Promise<void> {
  const abort = AbortSignal.any([stop, AbortSignal.timeout(SILENCE_MS)]);
  const reply = await get<ApiMe>('me', {}, abort).catch((error: Error) => error);
  if (stop.aborted) return;
  const isRefused = reply instanceof ApiFailure && reply.code !== 'LOST';
  if (reply instanceof Error && !isRefused) {
    lostSinceMs.value ??= Date.now();
    return;
  }
  batch(() => {
    if (lostSinceMs.value !== undefined || (!isRefused && meFailure.value !== undefined)) {
      generation.value += 1;
    }
    lostSinceMs.value = undefined;
    if (reply instanceof Error) {
      if (reply.message !== meFailure.value?.message) meFailure.value = reply as ApiFailure;
      return;
    }
    meFailure.value = undefined;
    if (JSON.stringify(reply) !== JSON.stringify(me.value)) me.value = reply;
  });
}
