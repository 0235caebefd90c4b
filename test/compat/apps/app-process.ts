/** What the starters of all applications share: a process, its files, and requests to it. */
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { type IncomingMessage, request } from 'node:http';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { findJava } from '../../support/apache-server.ts';
import { ChildHandle } from '../../support/child-handle.ts';
import { skipUnless } from '../../support/program.ts';
import { makeFolder } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import { assertLoopbackOnly } from './loopback-only.ts';

/** Time limit for an expected event, in ms. It allows for several JVMs on a busy machine. */
export const PATIENCE_MS = 240_000;

export type AppCommand = {
  /** The program and its arguments. It runs in a directory of its own. */
  readonly command: readonly string[];
  /** Files of that directory: content by relative path. */
  readonly files: Readonly<Record<string, string>>;
  /** Matches the output of a process that is ready for requests. */
  readonly ready: RegExp;
};

/** A process of an application. It ends with the test process at the latest. */
export class AppProcess {
  readonly name: string;
  readonly #commandFor: (servers: string) => AppCommand;
  readonly #folder: string;
  #child!: ChildHandle;

  /** @param name in messages, without spaces */
  constructor(name: string, commandFor: (servers: string) => AppCommand) {
    this.name = name;
    this.#commandFor = commandFor;
    this.#folder = makeFolder(name);
  }

  /** The process of the last start. */
  get child(): ChildHandle {
    return this.#child;
  }

  /**
   * Starts the process as a client of `servers`, on the data that it has left before. Resolves when
   * it is ready. Refuses to do so outside of the namespace.
   */
  async start(servers: string): Promise<this> {
    assertLoopbackOnly();
    const { name } = this;
    const { command, files, ready } = this.#commandFor(servers);
    for (const [file, content] of Object.entries(files)) {
      await mkdir(path.dirname(path.join(this.#folder, file)), { recursive: true });
      await writeFile(path.join(this.#folder, file), content);
    }
    const [program = '', ...args] = command;
    const child = new ChildHandle(spawn(program, args, { cwd: this.#folder }));
    this.#child = child;
    try {
      const why = (): string => `${name} is not ready:\n${child.log}`;
      await until(() => child.ended || ready.test(child.log), why, PATIENCE_MS);
      if (child.ended) throw new Error(`${name} has ended (${child.exitText}):\n${child.log}`);
      assertLoopbackOnly([child.pid]);
    } catch (error) {
      await child.kill('SIGKILL');
      throw error;
    }
    return this;
  }
}

/** Sends a POST to a port of the loopback. Resolves with the body if the status is 200. */
export async function post(port: number, target: string, body = ''): Promise<string> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const options = {
      host: '127.0.0.1',
      port,
      path: target,
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      // A connection that is kept open can be closed by the server just as it is used again.
      agent: false,
      signal: AbortSignal.timeout(PATIENCE_MS),
    };
    request(options, resolve).on('error', reject).end(body);
  });
  const reply = await text(response);
  if (response.statusCode !== 200) throw new Error(`${response.statusCode}: ${reply.trim()}`);
  return reply;
}

/** Returns the numbers of a text that has one on each line. */
export function numbersIn(lines: string): number[] {
  return lines.split('\n').filter(Boolean).map(Number);
}

type MavenModule = 'kafka' | 'solr';

/** Returns the command that runs a class of a module of test/compat/apps/java, on few cores. */
export function javaCommand(module: MavenModule, args: readonly string[]): string[] {
  const classpath = ['classes', 'lib/*'].map((part) => path.join(targetOf(module), part));
  return [
    findJava() ?? 'java',
    ...['-Xmx256m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-XX:-UsePerfData'],
    ...['-Djava.io.tmpdir=.', '-cp', classpath.join(path.delimiter), ...args],
  ];
}

/** Returns the `skip` option of a test that needs a module of test/compat/apps/java. */
export function skipWithoutModule(module: MavenModule): string | false {
  const isThere = existsSync(path.join(targetOf(module), 'lib')) && findJava() !== null;
  return skipUnless(isThere, 'needs Java and `mvn -q -f test/compat/apps/java/pom.xml package`');
}

function targetOf(module: MavenModule): string {
  return path.resolve(import.meta.dirname, '../../../../test/compat/apps/java', module, 'target');
}
