import { spawn } from 'node:child_process';
import type { Command } from '../config/model.ts';
import { SpawnTurns } from '../kernel/io/spawn-turns.ts';
import type { ProgramEnd, ProgramOptions, Programs } from '../programs.ts';
import { type ProcessIdentity, SystemUsers } from './system-users.ts';

/** Time between SIGTERM and SIGKILL, as in keepalived. */
const KILL_DELAY_MS = 2000;

/** Errors of `execve` that concern the file, and not the load of the machine. */
const UNEXECUTABLE: ReadonlyMap<string, string> = new Map([
  ['ENOENT', 'or its interpreter does not exist'],
  ['ENOTDIR', 'or its interpreter does not exist'],
  ['EACCES', 'may not be executed by its user'],
  ['ENOEXEC', 'is no program'],
  ['ETXTBSY', 'is being written'],
]);

/** Runs programs on this machine, as the user that their command names. */
export class SystemPrograms implements Programs {
  readonly #users = new SystemUsers();
  readonly #turns = { checks: new SpawnTurns(), others: new SpawnTurns() };

  run(command: Command, options: ProgramOptions, onEnd: (end: ProgramEnd) => void): void {
    void this.#run(command, options).then(onEnd);
  }

  async #run(command: Command, options: ProgramOptions): Promise<ProgramEnd> {
    try {
      const identity = await this.#users.identityOf(command.user);
      // A check does not wait behind the notify scripts, which have arguments.
      await this.#turns[options.args === undefined ? 'checks' : 'others'].next();
      return await runAs(identity, command.argv, options).catch((error: NodeJS.ErrnoException) => {
        if (error.code !== 'ENOENT' && error.code !== 'EACCES') throw error;
        // As a service, keepalived runs in /, where `#!bin/bash` and `etc/check.sh` are found.
        return runAs({ ...identity, cwd: '/' }, command.argv, options);
      });
    } catch (error) {
      const { code = '', message } = error as NodeJS.ErrnoException;
      const reason = UNEXECUTABLE.get(code);
      if (reason === undefined) return { kind: 'failed', reason: message };
      return { kind: 'unexecutable', reason: `${command.argv[0]} ${reason}` };
    }
  }
}

/** Resolves with the end of a program; rejects if it does not start. */
function runAs(
  identity: ProcessIdentity & { readonly cwd?: string },
  argv: readonly string[],
  { args = [], environment = {}, timeoutMs, signal: abort }: ProgramOptions,
): Promise<ProgramEnd> {
  const [program = '', ...own] = argv;
  return new Promise((resolve, reject) => {
    abort?.throwIfAborted();
    const child = spawn(program, [...own, ...args], {
      ...identity,
      // It leads a group of its own, which can be killed as a whole.
      detached: true,
      // A pipe would end the programs that a script leaves behind when they write to it.
      stdio: 'ignore',
      env: { ...process.env, ...environment },
    });
    let isLate = false;
    let timer: NodeJS.Timeout | undefined;
    const terminate = (): void => {
      isLate = true;
      clearTimeout(timer);
      killGroup(child.pid, 'SIGTERM');
      timer = setTimeout(() => killGroup(child.pid, 'SIGKILL'), KILL_DELAY_MS);
    };
    if (Number.isFinite(timeoutMs)) timer = setTimeout(terminate, timeoutMs);
    abort?.addEventListener('abort', terminate);
    const stopWatching = (): void => {
      clearTimeout(timer);
      abort?.removeEventListener('abort', terminate);
    };
    child.once('error', (error) => {
      stopWatching();
      reject(error);
    });
    child.once('exit', (status, signal) => {
      stopWatching();
      // Other processes of its group may have ignored the first signal.
      if (isLate) killGroup(child.pid, 'SIGKILL');
      if (isLate && !abort?.aborted) resolve({ kind: 'timeout', timeoutMs });
      else if (status === null) resolve({ kind: 'signal', signal: signal ?? 'a signal' });
      else resolve({ kind: 'exit', status });
    });
  });
}

function killGroup(leader: number | undefined, signal: NodeJS.Signals): void {
  if (leader === undefined) return;
  try {
    process.kill(-leader, signal);
  } catch {
    // All of them have ended.
  }
}
