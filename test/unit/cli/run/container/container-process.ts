/** Runs the scripts of the image as a container does: with its variables, and few others. */
import { execFile, spawn } from 'node:child_process';
import path from 'node:path';
import { promisify } from 'node:util';
import { connect } from '../../../../../client/io/connect.ts';
import type { OkapiClient } from '../../../../../client/okapi-client.ts';
import { ChildHandle } from '../../../../support/child-handle.ts';
import { RUN_THREADS, variablesForThreads } from '../../../../support/socket-threads.ts';

const CONNECT_TIMEOUT_MS = 60_000;

type Variables = Readonly<Record<string, string>>;

/** The scripts of a clone, or of a copy of the image. */
export class ContainerScripts {
  readonly #folder: string;

  /** @param root directory with `cli/` and `dist/` */
  constructor(root: string) {
    this.#folder = path.join(root, 'cli/container/bin');
  }

  /** Starts the container with its command. */
  start(command: readonly string[], variables: Variables): ChildHandle {
    const script = path.join(this.#folder, 'docker-entrypoint.sh');
    const env = this.#environment(variables);
    return new ChildHandle(spawn(script, command, { env, stdio: ['ignore', 'pipe', 'pipe'] }));
  }

  /** Runs a command in the container. Resolves with its output; rejects if it fails. */
  async run(command: readonly string[], variables: Variables): Promise<string> {
    const [program = '', ...args] = command;
    const env = this.#environment(variables);
    return (await promisify(execFile)(program, args, { env })).stdout;
  }

  #environment(variables: Variables): NodeJS.ProcessEnv {
    const PATH = [this.#folder, path.dirname(process.execPath), process.env['PATH']].join(':');
    const threads = RUN_THREADS === null ? {} : variablesForThreads(RUN_THREADS, '');
    return { PATH, ...threads, ...variables };
  }
}

/** Resolves with a client when the server of a container serves. */
export function connectTo(port: number): Promise<OkapiClient> {
  return connect({ servers: `127.0.0.1:${port}`, connectTimeoutMs: CONNECT_TIMEOUT_MS });
}
