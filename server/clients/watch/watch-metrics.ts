import { EventType } from '../../../protocol/watch-event.ts';
import type { ServerMetrics } from '../../metrics/server-metrics.ts';
import type { WatchMetrics } from './watch-manager.ts';

/** Returns what counts the notified watchers in the metrics of a server. */
export function watchMetricsOf(metrics: ServerMetrics): WatchMetrics {
  return {
    onTriggered(type: EventType, watcherCount: number): void {
      switch (type) {
        case EventType.NodeCreated:
          metrics.node_created_watch_count.add(watcherCount);
          break;
        case EventType.NodeDeleted:
          metrics.node_deleted_watch_count.add(watcherCount);
          break;
        case EventType.NodeDataChanged:
          metrics.node_changed_watch_count.add(watcherCount);
          break;
        case EventType.NodeChildrenChanged:
          metrics.node_children_watch_count.add(watcherCount);
          break;
      }
    },
  };
}
