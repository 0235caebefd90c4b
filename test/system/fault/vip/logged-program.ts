import { type ChildProcess, spawn } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { createInterface } from 'node:readline';
import type { Surroundings } from './address-network.ts';

/** A program whose output is kept, so that a test can also tell what it has not printed. */
export class LoggedProgram {
  readonly lines: string[] = [];
  readonly child: ChildProcess;
  readonly #events = new EventEmitter();
  /** Number of lines that `until` has passed. */
  #readCount = 0;
  #hasEnded = false;

  /** Starts a program, which is killed at the end of the test. */
  constructor(t: Surroundings, [program = '', ...args]: readonly string[]) {
    const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'] });
    this.child = child;
    // keepalived has children, which end when it does.
    t.after(() => child.kill('SIGKILL'));
    createInterface(child.stdout).on('line', (line) => {
      t.diagnostic(line);
      this.lines.push(line);
      this.#events.emit('change');
    });
    child.on('close', () => {
      this.#hasEnded = true;
      this.#events.emit('change');
    });
  }

  /** Resolves with the next line that matches, after the one that the last call has found. */
  async until(sign: RegExp): Promise<string> {
    for (;;) {
      const line = this.lines[this.#readCount];
      if (line !== undefined) {
        this.#readCount += 1;
        if (sign.test(line)) return line;
      } else if (this.#hasEnded) throw new Error(`ended without ${sign}: ${this.lines.join('\n')}`);
      else await once(this.#events, 'change');
    }
  }

  /** Sends SIGTERM, and resolves when the program has ended. */
  async stop(): Promise<void> {
    this.child.kill('SIGTERM');
    while (!this.#hasEnded) await once(this.#events, 'change');
  }
}

/** Returns a `vrrp_instance`; by default on `lan0`, with the router id 51. */
export function instanceText(name: string, addresses: readonly string[], lines = ''): string {
  const defaults = ['interface lan0', 'virtual_router_id 51', 'priority 100'].filter(
    (line) => !lines.includes(line.split(' ')[0]!),
  );
  const block = addresses.length === 0 ? '' : `virtual_ipaddress {\n${addresses.join('\n')}\n}`;
  return `vrrp_instance ${name} {\n${[...defaults, lines, block].join('\n')}\n}\n`;
}
