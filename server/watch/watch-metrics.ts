import { EventType } from '../../protocol/watch-event.ts';
import type { ServerMetrics } from '../metrics/server-metrics.ts';
import type { WatchMetrics } from './watch-manager.ts';

/** Returns what counts the notified watchers in the metrics of a server. */
export function watchMetricsOf(metrics: ServerMetrics): WatchMetrics {
  return {
    onTriggered(type: EventType, watcherCount: number): void {
      switch (type) {
        case EventType.NodeCreated:
          metrics.nodeCreatedWatchCount.add(watcherCount);
          break;
        case EventType.NodeDeleted:
          metrics.nodeDeletedWatchCount.add(watcherCount);
          break;
        case EventType.NodeDataChanged:
          metrics.nodeChangedWatchCount.add(watcherCount);
          break;
        case EventType.NodeChildrenChanged:
          metrics.nodeChildrenWatchCount.add(watcherCount);
          break;
      }
    },
  };
}
