import type { ComponentChildren, VNode } from 'preact';
import { useEffect } from 'preact/hooks';
import type { ApiVerdict } from '../../server/ops/http/api/ensemble-types.ts';
import type { ApiMe } from '../../subtree/api/api-types.ts';
import { canLogIn, isLoginOpen, me, meFailure, openLogin } from '../api/caller.ts';
import { lostSinceMs } from '../api/client.ts';
import { ensemble, isOutdated, loadEnsemble } from '../api/ensemble.ts';
import { notLive } from '../api/events.ts';
import { useQuery } from '../api/use-query.ts';
import { visible } from '../text/visible.ts';
import { Command } from '../ui/command.tsx';
import { Confirmations } from '../ui/confirm.tsx';
import { Button } from '../ui/controls.tsx';
import { Icon, type IconName } from '../ui/icon.tsx';
import { Loading, Problem, Status, type Tone } from '../ui/notices.tsx';
import { marked } from '../ui/text.tsx';
import { Time } from '../ui/time.tsx';
import { Toasts } from '../ui/toast.tsx';
import { LoginButton, LoginDialog } from './login.tsx';
import { PathField } from './path-field.tsx';
import { href, param, route, type Screen } from './router.ts';
import { ThemeSwitch } from './theme.tsx';

const VERDICT_MS = 5000;

const TITLES: Record<Screen, string> = {
  data: 'Data',
  search: 'Search',
  history: 'History',
  ensemble: 'Ensemble',
  clients: 'Clients',
};
const TABS: readonly (readonly [Screen, IconName])[] = [
  ['data', 'tree'],
  ['history', 'history'],
  ['ensemble', 'server'],
  ['clients', 'plug'],
];
const TONES: Record<ApiVerdict['state'], Tone> = {
  healthy: 'ok',
  degraded: 'warn',
  refusing: 'bad',
  noQuorum: 'bad',
  unknown: 'info',
};

/** What surrounds every screen. The screen is the only child of `main`, and has its own `h1`. */
export function Frame({ children }: { readonly children: ComponentChildren }): VNode {
  return (
    <>
      <header>
        <div class="top">
          <Button look="skip" onClick={() => document.querySelector('main')?.focus()}>
            Skip to content
          </Button>
          <Identity />
          <Navigation />
          <PathField />
          <div class="top-end">
            {me.value?.console.mode === 'readOnly' && <span class="badge">Read-only</span>}
            {(me.value !== undefined || canLogIn()) && <LoginButton />}
            <ThemeSwitch />
          </div>
        </div>
        <Banner />
      </header>
      <main tabIndex={-1} class={lostSinceMs.value === undefined ? '' : 'lost'}>
        {obstacle() ?? children}
      </main>
      {isLoginOpen.value && <LoginDialog />}
      <Confirmations />
      <Toasts />
    </>
  );
}

/** A server that loads its data refuses `me`, and still tells its members. */
function knowsMembers(): boolean {
  return me.value !== undefined || meFailure.value?.code === 'UNAVAILABLE';
}

/** Returns what takes the place of the screen; null if that can be shown. */
function obstacle(): VNode | null {
  const { screen } = route.value;
  if (screen === 'ensemble' && knowsMembers()) return null;
  if (me.value === undefined) return <NoCaller />;
  return needsLogin(screen, me.value) ? <LoginNeeded /> : null;
}

/** The name of the ensemble and its verdict, also as the title of the tab. */
function Identity(): VNode {
  const isKnown = knowsMembers();
  const { error } = useQuery(
    async (abort) => {
      if (isKnown) await loadEnsemble(abort, VERDICT_MS);
    },
    [isKnown],
    { everyMs: VERDICT_MS },
  );
  const name = me.value?.console.name ?? ensemble.value?.name ?? location.host;
  const isUnknown = isOutdated.value || error !== undefined;
  const verdict = isUnknown ? undefined : ensemble.value?.verdict;
  const title = [param('path'), TITLES[route.value.screen], name, 'Okapi'];
  useEffect(() => {
    document.title = visible(title.filter(Boolean).join(' · '));
  }, title);
  return (
    <div class="identity">
      <img src={document.querySelector<HTMLLinkElement>('[rel=icon]')?.href} alt="Okapi" />
      <a href={href('ensemble')} title={verdict?.text}>
        <strong class="truncate">
          <bdi>{marked(name)}</bdi>
        </strong>
        <Status tone={TONES[verdict?.state ?? 'unknown']}>
          {verdict?.summary ?? (isUnknown ? 'state unknown' : 'checking…')}
        </Status>
      </a>
    </div>
  );
}

/** Data and history keep the path when one leads to the other. */
function Navigation(): VNode {
  const { screen } = route.value;
  const current = screen === 'search' ? 'data' : screen;
  const hasPath = (it: Screen): boolean => it === 'data' || it === 'history';
  return (
    <nav aria-label="Screens">
      {TABS.map(([to, icon]) => (
        <a
          href={href(to, { path: hasPath(to) && hasPath(current) && param('path') })}
          aria-current={to === current ? 'page' : undefined}
        >
          <Icon name={icon} />
          {TITLES[to]}
        </a>
      ))}
    </nav>
  );
}

/** Says when what the page shows is not up to date. */
function Banner(): VNode | null {
  if (lostSinceMs.value !== undefined) {
    return (
      <div class="banner bad" role="alert">
        <Icon name="bad" />
        <span>
          <strong>The server is not responding.</strong> This page shows the state as of{' '}
          <Time ms={lostSinceMs.value} show="time" />, and keeps retrying.
          <OtherConsoles />
        </span>
      </div>
    );
  }
  const failure = meFailure.value;
  const refusal = failure && [failure.message, failure.remedy].filter(Boolean).join('; ');
  const reason = me.value && (refusal ?? notLive.value);
  if (reason === undefined) return null;
  return (
    <div class="banner warn" role="status">
      <Icon name="warn" />
      <span>
        <strong>Not live:</strong> {marked(reason)}.
      </span>
    </div>
  );
}

/** Links to the same view on the other members, with the page's own scheme where they have it. */
export function OtherConsoles(): VNode | null {
  const view = href(route.value.screen, Object.fromEntries(route.value.params));
  const isOfServer = me.value?.console.servedBy !== 'command';
  const links = (ensemble.value?.members ?? []).flatMap(({ origins = [], isSelf, kind }) => {
    const origin = origins.find((it) => it.startsWith(location.protocol)) ?? origins[0];
    if (origin === undefined || (isSelf && isOfServer) || kind === 'witness') return [];
    return [', ', <a href={`${origin}/ui/${view}`}>{marked(origin.replace(/^.*\//, ''))}</a>];
  });
  return links.length === 0 ? null : <span> Try another member: {links.slice(1)}</span>;
}

function NoCaller(): VNode {
  if (meFailure.value === undefined) return <Loading />;
  return (
    <div class="page narrow">
      <h1>The console cannot start yet</h1>
      <Problem error={meFailure.value} />
      {knowsMembers() && (
        <p>
          <a href={href('ensemble')}>Show the ensemble</a>
        </p>
      )}
    </div>
  );
}

/** Returns whether the server would refuse everything that a screen shows. */
function needsLogin(screen: Screen, { znodeAccess, historyAccess }: ApiMe): boolean {
  return (screen === 'history' ? historyAccess : znodeAccess) === 'none';
}

/** Takes the place of such a screen. */
function LoginNeeded(): VNode {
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
        <Button look="primary" onClick={openLogin}>
          Log in
        </Button>
      </p>
    </div>
  );
}
