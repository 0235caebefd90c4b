import { existsSync } from 'node:fs';
import { basename, relative, resolve } from 'node:path';
import type { Config } from '../../../../config/config-type.ts';
import { pastedWord } from '../../../../lib/text/shell-word.ts';
import type { ServerLog } from '../../../../server/io/log/log.ts';
import type { RunningServer } from '../../../../server/io/server-process.ts';
import type { ServerOptions } from '../server-arguments.ts';

const DEFAULT_PORT = 2181;
const LOCAL_ONLY = 'off with -DclientPortAddress=127.0.0.1';
/** It has the settings of a server that is started without arguments. */
const EXAMPLE_FILE = 'zoo.cfg.example';

/** Prints what a person who has started the server needs next. */
export function welcome(
  { port, openPorts }: RunningServer,
  { config, options }: { readonly config: Config; readonly options: ServerOptions },
  { log, output }: ServerLog,
): void {
  const main = process.argv[1] ?? 'okapi';
  const program = basename(main) === 'okapi' ? 'okapi' : `node ${relative('', main)}`;
  if (openPorts.length > 0) {
    const ports = `${openPorts.length === 1 ? 'port' : 'ports'} ${openPorts.join(', ')}`;
    const hint = detailsHint(options, program);
    const remedy = options.source.kind === 'quickStart' ? ` (${LOCAL_ONLY})` : '';
    log.warn({}, `other machines get answers on ${ports} without credentials${remedy}; ${hint}`);
  }
  const state =
    config.ensemble === null
      ? `Okapi serves clients on port ${port}.`
      : `Okapi is a member of an ensemble, and serves clients on port ${port} when there is a leader.`;
  const server = port === DEFAULT_PORT ? '' : ` --server localhost:${port}`;
  output.write(`
${state} Its data is in ${resolve(config.dataDir)}.
In another terminal:  ${program} create /hello world${server}
                      ${program} get /hello${server}
Ctrl-C stops it.

`);
}

/** Returns how to see what is open. `okapi doctor` needs a file with the server's settings. */
function detailsHint({ source, systemProperties }: ServerOptions, program: string): string {
  const example = source.kind === 'quickStart' && existsSync(EXAMPLE_FILE) ? EXAMPLE_FILE : null;
  const file = source.kind === 'file' ? source.path : example;
  return file === null || systemProperties.size > 0
    ? 'OKAPI_LOG_LEVEL=debug lists what is open, as okapi doctor does for a zoo.cfg'
    : `to see what is open, run ${program} doctor ${pastedWord(file)}`;
}
