import assert from 'node:assert/strict';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { test } from 'node:test';
import { okapiOfImage, runShape } from '../../bench/herd/run-shape.ts';
import { SHAPES, type ShapeName } from '../../bench/herd/shapes.ts';
import { enterLoopbackOnly } from '../../compat/apps/loopback-only.ts';
import { checkSocketThreads } from '../../support/socket-threads.ts';
import { MemoryCgroup } from './memory-cgroup.ts';

/** With 20 s for the silence of a leader, a busy machine causes no election. */
const CONFIG = { initLimit: '30', syncLimit: '10' };
const SHOWN_LOG_LINES = 30;

/**
 * Declares a test for each shape, at its full size and with the socket threads of the run. It
 * enters a network namespace, so it must precede the other tests of a file.
 */
export function testShapes(
  names: readonly ShapeName[],
  options: { readonly hasTls?: boolean; readonly skip?: string | false } = {},
): void {
  const { hasTls = false } = options;
  const skip = options.skip || MemoryCgroup.skip || enterLoopbackOnly();
  for (const name of names) {
    const shape = SHAPES[name];
    test(`in 1 GiB${hasTls ? ', with TLS' : ''}, ${shape.title}`, { skip }, async (t) => {
      // All clients run in this process. If it stalls, they time out whatever the servers do.
      const stalls = monitorEventLoopDelay();
      stalls.enable();
      t.after(() => stalls.disable());
      const outcome = await runShape(shape, {
        kind: okapiOfImage(),
        config: CONFIG,
        hasTls,
        scale: 1,
        before: ({ ensemble }) => checkSocketThreads(ensemble.servers[0]!.pid),
      });
      const { failure, oomKillCount, electionCount, failedBystanderCount } = outcome;
      const { durationMs, addedBytes, disconnectCount } = outcome;
      t.diagnostic(
        `${Math.round(durationMs)} ms, ${addedBytes >> 20} MiB added, ${disconnectCount} disconnects`,
      );
      t.diagnostic(`the clients' process stalled for up to ${Math.round(stalls.max / 1e6)} ms`);
      const harm = { oomKillCount, electionCount, failedBystanderCount };
      if (failure === null && Object.values(harm).every((count) => count === 0)) return;
      const lines = outcome.log.split('\n').filter((line) => !line.includes('"level":"info"'));
      const log = lines.slice(-SHOWN_LOG_LINES).join('\n');
      assert.fail(`${JSON.stringify(harm)}\n${failure?.stack ?? 'all were served'}\n${log}`);
    });
  }
}
