import type { ComponentType, VNode } from 'preact';
import { useEffect, useErrorBoundary } from 'preact/hooks';
import { useQuery } from './api/use-query.ts';
import { DataScreen } from './data/data-screen.tsx';
import { screenKey } from './forget-login.ts';
import { Frame } from './frame/frame.tsx';
import { route, type Screen } from './frame/router.ts';
import { Loading, Problem } from './ui/notices.tsx';

/** The screens that are not part of the first file. */
const ON_DEMAND: Record<Exclude<Screen, 'data'>, () => Promise<ComponentType>> = {
  search: async () => (await import('./data/search-screen.tsx')).SearchScreen,
  history: async () => (await import('./history/history-screen.tsx')).HistoryScreen,
  ensemble: async () => (await import('./ensemble/ensemble-screen.tsx')).EnsembleScreen,
  clients: async () => (await import('./clients/clients-screen.tsx')).ClientsScreen,
};

/** The frame, with the screen that the address names. */
export function App(): VNode {
  return (
    <Frame>
      <PresentScreen key={screenKey.value} />
    </Frame>
  );
}

/** A screen that throws leaves the frame usable, and the next address tries again. */
function PresentScreen(): VNode {
  const { screen } = route.value;
  const [error, reset] = useErrorBoundary((thrown) => reportError(thrown));
  useEffect(reset, [route.value]);
  if (error !== undefined) return <Failed problem={`cannot show this view: ${error}`} />;
  return screen === 'data' ? <DataScreen /> : <OnDemand key={screen} screen={screen} />;
}

function OnDemand({ screen }: { readonly screen: keyof typeof ON_DEMAND }): VNode {
  const { data: Loaded, error } = useQuery(ON_DEMAND[screen], []);
  if (Loaded !== undefined) return <Loaded />;
  if (error === undefined) return <Loading />;
  // A browser does not repeat a failed import, and a new release has other files.
  return (
    <Failed problem="cannot load this screen: the server was unreachable, or has been upgraded" />
  );
}

function Failed({ problem }: { readonly problem: string }): VNode {
  return (
    <div class="page narrow">
      <h1>Reload the page</h1>
      <Problem error={problem} retry={() => location.reload()} />
    </div>
  );
}
