import type { ProgramEnd, ProgramOptions, Programs } from '../../vip/programs.ts';

/** A program that a test has to end. */
export type StartedProgram = ProgramOptions & {
  readonly text: string;
  end(how: number | ProgramEnd): void;
};

/** Programs that run until the test ends them. */
export class ScriptedPrograms implements Programs {
  readonly #running: StartedProgram[] = [];
  /** Called with each program that starts. */
  onStart: ((program: StartedProgram) => void) | null = null;

  run(
    command: Parameters<Programs['run']>[0],
    options: ProgramOptions,
    onEnd: (end: ProgramEnd) => void,
  ): void {
    const program: StartedProgram = {
      ...options,
      text: command.argv.concat(options.args ?? []).join(' '),
      end: (how) => {
        this.#running.splice(this.#running.indexOf(program), 1);
        onEnd(typeof how === 'number' ? { kind: 'exit', status: how } : how);
      },
    };
    this.#running.push(program);
    this.onStart?.(program);
  }

  /** Programs that run now. */
  get running(): readonly string[] {
    return this.#running.map(({ text }) => text);
  }

  /** The program that has run longest. */
  get first(): StartedProgram {
    const [first] = this.#running;
    if (first === undefined) throw new Error('no program runs');
    return first;
  }
}
