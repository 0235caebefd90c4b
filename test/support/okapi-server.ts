import { existsSync } from 'node:fs';
import { inRepository } from './repository.ts';
import { checkSocketThreads } from './socket-threads.ts';
import { type ServerOptions, startServer, type TestServer } from './test-server.ts';

/** Options of an Okapi server; `properties` become `-Dkey=value`. */
export type OkapiOptions = ServerOptions & {
  readonly properties?: Readonly<Record<string, string>>;
  /** Main file of another version. */
  readonly main?: string;
  /** Options of Node.js. */
  readonly nodeOptions?: readonly string[];
};

/**
 * Main file of the built server, relative to dist/test/support. The environment variable OKAPI_MAIN
 * selects another version.
 */
export const OKAPI_MAIN: string = process.env['OKAPI_MAIN'] ?? inRepository('dist/cli/main.js');

/**
 * Returns the `skip` option of a test that needs a built Okapi server. With CI=true, it is always
 * false.
 */
export function skipWithoutOkapi(): string | false {
  const { CI } = process.env;
  if (CI === 'true' || existsSync(OKAPI_MAIN)) return false;
  return `${OKAPI_MAIN} does not exist: run \`npm run build\``;
}

/** Starts `okapi server <zoo.cfg>`, and resolves when it serves clients. */
export async function startOkapi(options: OkapiOptions = {}): Promise<TestServer> {
  const properties = Object.entries(options.properties ?? {});
  const server = await startServer(
    {
      name: 'Okapi',
      program: process.execPath,
      args: (configFile) => [
        ...(options.nodeOptions ?? []),
        options.main ?? OKAPI_MAIN,
        'server',
        ...properties.map(([key, value]) => `-D${key}=${value}`),
        configFile,
      ],
      portTaken: /EADDRINUSE|is in use by another process/,
    },
    options,
  );
  try {
    await checkSocketThreads(server.pid, { ...options.config, ...options.properties });
  } catch (error) {
    await server.stop();
    throw error;
  }
  return server;
}
