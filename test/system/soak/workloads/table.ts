import type { Workload } from '../stage.ts';
import { treeCaches, watchers } from './caches.ts';
import { drifts } from './drifts.ts';
import { ids } from './ids.ts';
import { keeper } from './keeper.ts';
import { locks } from './locks.ts';
import { pipelines } from './pipelines.ts';
import { probes } from './probes.ts';
import { queues } from './queues.ts';
import { reconnects } from './reconnects.ts';
import { registries } from './registries.ts';
import { blobs, heartbeats, multis, settings, tasks } from './writers.ts';

/** All of them run at once. */
export const WORKLOADS: Readonly<Record<string, Workload>> = {
  pipelines,
  treeCaches,
  watchers,
  heartbeats,
  settings,
  blobs,
  drifts,
  tasks,
  multis,
  registries,
  locks,
  queues,
  ids,
  reconnects,
  probes,
  keeper,
};
