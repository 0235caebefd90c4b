import { basename, relative, resolve } from 'node:path';
import type { Config } from '../../../../config/config-type.ts';
import { pastedWord } from '../../../../lib/text/shell-word.ts';
import { adminTokenFile } from '../../../../server/clients/secrets/secret-store.ts';
import { readTokenFile } from '../../../../server/io/http/token-file.ts';
import type { ServerLog } from '../../../../server/io/log/log.ts';
import type { RunningServer } from '../../../../server/io/server-process.ts';
import { consoleAddress } from '../../../../server/ops/startup/console-address.ts';
import { hasOnlyLocalClients } from '../../../../server/ops/startup/open-access.ts';
import type { ServerOptions } from '../server-arguments.ts';
import { loginLink } from './login-link.ts';

const DEFAULT_PORT = 2181;

/** Prints what a person who has started the server needs next. */
export async function welcome(
  { port, openPorts }: RunningServer,
  { config, options }: { readonly config: Config; readonly options: ServerOptions },
  { log, output }: ServerLog,
): Promise<void> {
  const main = process.argv[1] ?? 'okapi';
  const program = basename(main) === 'okapi' ? 'okapi' : `node ${relative('', main)}`;
  if (openPorts.length > 0) {
    const ports = `${openPorts.length === 1 ? 'port' : 'ports'} ${openPorts.join(', ')}`;
    const hint = detailsHint(options, program);
    log.warn({}, `other machines get answers on ${ports} without credentials; ${hint}`);
  }
  const state =
    config.ensemble === null
      ? `Okapi serves clients on port ${port}.`
      : `Okapi is a member of an ensemble, and serves clients on port ${port} when there is a leader.`;
  const server = port === DEFAULT_PORT ? '' : ` --server localhost:${port}`;
  // The output of a server with a configuration is a log, which others may read.
  const link = options.source.kind === 'quickStart' ? await consoleLine(config, port) : '';
  output.write(`
${state} Its data is in ${resolve(config.dataDir)}.
${link}In another terminal:  ${program} create /hello world${server}
                      ${program} get /hello${server}
Ctrl-C stops it.

`);
}

/**
 * Returns the line with the console's address; empty without a plaintext console. It logs a browser
 * in only if no other machine could use it, since the output may end up in a log.
 */
async function consoleLine(config: Config, port: number): Promise<string> {
  const page = consoleAddress(config, { port, securePort: null });
  if (page === null || config.clientPort < 0) return '';
  const facts = readTokenFile(adminTokenFile(config));
  return `The console is at ${'token' in facts && hasOnlyLocalClients(config) ? await loginLink(page, facts) : page}\n`;
}

/** Returns how to see what is open. `okapi doctor` needs a file with the server's settings. */
function detailsHint({ source, systemProperties }: ServerOptions, program: string): string {
  return source.kind !== 'file' || systemProperties.size > 0
    ? 'OKAPI_LOG_LEVEL=debug lists what is open, as okapi doctor does for a zoo.cfg'
    : `to see what is open, run ${program} doctor ${pastedWord(source.path)}`;
}
