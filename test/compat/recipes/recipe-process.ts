import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { createInterface } from 'node:readline';
import type { Writable } from 'node:stream';
import { ChildHandle } from '../../support/child-handle.ts';
import { skipUnless } from '../../support/program.ts';
import { javaClasspath, skipWithoutJavaSide } from '../java-side.ts';

const PYTHON_FOLDER = path.resolve(import.meta.dirname, '../../../../test/compat/python');
const PYTHON = path.join(PYTHON_FOLDER, 'target/venv/bin/python');

/** The fields of a service record that all clients write and read. */
export type ServiceFields = {
  readonly name: string;
  readonly id: string;
  readonly address: string;
  readonly port: number;
  readonly payload: unknown;
};

/** The commands of a {@link RecipeProcess}: arguments and result by name. */
export type RecipeCommands = {
  /** Replaces all sessions by `count` new ones. Returns the id of the first, in hex. */
  open(args: { count: number }): string | null;
  /** Returns the states that the library has announced to its listeners, such as `LOST`. */
  states(args: Record<string, never>): string[];
  /** Answers when the first session has the lock, or is the leader. */
  acquire(args: { key: string; recipe: string; path: string }): null;
  /** Ends what `acquire`, `register` or `fill` has begun under `key`. */
  release(args: { key: string }): null;
  /** Returns the id of the leader of an election. */
  leader(args: { recipe: string; path: string }): string;
  register(args: { key: string; path: string; instance: ServiceFields }): null;
  instances(args: { path: string; name: string }): ServiceFields[];
  /** Only kazoo: adds an item to a `LockingQueue`. */
  put(args: { path: string; text: string; priority: number }): null;
  /** Only kazoo: consumes and returns the items that are free. */
  drain(args: { path: string }): string[];
  /** All sessions acquire and release a lock for `ms`. Returns how often the holder has changed. */
  contend(args: { path: string; ms: number }): number;
  /** Starts a cache, and returns the number of its znodes when it is filled. */
  fill(args: { key: string; path: string }): number;
  /** Collects garbage, and returns the bytes of the reachable objects. */
  heap(args: Record<string, never>): number;
};

type Reply = { readonly id: number; readonly result?: unknown; readonly error?: string };

/**
 * A program that runs the recipes of one client library on command. A command is a line of JSON on
 * its stdin: `id`, `op` and the arguments. A reply is a line on its stdout: `id`, and `result` or
 * `error`. Commands run concurrently.
 */
export class RecipeProcess {
  readonly name: string;
  readonly #handle: ChildHandle;
  readonly #input: Writable;
  readonly #pending = new Map<number, (reply: Reply) => void>();
  #nextId = 0;

  constructor(name: string, program: string, args: readonly string[]) {
    this.name = name;
    const child = spawn(program, args);
    this.#handle = new ChildHandle(child);
    // The pending commands report that the program has ended.
    this.#input = child.stdin.on('error', () => undefined);
    createInterface(child.stdout).on('line', (line) => {
      // A JVM prints its own warnings to stdout.
      if (!line.startsWith('{')) return;
      const reply = JSON.parse(line) as Reply;
      this.#pending.get(reply.id)?.(reply);
    });
    child.on('close', () => {
      for (const [id, answer] of this.#pending) answer({ id, error: this.#ending });
    });
  }

  static curator(servers: string, jvmOptions: readonly string[]): RecipeProcess {
    const args = [...jvmOptions, '-cp', javaClasspath(), 'okapi.RecipesMain', servers];
    return new RecipeProcess('Curator', 'java', args);
  }

  static kazoo(servers: string): RecipeProcess {
    const program = path.join(PYTHON_FOLDER, 'recipe_process.py');
    return new RecipeProcess('kazoo', PYTHON, [program, servers]);
  }

  get pid(): number {
    return this.#handle.pid;
  }

  get #ending(): string {
    return `ended with ${this.#handle.exitText}\n${this.#handle.log.slice(-2000)}`;
  }

  /** Sends a command, and resolves with its result. */
  call<Op extends keyof RecipeCommands>(
    op: Op,
    args: Parameters<RecipeCommands[Op]>[0],
  ): Promise<ReturnType<RecipeCommands[Op]>> {
    const id = this.#nextId++;
    return new Promise((resolve, reject) => {
      const answer = ({ result, error }: Reply): void => {
        this.#pending.delete(id);
        if (error === undefined) resolve(result as ReturnType<RecipeCommands[Op]>);
        else reject(new Error(`${this.name}: ${op} ${JSON.stringify(args)}: ${error}`));
      };
      this.#pending.set(id, answer);
      if (this.#handle.ended) answer({ id, error: this.#ending });
      else this.#input.write(`${JSON.stringify({ id, op, ...args })}\n`);
    });
  }

  /** Kills the program. Its sessions remain until they expire. */
  stop(): Promise<void> {
    return this.#handle.kill('SIGKILL');
  }
}

/** Returns the `skip` of a test that needs Curator and kazoo. */
export function skipWithoutCuratorAndKazoo(): string | false {
  return (
    skipWithoutJavaSide() ||
    skipUnless(
      existsSync(PYTHON),
      `there is no ${PYTHON}: docs/internals/testing.md says how to install it`,
    )
  );
}
