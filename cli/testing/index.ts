// The entry `okapi/testing`. The package has it in the bundle, whose folder is as deep as this one.
import { fileURLToPath } from 'node:url';
import { siblingModule } from '../../lib/io/sibling-module.ts';
import { RunningServer } from './io/running-server.ts';
import type { StartServerOptions, TestServer } from './test-server.ts';

export type { StartServerOptions, TestMember, TestServer } from './test-server.ts';

/**
 * Starts a server or an ensemble on free ports of the loopback interface, and resolves when it
 * serves. It prints nothing. Its processes and files are removed by `stop`, by `await using`, or
 * when this process ends in any way.
 *
 * @throws TypeError for wrong options; an Error with the server's reason if it does not start
 */
export function startServer(options: StartServerOptions = {}): Promise<TestServer> {
  return RunningServer.start(fileURLToPath(siblingModule('../main', import.meta.url)), options);
}
