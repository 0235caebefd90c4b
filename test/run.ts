/** The command line of the test runner; docs/internals/testing.md describes it. */
import { parseArgs } from 'node:util';
import { LAYERS, UsageError } from './support/runner/layers.ts';
import { planOf, type Selection } from './support/runner/plan.ts';
import { type RunOptions, runPlan } from './support/runner/run-plan.ts';
import { onEachBuild } from './support/runner/watch.ts';

const USAGE = `usage: npm run test:one -- LAYER [PART | !PART]  files of a layer, by part of their path
       npm run test:one -- (LAYER | FILE)...     layers, and test files by the path of their source
  --watch    build and run again after each edit
  --resume   leave out the files that have passed since the last run without this option
  --brief    print only progress, failures and the summary, also into a pipe
  --verbose  print the name of each test, also on a terminal or after --brief
  --only heavy           the files in test/support/runner/heavy-files.txt
  --only light           the other files, as in npm test
  --socket-threads N     socket threads of the servers, in place of those of the layer
  --socket-threads both  those of the layer, and then none
layers: ${Object.keys(LAYERS).join(', ')}`;

/** An empty run must never look like a pass. */
const EXIT_USAGE = 2;

type Request = Selection & RunOptions & { readonly watch: boolean };

function parse(): Request {
  try {
    const { positionals, values } = parseArgs({
      options: {
        help: { type: 'boolean' },
        watch: { type: 'boolean' },
        resume: { type: 'boolean' },
        only: { type: 'string' },
        brief: { type: 'boolean' },
        verbose: { type: 'boolean' },
        'socket-threads': { type: 'string' },
      },
      allowPositionals: true,
    });
    if (values.help) throw new UsageError('runs test files');
    // npm turns an option that does not follow `--` into a variable.
    const has = (name: 'watch' | 'resume' | 'brief'): boolean =>
      values[name] ?? process.env[`npm_config_${name}`] === 'true';
    const socketThreads = values['socket-threads'] ?? process.env['npm_config_socket_threads'];
    return {
      operands: positionals,
      socketThreads,
      only: values.only,
      watch: has('watch'),
      resume: has('resume'),
      brief: has('brief'),
      verbose: values.verbose ?? false,
    };
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}

// The processes of the tests are killed at the exit.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(1));
try {
  const request = parse();
  const run = (): Promise<boolean> => runPlan(planOf(request), request);
  if (request.watch) await onEachBuild(run);
  else process.exitCode = (await run()) ? 0 : 1;
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  process.stderr.write(`${error.message}\n${USAGE}\n`);
  process.exit(EXIT_USAGE);
}
