import type { Arguments } from './arguments.ts';
import type { Context } from './context.ts';

/** A command of `okapi`. Its row in `cli/command-table.ts` makes it available. */
export type Command = {
  readonly text: CommandText;
  /**
   * Whether the process exits when `run` is done, although sockets or threads are still open.
   * Default false.
   */
  readonly endsProcess?: boolean;
  /** Resolves with the exit code. `runCommand` turns errors into messages and exit codes. */
  run(args: Arguments, context: Context): Promise<number>;
};

/**
 * The syntax and the help of a command. Parser, completion and docs/reference/cli.md are built from
 * it.
 */
export type CommandText = {
  /** One or two words, as in `txnlog dump`. */
  readonly name: string;
  /** Description for `--help`; paragraphs are separated by an empty line. */
  readonly description: string;
  /** Command lines for `--help`; default: the name with its operands. */
  readonly usage?: readonly string[];
  readonly operands: readonly Operand[];
  /** Whether operands beyond `operands` are passed to the command, not refused. Default false. */
  readonly acceptsMoreOperands?: boolean;
  readonly options: readonly CommandOption[];
  /** Rewrites the options of another program into `options`, before they are parsed. */
  readonly expandOptions?: (line: readonly string[]) => readonly string[];
  /** Puts `--` before operands that have options of their own, before any option is read. */
  readonly separateOperands?: (line: readonly string[]) => readonly string[];
  /** Command lines without the program's name, and what they do. */
  readonly examples: readonly (readonly [command: string, what: string])[];
};

export type Operand = {
  readonly name: string;
  readonly describe: string;
  /** Whether the operand is required; default true. */
  readonly required?: boolean;
  /** Whether more operands of this kind can follow; only for the last one. Default false. */
  readonly isRepeated?: boolean;
  /** Whether it is the path of a znode, which shells complete. Default false. */
  readonly isZnode?: boolean;
};

export type CommandOption = {
  /** Name without dashes. */
  readonly name: string;
  /** Letters that each stand for it after one dash, and in groups such as `-lR`. */
  readonly short?: string;
  /** Placeholder of the value, as in `zxid`; null for a flag. */
  readonly value: string | null;
  readonly describe: string;
  /** Whether the value is a whole number, at least 0, for `Arguments.count`. Default false. */
  readonly isCount?: boolean;
  /** The accepted values; all if absent. */
  readonly choices?: readonly string[];
  /** Whether the value, which is then a number, can be omitted; default false. */
  readonly isValueOptional?: boolean;
  /** Whether it can be given several times; the values are joined by commas. Default false. */
  readonly isRepeatable?: boolean;
  /** Whether the option must be given; default false. */
  readonly required?: boolean;
  /** Name of an option that must not be given with this one. */
  readonly conflicts?: string;
  /** Name of an option that must be given with this one. */
  readonly implies?: string;
};

/** A row of the table of commands. */
export type CommandEntry = {
  readonly name: string;
  /** Other names of one word, as `cat` for `get`. */
  readonly aliases?: readonly string[];
  /** One line for the list of commands, without a full stop. */
  readonly summary: string;
  /** Loads the module of this command only, so that a short command starts quickly. */
  readonly load: () => Promise<Command>;
  /** Absent if the command runs on every system. */
  readonly needs?: SystemNeed;
};

/** The system that a command needs. On others it refuses to run, and still has its help. */
export type SystemNeed = {
  readonly system: 'POSIX' | 'Linux';
  /** What the other systems lack, as in `systemd`. */
  readonly feature: string;
  readonly remedy: string;
  /** Name of a flag with which the command runs on every system. */
  readonly exceptWith?: string;
};

/** The commands that a command line can name, in the order in which `--help` lists them. */
export type CommandTable = {
  readonly sections: readonly {
    readonly title: string;
    /** Word after `okapi help` that lists this section. */
    readonly topic?: string;
    /** Whether `-D` is keepalived's flag here, and no system property. Default false. */
    readonly hasKeepalivedOptions?: boolean;
    /** Whether the commands also run in `okapi shell`, in its session. Default false. */
    readonly isAboutData?: boolean;
    /** Whether the words after `--` are a program and its arguments. Default false. */
    readonly runsPrograms?: boolean;
    readonly commands: readonly CommandEntry[];
  }[];
  /** The commands that most people need, for the first screen of `--help`, with their purpose. */
  readonly overview?: readonly (readonly [names: readonly string[], what: string])[];
  /** Shown by `--help`. */
  readonly examples: CommandText['examples'];
};

/** Option of every command that prints data. */
export const JSON_OPTION: CommandOption = {
  name: 'json',
  value: null,
  describe: 'print JSON, one object per line',
};

/** Returns the rows of all sections. */
export function entriesOf({ sections }: CommandTable): readonly CommandEntry[] {
  return sections.flatMap(({ commands }) => commands);
}

/** Returns the name with its operands, as in `txnlog chop <log>`. */
export function usageOf(text: CommandText): string {
  const operands = text.operands.map(({ name, required, isRepeated }) => {
    const shown = isRepeated === true ? `${name}…` : name;
    return required === false ? `[${shown}]` : `<${shown}>`;
  });
  return [text.name, ...operands].join(' ');
}

/** Returns the name of an option with its dashes, as in `--keep` or `-f`. */
export function dashed(name: string): string {
  return (name.length === 1 ? '-' : '--') + name;
}

/** Returns an option with its value, as in `--keep <count>` or `--watch [seconds]`. */
export function optionUsage({ name, value, isValueOptional }: CommandOption): string {
  if (value === null) return dashed(name);
  return `${dashed(name)} ${isValueOptional === true ? `[${value}]` : `<${value}>`}`;
}

/** Returns an option for a list, with its short forms, as in `-s, --server <host:port>`. */
export function optionHeading(option: CommandOption): string {
  return [...[...(option.short ?? '')].map(dashed), optionUsage(option)].join(', ');
}

/** Returns how many operands a command takes. */
export function operandRange({ operands, acceptsMoreOperands }: CommandText): {
  readonly min: number;
  readonly max: number;
} {
  const isOpen = acceptsMoreOperands === true || operands.at(-1)?.isRepeated === true;
  return {
    min: operands.filter(({ required }) => required !== false).length,
    max: isOpen ? Number.POSITIVE_INFINITY : operands.length,
  };
}
