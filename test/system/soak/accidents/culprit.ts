/**
 * A process with stock clients that cause accidents. It reads lines `NUMBER SERVER PULSE COMMAND`,
 * and runs each in a new session, which meanwhile writes heartbeats to the znode PULSE. Then it
 * prints `done NUMBER`. It exits after a failure.
 */
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import path from 'node:path';
import type { Writable } from 'node:stream';
import { javaClasspath, SMALL_JVM, skipWithoutJavaSide } from '../../../compat/java-side.ts';
import { findJava } from '../../../support/apache-server.ts';
import { ChildHandle } from '../../../support/child-handle.ts';
import { skipUnless } from '../../../support/program.ts';

const SOURCES = path.resolve(import.meta.dirname, '../../../../../test/system/soak/accidents');
const PYTHON = path.resolve(SOURCES, '../../../compat/python/target/venv/bin/python');

export function skipWithoutCulprits(): string | false {
  return skipWithoutJavaSide() || skipUnless(existsSync(PYTHON), `needs kazoo in ${PYTHON}`);
}

export class Culprit {
  readonly child: ChildHandle;
  readonly #input: Writable;
  #count = 0;

  private constructor(program: string, args: readonly string[]) {
    const child = spawn(program, args, { cwd: SOURCES });
    this.child = new ChildHandle(child);
    // `run` reports the end of the process, with its output.
    this.#input = child.stdin.on('error', () => {});
  }

  static java(): Culprit {
    return new Culprit(findJava() ?? 'java', [
      ...SMALL_JVM,
      '-cp',
      javaClasspath(),
      'Culprit.java',
    ]);
  }

  static python(): Culprit {
    return new Culprit(PYTHON, ['culprit.py']);
  }

  run({ server, pulse }: { server: string; pulse: string }, command: string): Promise<void> {
    const number = ++this.#count;
    this.#input.write(`${number} ${server} ${pulse} ${command}\n`);
    return this.child.untilLog(new RegExp(`done ${number}\n`));
  }
}
