/** Takes the place of `run-server.ts` in the bundle, and loads it with V8's code cache. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { compileWithCache } from '../../../io/code-cache.ts';

type ServerModule = typeof import('./run-server.ts');
/** Value of the script that `write-bundle.ts` writes. */
type ServerScript = (
  require: NodeJS.Require,
  importMeta: ImportMeta,
  importFile: (file: string) => Promise<unknown>,
) => ServerModule;

/** Node.js 20 remembers a failed import, as for lack of descriptors. A new URL tries it again. */
function newImporter(): (file: string) => Promise<unknown> {
  let failureCount = 0;
  return (file) =>
    import(`${file}?${failureCount}`).catch((error: Error) => {
      failureCount++;
      throw error;
    });
}

const script = compileWithCache(join(import.meta.dirname, 'server-script.js'));
const load = script.runInThisContext() as ServerScript;

export const runServer: ServerModule['runServer'] = load(
  createRequire(import.meta.url),
  import.meta,
  newImporter(),
).runServer;
