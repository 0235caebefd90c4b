import assert from 'node:assert/strict';
import type { Tool } from '../../vip/kernel/command-shell.ts';

/** What a recorder knows, to store it between two processes. */
export type IpvsRecord = {
  /** Lines of all changes. */
  readonly lines: readonly string[];
  /** Options by virtual server, or by virtual and real server, as `ipvsadm -Sn` prints them. */
  readonly table: readonly (readonly [key: string, options: string])[];
};

/** Records what `ipvsadm -R` reads, and executes it as the kernel does. */
export class IpvsRecorder {
  lines: string[];
  readonly #table: Map<string, string>;

  constructor({ lines, table }: IpvsRecord = { lines: [], table: [] }) {
    this.lines = [...lines];
    this.#table = new Map(table);
  }

  get record(): IpvsRecord {
    return { lines: this.lines, table: [...this.#table] };
  }

  readonly run: Tool = async (args, input = '') => {
    if (args[0] === '-Sn') {
      const lines = [...this.#table].sort().map(([key, options]) => `${key} ${options}\n`);
      return { status: 0, output: lines.join(''), error: '' };
    }
    assert.deepEqual(args, ['-R']);
    const lines = input.trim().split('\n');
    this.lines.push(...lines);
    return { status: 0, output: '', error: lines.map((line) => this.#execute(line)).join('') };
  };

  /** Returns the error; '' if there is none. */
  #execute(line: string): string {
    const [, command = '', rest = ''] = /^-([AEDaed]) (.*)$/.exec(line)!;
    const [, target = '', options = ''] = /^(\S+ \S+(?: -6)?(?: -r \S+)?) ?(.*)$/.exec(rest)!;
    const key = `${command === command.toLowerCase() ? '-a' : '-A'} ${target}`;
    const isNew = 'Aa'.includes(command);
    if (isNew === this.#table.has(key)) {
      return isNew ? 'Destination already exists\n' : 'No such service\n';
    }
    if (!'Dd'.includes(command)) this.#table.set(key, options);
    else {
      for (const it of this.#table.keys())
        if (it.slice(3).startsWith(target)) this.#table.delete(it);
    }
    return '';
  }
}
