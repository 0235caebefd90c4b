import type { SystemProperties } from '../../config/config.ts';
import type { Context } from './context.ts';

/**
 * The syntax and the help of a command. The parser, the type of its arguments, completion and
 * docs/reference/cli.md are built from it. Write it `as const satisfies Declaration`.
 */
export type Declaration = {
  /** One or two words, as in `txnlog dump`. */
  readonly name: string;
  /** Description for `--help`; paragraphs are separated by an empty line. */
  readonly description: string;
  /** Command lines for `--help`; default: the name with its operands. */
  readonly usage?: readonly string[];
  /** By name, in their order on the command line. No option may have the same name. */
  readonly operands?: Readonly<Record<string, Operand>>;
  /** Whether operands beyond `operands` are passed to the command, not refused. Default false. */
  readonly acceptsMoreOperands?: boolean;
  readonly options?: Options;
  /** Rewrites the options of another program into `options`, before they are parsed. */
  readonly expandOptions?: (line: readonly string[]) => readonly string[];
  /** Puts `--` before operands that have options of their own, before any option is read. */
  readonly separateOperands?: (line: readonly string[], text: CommandText) => readonly string[];
  /** Command lines without the program's name, and what they do. */
  readonly examples: readonly (readonly [command: string, what: string])[];
  /** Whether the process exits after `run`, although sockets or threads are open. Default false. */
  readonly endsProcess?: boolean;
};

export type Operand = {
  readonly describe: string;
  /** Whether the operand is required; default true. */
  readonly required?: boolean;
  /** Whether more operands of this kind can follow; only for the last one. Default false. */
  readonly isRepeated?: boolean;
  /** Whether it is the path of a znode, which shells complete. Default false. */
  readonly isZnode?: boolean;
};

/** Options by their names without dashes. */
export type Options = Readonly<Record<string, Option>>;

