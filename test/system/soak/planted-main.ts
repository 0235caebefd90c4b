// The command from its separate modules. `cli/main.ts` prefers the bundle, which no edit reaches.
import { runProcess } from '../../../cli/run-process.ts';

await runProcess(process.argv.slice(2));
