import { existsSync } from 'node:fs';
import { basename, relative, resolve } from 'node:path';
import type { Config } from '../../../../config/config-type.ts';
import { pastedWord } from '../../../../lib/text/shell-word.ts';
import type { ServerLog } from '../../../../server/io/log/log.ts';
import type { RunningServer } from '../../../../server/io/server-process.ts';
import type { ConfigSource } from '../server-arguments.ts';

const DEFAULT_PORT = 2181;
/** It has the settings of a server that is started without arguments. */
const EXAMPLE_FILE = 'zoo.cfg.example';

/** Prints what a person who has started the server needs next. */
export function welcome(
  { port, openPorts }: RunningServer,
  { config, source }: { readonly config: Config; readonly source: ConfigSource },
  { log, output }: ServerLog,
): void {
  const main = process.argv[1] ?? 'okapi';
  const program = basename(main) === 'okapi' ? 'okapi' : `node ${relative('', main)}`;
  if (openPorts.length > 0) {
    const ports = `${openPorts.length === 1 ? 'port' : 'ports'} ${openPorts.join(', ')}`;
    const doctor = `${program} doctor ${fileOf(source)}`;
    log.warn({}, `other machines can use ${ports} without credentials; for details, run ${doctor}`);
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

/** Returns the operand of `okapi doctor`, which needs a file to know what is open. */
function fileOf(source: ConfigSource): string {
  if (source.kind === 'file') return pastedWord(source.path);
  return source.kind === 'quickStart' && existsSync(EXAMPLE_FILE) ? EXAMPLE_FILE : '<zoo.cfg>';
}
