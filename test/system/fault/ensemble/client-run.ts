import { spawn } from 'node:child_process';
import path from 'node:path';
import { ChildHandle } from '../../../support/child-handle.ts';
import type {
  ClientCommand,
  ClientMessage,
  ClientOptions,
  ClientReport,
  Workload,
} from './client-report.ts';

const PROGRAM = path.join(import.meta.dirname, 'client-process.js');

/** A process of clients, as the test controls it. */
export class ClientRun {
  readonly #child: ChildHandle;
  readonly #send: (command: ClientCommand) => void;
  readonly #ready: Promise<void>;
  /** Resolves with the next message of this kind. */
  readonly #told: (kind: ClientMessage['kind']) => Promise<void>;
  readonly #report: Promise<ClientReport>;

  /** @param commandFor the command that runs a program on the clients' machine */
  constructor(
    options: ClientOptions,
    commandFor: (program: string, args: readonly string[]) => readonly string[],
  ) {
    const [program = '', ...args] = commandFor(process.execPath, [
      PROGRAM,
      JSON.stringify(options),
    ]);
    const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe', 'ipc'] });
    this.#child = new ChildHandle(child);
    this.#send = (command) => child.send(command);
    const ended = new Promise<never>((_resolve, reject) => {
      child.on('close', () => {
        reject(new Error(`the clients have ended (${this.#child.exitText}):\n${this.#child.log}`));
      });
    });
    const messageOf = <T>(pick: (message: ClientMessage) => T | undefined): Promise<T> => {
      const found = new Promise<T>((resolve) => {
        const onMessage = (message: ClientMessage): void => {
          const value = pick(message);
          if (value === undefined) return;
          child.off('message', onMessage);
          resolve(value);
        };
        child.on('message', onMessage);
      });
      const result = Promise.race([found, ended]);
      // A caller that awaits the result receives the error. Without a caller it must not be an
      // unhandled rejection.
      result.catch(() => {});
      return result;
    };
    this.#told = (kind) => {
      const message = messageOf((it) => (it.kind === kind ? it : undefined)).then(() => {});
      message.catch(() => {});
      return message;
    };
    this.#ready = this.#told('ready');
    this.#report = messageOf((message) => {
      if (message.kind !== 'report') return undefined;
      child.disconnect();
      return message.report;
    });
  }

  /** Resolves when all sessions are open. */
  whenReady(): Promise<void> {
    return this.#ready;
  }

  /** Resolves when the sessions of all other processes have ended, by their ephemeral nodes. */
  whenAlone(timeoutMs: number): Promise<void> {
    this.#send('wait until alone');
    return within(timeoutMs, this.#told('alone'), 'there are still sessions of others');
  }

  /** Resolves when the clients have done more than `workload` since their start. */
  whenExceeded(workload: Workload, timeoutMs: number): Promise<void> {
    this.#send(workload);
    const problem = `the clients have not exceeded ${JSON.stringify(workload)}`;
    return within(timeoutMs, this.#told('exceeded'), problem);
  }

  /** Lets every session finish its operation, and resolves with the report. */
  finish(timeoutMs: number): Promise<ClientReport> {
    this.#send('stop');
    return within(timeoutMs, this.#report, 'the clients are not done');
  }

  /** Kills the process like a power failure: no session is closed. */
  kill(): Promise<void> {
    return this.#child.kill('SIGKILL');
  }

  end(): Promise<void> {
    return this.#child.end();
  }
}

async function within<T>(timeoutMs: number, result: Promise<T>, problem: string): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const tooLate = new Promise<never>((_resolve, reject) => {
    const error = new Error(`${problem} after ${timeoutMs} ms`);
    timer = setTimeout(() => reject(error), timeoutMs);
  });
  try {
    return await Promise.race([result, tooLate]);
  } finally {
    clearTimeout(timer);
  }
}
