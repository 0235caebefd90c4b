import { fileURLToPath } from 'node:url';
import { OKAPI_MAIN } from '../../support/okapi-server.ts';

/** In the folder of a member. It gets a byte for each pass that has moved every block. */
export const PASSES_FILE = 'compaction-passes';

export type ProgramOptions = {
  /** Whether the servers move all their znodes in memory, again and again. Default: false. */
  readonly compactsConstantly?: boolean;
  /** A fault of `planted-faults.ts`. */
  readonly plant?: string;
};

/** Returns the arguments of Node.js for a server of this build, up to its main file. */
export function programOf({ compactsConstantly = false, plant }: ProgramOptions): string[] {
  if (!compactsConstantly && plant === undefined) return [OKAPI_MAIN];
  const main = fileURLToPath(urlOf(compactsConstantly ? 'compacting-main' : 'planted-main'));
  if (plant === undefined) return [main];
  // The threads of the server inherit the hook.
  const hook = `import { register } from 'node:module';
    register(${JSON.stringify(urlOf('planted-faults'))}, { data: ${JSON.stringify(plant)} });`;
  return ['--no-warnings', `--import=data:text/javascript,${encodeURIComponent(hook)}`, main];
}

function urlOf(name: string): string {
  return new URL(`./${name}.js`, import.meta.url).href;
}