export type Option = {
  /** Letters that each stand for it after one dash, and in groups such as `-lR`. */
  readonly short?: string;
  /** Placeholder of the value, as in `zxid`; absent for a flag. */
  readonly value?: string;
  readonly describe: string;
  /** Whether the value is a whole number, at least 0. Default false. */
  readonly isCount?: boolean;
  /** The accepted values; all if absent. */
  readonly choices?: readonly string[];
  /** Converts the value, or throws an InvocationError that begins with `where`: `--to 0xg`. */
  readonly parse?: (text: string, where: string) => unknown;
  /** Whether the value, a number, can be omitted; it is then empty. Default false. */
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

/** What a command receives, as in `Arguments<typeof TEXT>`: each operand and option by its name. */
export type Arguments<Text extends Declaration> = Flat<
  CommonArguments & OperandValues<Text['operands']> & Values<Text['options']>
>;

/** What a helper of several commands reads, as in `Values<typeof COPY_OPTIONS>`. */
export type Values<Declared> = { readonly [Name in keyof Declared]: OptionValue<Declared[Name]> };

export type CommonArguments = {
  /** All operands, also those that `acceptsMoreOperands` allows. */
  readonly operands: readonly string[];
  /** `-D` properties, for commands that read zoo.cfg. */
  readonly systemProperties: SystemProperties;
};

/** The arguments of a command that is not known until the program runs. */
export type AnyArguments = CommonArguments & Readonly<Record<string, unknown>>;

/** An absent flag is false, and any other absent option is null. */
type OptionValue<It> = It extends { value: string }
  ? GivenValue<It> | (It extends { required: true } ? never : null)
  : boolean;

type GivenValue<It> = It extends { isCount: true }
  ? number
  : It extends { choices: readonly (infer Choice)[] }
    ? Choice
    : It extends { parse: (text: string, where: string) => infer Parsed }
      ? Parsed
      : string;

type OperandValues<Declared> = {
  readonly [Name in keyof Declared]: Declared[Name] extends { isRepeated: true }
    ? readonly string[]
    : string | (Declared[Name] extends { required: false } ? null : never);
};

/** Makes editors and errors show `{ path: string; json: boolean }`, not the declaration. */
type Flat<It> = { [Name in keyof It]: It[Name] } & {};

/** Requires that `conflicts` and `implies` name options of the same command. */
type Relations<Name> = {
  readonly options?: Record<string, Option & { conflicts?: Name; implies?: Name }>;
};

/** A command of `okapi`. Its row in `cli/command-table.ts` makes it available. */
export type Command<Args = AnyArguments> = {
  readonly text: CommandText;
  /** Resolves with the exit code. `runCommand` turns errors into messages and exit codes. */
  run(args: Args, context: Context): Promise<number>;
};

/** A declaration with its operands and options as lists, for the parser and the help. */
export type CommandText = Omit<Declaration, 'operands' | 'options'> & {
  readonly operands: readonly (Operand & { readonly name: string })[];
  readonly options: readonly CommandOption[];
};

export type CommandOption = Option & { readonly name: string };

/** Returns a command whose `run` can read what `text` declares, and nothing else. */
export function defineCommand<const Text extends Declaration>(
  text: Text & Relations<keyof Text['options']>,
  run: (args: Arguments<Text>, context: Context) => Promise<number>,
): Command<Arguments<Text>> {
  const { operands = {}, options = {} }: Declaration = text;
  return { text: { ...text, operands: listOf(operands), options: listOf(options) }, run };
}

/** Returns declarations as a list, each with its name. */
export function listOf<It>(byName: Readonly<Record<string, It>>): (It & { name: string })[] {
  return Object.entries(byName).map(([name, it]) => ({ ...it, name }));
}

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
    readonly topic: string;
    /** Whether `-D` is keepalived's flag here, and no system property. Default false. */
    readonly hasKeepalivedOptions?: boolean;
    /** Whether the commands also run in `okapi shell`, in its session. Default false. */
    readonly isAboutData?: boolean;
    /** Whether the words after `--` are a program and its arguments. Default false. */
    readonly runsPrograms?: boolean;
    readonly commands: readonly CommandEntry[];
  }[];
  /** The commands that most people need, for the first screen of `--help`, with their purpose. */
  readonly overview: readonly (readonly [names: readonly string[], what: string])[];
  /** Shown by `--help`. */
  readonly examples: Declaration['examples'];
};

/** Option of every command that prints data. */
export const JSON_OPTION = {
  json: { describe: 'print JSON, one object per line' },
} as const satisfies Options;

export type JsonArguments = Values<typeof JSON_OPTION>;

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

/** Returns the command lines for the help, without the program's name. */
export function synopsisOf(text: CommandText): readonly string[] {
  return text.usage ?? [usageOf(text) + (text.options.length > 0 ? ' [options]' : '')];
}

/** Returns the description of an option with its choices. */
export function optionMeaning({ describe, choices }: Option): string {
  return choices === undefined ? describe : `${describe}: ${choices.join(', ')}`;
}

/** Returns the name of an option with its dashes, as in `--keep` or `-f`. */
export function dashed(name: string): string {
  return (name.length === 1 ? '-' : '--') + name;
}

/** Returns an option with its value, as in `--keep <count>` or `--watch [seconds]`. */
export function optionUsage({ name, value, isValueOptional }: CommandOption): string {
  if (value === undefined) return dashed(name);
  return `${dashed(name)} ${isValueOptional === true ? `[${value}]` : `<${value}>`}`;
}

/** Returns an option for a list, with its short forms, as in `-s, --server <host:port>`. */
export function optionHeading(option: CommandOption): string {
  return [...[...(option.short ?? '')].map(dashed), optionUsage(option)].join(', ');
}

/** Returns the option that a word names: `--server`, `-server`, or the last letter of `-lRs`. */
export function optionOf(word: string, { options }: CommandText): CommandOption | undefined {
  const letter = /^-[a-z]*([a-z])$/i.exec(word)?.[1];
  return (
    options.find(({ name }) => word === `--${name}` || word === `-${name}`) ??
    options.find(({ short }) => letter !== undefined && short?.includes(letter))
  );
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
