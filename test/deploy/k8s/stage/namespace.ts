import { setTimeout } from 'node:timers/promises';
import { runProgram } from '../host/run-program.ts';

/** Time for anything that Kubernetes does, such as a rollout. */
export const PATIENCE_SECONDS = 420;
const POLL_MS = 500;

/** A namespace of a cluster, as kubectl and helm show it. */
export class Namespace {
  readonly name: string;
  /** The folder of the cluster. */
  readonly cluster: string;
  readonly #signal: AbortSignal;

  constructor({ name, cluster }: { name: string; cluster: string }, signal: AbortSignal) {
    this.name = name;
    this.cluster = cluster;
    this.#signal = signal;
  }

  kubectl(args: readonly string[], input?: object | string): Promise<string> {
    return this.#run('kubectl', args, input);
  }

  helm(args: readonly string[], input?: object): Promise<string> {
    return this.#run('helm', [...args, `--timeout=${PATIENCE_SECONDS}s`], input);
  }

  async create(object: object): Promise<void> {
    await this.kubectl(['create', '-f', '-'], object);
  }

  async get<T>(...what: readonly string[]): Promise<T> {
    return JSON.parse(await this.kubectl(['get', ...what, '-o', 'json']));
  }

  /** Repeats a check, but rarely: each start of kubectl takes CPU time from the ensemble. */
  async until(what: string, isSo: () => Promise<boolean>): Promise<void> {
    const deadline = performance.now() + PATIENCE_SECONDS * 1000;
    while (!(await isSo())) {
      if (performance.now() > deadline)
        throw new Error(`waited ${PATIENCE_SECONDS} s until ${what}`);
      await setTimeout(POLL_MS);
    }
  }

  #run(
    program: string,
    args: readonly string[],
    input: object | string | undefined,
  ): Promise<string> {
    return runProgram([`${this.cluster}/bin/${program}`, '-n', this.name, ...args], {
      input: typeof input === 'object' ? JSON.stringify(input) : (input ?? ''),
      signal: this.#signal,
    });
  }
}
