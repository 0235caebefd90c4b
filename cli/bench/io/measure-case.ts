import type { BenchCase } from '../cases.ts';
import type { Sample } from '../figures.ts';
import type { SourceOptions } from '../request-source.ts';
import type { LoadContext } from './load-context.ts';
import { runRequestLoad } from './request-load.ts';
import { runSessionLoad } from './session-load.ts';
import { runWatchLoad } from './watch-load.ts';

/**
 * Runs the load of a case once, and resolves with a sample for each of its rows.
 *
 * @throws SkippedCaseError
 */
export async function measureCase(
  benchCase: BenchCase,
  sources: SourceOptions,
  context: LoadContext,
): Promise<readonly Sample[]> {
  switch (benchCase.kind) {
    case 'requests':
      return runRequestLoad(benchCase.groups, sources, context);
    case 'watches':
      return [await runWatchLoad(benchCase.watcherCount, sources.root, context)];
    case 'sessions': {
      const { groups, connectionCount } = benchCase;
      if (groups.length === 0) return [await runSessionLoad(connectionCount, context)];
      return runRequestLoad(groups, sources, { ...context, process: null }, () =>
        runSessionLoad(connectionCount, { ...context, process: null, rate: null }),
      );
    }
  }
}
