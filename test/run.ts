/** The command line of the test runner; docs/internals/testing.md describes it. */
import { parseArgs } from 'node:util';
import { LAYERS, UsageError } from './runner/layers.ts';
import { planOf, type Selection } from './runner/plan.ts';
import { runPlan } from './runner/run-plan.ts';
import { onEachBuild } from './runner/watch.ts';

const USAGE = `usage: npm run test:one -- LAYER [PART | !PART]  files of a layer, by part of their path
       npm run test:one -- (LAYER | FILE)...     layers, and test files by the path of their source
  --watch   build and run again after each edit
  --resume  leave out the files that have passed since the last run without this option
  --socket-threads N     socket threads of the servers, in place of those of the layer
  --socket-threads both  those of the layer, and then none
layers: ${Object.keys(LAYERS).join(', ')}`;

/** An empty run must never look like a pass. */
const EXIT_USAGE = 2;

type Request = Selection & { readonly watch: boolean; readonly resume: boolean };

function parse(): Request {
  try {
    const { positionals, values } = parseArgs({
      options: {
        help: { type: 'boolean' },
        watch: { type: 'boolean' },
        resume: { type: 'boolean' },
        'socket-threads': { type: 'string' },
      },
      allowPositionals: true,
    });
    if (values.help) throw new UsageError('runs test files');
    // npm turns an option that does not follow `--` into a variable.
    const has = (name: 'watch' | 'resume'): boolean =>
      values[name] ?? process.env[`npm_config_${name}`] === 'true';
    const socketThreads = values['socket-threads'] ?? process.env['npm_config_socket_threads'];
    return { operands: positionals, watch: has('watch'), resume: has('resume'), socketThreads };
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}

// The processes of the tests are killed at the exit.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(1));
try {
  const request = parse();
  const { watch, resume } = request;
  const run = (): Promise<boolean> => runPlan(planOf(request), { resume });
  if (watch) await onEachBuild(run);
  else process.exitCode = (await run()) ? 0 : 1;
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  process.stderr.write(`${error.message}\n${USAGE}\n`);
  process.exit(EXIT_USAGE);
}
