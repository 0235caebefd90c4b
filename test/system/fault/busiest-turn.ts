/**
 * A module for `--import`. It prints `events in a turn: N` whenever the event loop has handled more
 * events than ever before without running its timers. Needs Node.js 20.18 or later.
 */
import { writeSync } from 'node:fs';

/** The types of Node.js 20 lack this field. */
type Timing = { readonly uvMetricsInfo: { readonly events: number } };

const counts = { last: 0, most: 0 };

setInterval(() => {
  const { events } = (performance.nodeTiming as unknown as Timing).uvMetricsInfo;
  const count = events - counts.last;
  counts.last = events;
  if (count <= counts.most) return;
  counts.most = count;
  writeSync(2, `events in a turn: ${count}\n`);
}, 1).unref();
