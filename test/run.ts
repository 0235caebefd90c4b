/** The command line of the test runner; docs/testing.md describes it. */
import { parseArgs } from 'node:util';
import { filesOf, isLayer, LAYERS, testFileAt, UsageError } from './runner/layers.ts';
import { type Plan, planOf, planOfAll, planOfGate } from './runner/plan.ts';
import { runPlan } from './runner/run-plan.ts';
import { onEachBuild } from './runner/watch.ts';

const USAGE = `usage: node dist/test/run.js LAYER [PART | !PART]  files of a layer, by part of their path
       node dist/test/run.js FILE...               test files, by the path of their source
       node dist/test/run.js all                   all layers except unit
       node dist/test/run.js gate                  unit, and a few files of other layers
  --watch   compile and run again after each edit
  --resume  leave out the files that have passed since the last run without this option
  --socket-threads N  socket threads of the servers, in place of those of the layer
layers: ${Object.keys(LAYERS).join(', ')}`;

/** An empty run must never look like a pass. */
const EXIT_USAGE = 2;

type Request = {
  readonly operands: readonly string[];
  readonly watch: boolean;
  readonly resume: boolean;
  readonly socketThreads: string | undefined;
};

function planFor({ operands, socketThreads }: Request): Plan {
  const [first, filter] = operands;
  if (first === undefined) throw new UsageError('no tests are named');
  if ((first === 'all' || first === 'gate') && operands.length === 1) {
    if (socketThreads === undefined) return first === 'all' ? planOfAll() : planOfGate();
    throw new UsageError(`${first} has its own numbers of socket threads; name a layer or files`);
  }
  const isOfLayer = isLayer(first) && operands.length <= 2;
  const files = isOfLayer ? filesOf(first, filter) : operands.map(testFileAt);
  if (socketThreads === undefined) return planOf(files);
  if (!/^\d+$/.test(socketThreads)) {
    throw new UsageError(`--socket-threads ${socketThreads} is not a number; use 0 for none`);
  }
  return planOf(files.map((file) => ({ ...file, socketThreads: Number(socketThreads) })));
}

function parse(): Request {
  try {
    const { positionals, values } = parseArgs({
      options: {
        watch: { type: 'boolean' },
        resume: { type: 'boolean' },
        'socket-threads': { type: 'string' },
      },
      allowPositionals: true,
    });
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
  const run = (): Promise<boolean> => runPlan(planFor(request), { resume });
  if (watch) await onEachBuild(run);
  else process.exitCode = (await run()) ? 0 : 1;
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  process.stderr.write(`${error.message}\n${USAGE}\n`);
  process.exit(EXIT_USAGE);
}
