import type { VNode } from 'preact';
import { useMemo } from 'preact/hooks';
import { route } from '../frame/router.ts';
import { readDataRoute } from './data-route.ts';
import { MomentBand } from './moment.tsx';
import { NodePane } from './node-pane.tsx';
import { PutBack } from './put-back.tsx';
import { TreePane } from './tree-pane.tsx';

/** The tree beside the selected znode, now or at an earlier moment. */
export function DataScreen(): VNode {
  const place = useMemo(readDataRoute, [route.value]);
  return (
    <>
      {place.at !== undefined && <MomentBand at={place.at} />}
      <div class={`data-screen shows-${place.pane}`}>
        <TreePane place={place} />
        <NodePane key={`${place.at} ${place.path}`} path={place.path} at={place.at} />
      </div>
      <PutBack />
    </>
  );
}
