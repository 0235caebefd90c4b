import { wrapLines } from '../output/fitted-table.ts';
import type { TextStyle } from '../output/output.ts';
import { paint } from '../output/visible-text.ts';
import {
  type CommandEntry,
  type CommandTable,
  type CommandText,
  entriesOf,
  optionHeading,
  optionMeaning,
  synopsisOf,
} from './command.ts';

/** Longer lines are hard to read, even on a wide terminal. */
const MAX_WIDTH = 100;
const MIN_WIDTH = 40;
const INDENT = '  ';
const ALL_TOPIC = 'all';

/**
 * Returns what `okapi --help` prints: one screen. In a pipe, where it cannot scroll away, the list
 * of all commands follows.
 */
export function generalHelp(commands: CommandTable, style: TextStyle): string {
  const { overview, sections } = commands;
  const topics = new Set([...sections.map(({ topic }) => topic), ALL_TOPIC]);
  return [
    'Okapi, a coordination server that ZooKeeper clients use unchanged.',
    '',
    `${heading('Usage', style)}  okapi <command> [arguments] [-s host:port] [--json]`,
    '',
    ...table(
      overview.map(([names, what]) => [names.join(', '), what]),
      style,
    ),
    '',
    ...examples(commands.examples, style),
    '',
    `okapi help ${[...topics].join('|')} lists more commands.`,
    'okapi <command> --help describes a command.',
    ...(style.isTerminal === true ? [] : ['', topicHelp(ALL_TOPIC, commands, style)]),
  ].join('\n');
}

/** Returns the list that `okapi help <topic>` prints; empty if there is no such topic. */
export function topicHelp(topic: string, { sections }: CommandTable, style: TextStyle): string {
  const shown = sections.filter((it) => topic === ALL_TOPIC || it.topic === topic);
  const column = Math.max(...shown.flatMap((it) => it.commands.map(({ name }) => name.length)));
  const rowOf = ({ name, aliases, summary }: CommandEntry): string =>
    `${INDENT}${name.padEnd(column)}  ${summary}${aliases ? ` (also: ${aliases.join(', ')})` : ''}`;
  return shown
    .map(({ title, commands }) => [heading(title, style), ...commands.map(rowOf)].join('\n'))
    .join('\n\n');
}

/** Returns the help of commands that share their first word, as in `okapi txnlog --help`. */
export function groupHelp(group: string, commands: CommandTable, style: TextStyle): string {
  return [
    `${heading('Usage', style)}  okapi ${group} <command> [arguments] [options]`,
    '',
    heading('Commands', style),
    ...table(
      entriesOf(commands)
        .filter(({ name }) => name.startsWith(`${group} `))
        .map(({ name, summary }) => [name, summary]),
      style,
    ),
    '',
    `okapi ${group} <command> --help describes a command.`,
  ].join('\n');
}

/** Returns the help of one command. */
export function commandHelp(command: CommandText, style: TextStyle): string {
  const width = widthOf(style);
  const options = [
    ...command.options.map((option) => [optionHeading(option), optionMeaning(option)]),
    ['--help', 'print this help'],
  ];
  const usage = synopsisOf(command);
  const lines = [
    ...usage.map((line, at) => `${at === 0 ? heading('Usage', style) : '     '}  okapi ${line}`),
    '',
    ...command.description.split('\n\n').flatMap((text) => [...wrap(text, width), '']),
  ];
  if (command.operands.length > 0) {
    const operands = command.operands.map(({ name, describe }) => [name, describe]);
    lines.push(heading('Arguments', style), ...table(operands, style), '');
  }
  lines.push(heading('Options', style), ...table(options, style));
  if (command.examples.length > 0) {
    lines.push('', heading('Examples', style), ...examples(command.examples, style));
  }
  return lines.join('\n');
}

/** Returns the lines of two columns. A long first cell has a line of its own. */
function table(rows: readonly (readonly string[])[], style: TextStyle): string[] {
  const width = widthOf(style);
  const longest = Math.max(...rows.map(([first = '']) => first.length));
  const column = Math.min(longest, Math.floor(width / 3));
  const indent = INDENT + ' '.repeat(column + 2);
  return rows.flatMap(([first = '', second = '']) => {
    const lines = wrap(second, width - indent.length).map((line) => indent + line);
    if (first.length > column) return [INDENT + first, ...lines];
    return [INDENT + first.padEnd(column + 2) + (lines[0] ?? '').trimStart(), ...lines.slice(1)];
  });
}

/**
 * Returns the lines of the examples. Commands are not wrapped, so that they can be copied;
 * descriptions are comments of the shell.
 */
function examples(
  list: readonly (readonly [command: string, what: string])[],
  style: TextStyle,
): string[] {
  const commands = list.map(([command]) => `okapi ${command}`);
  const column = Math.max(...commands.map(({ length }) => length));
  const isOneLine = list.every(
    ([, what]) => INDENT.length + column + 4 + what.length <= widthOf(style),
  );
  if (isOneLine) {
    return list.map(([, what], at) => `${INDENT}${commands[at]!.padEnd(column)}  # ${what}`);
  }
  return list.flatMap(([, what], at) => [`${INDENT}# ${what}`, INDENT + commands[at]!]);
}

function heading(title: string, style: TextStyle): string {
  return paint(title, 'bold', style);
}

function widthOf({ width }: TextStyle): number {
  return Math.max(MIN_WIDTH, Math.min(width, MAX_WIDTH));
}

function wrap(text: string, width: number): string[] {
  return wrapLines(text.trim().replace(/\s+/g, ' '), width);
}
