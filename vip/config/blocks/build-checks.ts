import type { FileCheck, ProcessCheck, ScriptCheck, ScriptUser } from '../model.ts';
import type { Section } from '../section.ts';
import { readCommand, splitCommand } from '../values/read-command.ts';
import { type Definition, limitWeight } from '../values/read-trackers.ts';

const SECOND = {
  min: 0.01,
  max: 86_400,
  otherwise: 1,
  refused: (seconds: number): boolean => !Number.isInteger(seconds),
};
const COUNT = { min: 1, max: 1_000_000, otherwise: 1 };

type Weighted<Check> = { readonly check: Check } & Pick<Definition, 'weight' | 'isReversed'>;

/** Returns the check of a block `vrrp_script`; null if it has no script. */
export function buildScriptCheck(
  section: Section,
  defaultUser: ScriptUser | null,
): Weighted<ScriptCheck> | null {
  const name = nameOf(section);
  const command = readCheckCommand(section, 'script', defaultUser);
  if (!section.has('script')) {
    const remedy = 'add a line script with a command in quotes';
    return unchecked(section, `vrrp_script ${name} has no script`, remedy);
  }
  if (command === null) return null;
  const intervalMs = section.millis('interval', SECOND) ?? 1000;
  const check: ScriptCheck = {
    kind: 'script',
    name,
    command,
    intervalMs,
    timeoutMs: section.millis('timeout', SECOND) ?? intervalMs,
    fall: section.integer('fall', COUNT) ?? 1,
    rise: section.integer('rise', COUNT) ?? 1,
    initFail: section.flag('init_fail') ?? false,
    place: section.place,
  };
  return { check, ...weightOf(section, name, 0) };
}

/** Returns the check of a block `vrrp_track_process`; null if it names no process. */
export function buildProcessCheck(section: Section): Weighted<ProcessCheck> | null {
  const name = nameOf(section);
  const command = section.last('process');
  const [program = '', ...args] = splitCommand(command?.rest ?? '');
  if (program === '') {
    const remedy = 'add a line process with the name of the program';
    return unchecked(section, `vrrp_track_process ${name} names no process`, remedy);
  }
  const delay = { min: 0, max: 3600, otherwise: 0 };
  const quorum = { min: 0, max: 65_535, otherwise: 1 };
  const both = section.millis('delay', delay) ?? 0;
  const written = section.has('param_match') ? section.last('param_match')!.values[0] : undefined;
  const match = args.length > 0 || section.has('param_match') ? 'exact' : 'name';
  const quorumMax = section.integer('quorum_max', quorum) ?? Number.POSITIVE_INFINITY;
  const check: ProcessCheck = {
    kind: 'process',
    name,
    process: program,
    args,
    match: written === 'initial' || written === 'partial' ? written : match,
    quorum: quorumMax === 0 ? 0 : (section.integer('quorum', quorum) ?? 1),
    quorumMax,
    terminateDelayMs: section.millis('terminate_delay', delay) ?? both,
    forkDelayMs: section.millis('fork_delay', delay) ?? both,
    place: section.place,
  };
  return { check, ...weightOf(section, name, 0) };
}

/** Returns the check of a block `track_file`; null if it names no file. */
export function buildFileCheck(section: Section): Weighted<FileCheck> | null {
  const name = nameOf(section);
  const path = section.text('file');
  if (path === null) {
    return unchecked(section, `track_file ${name} names no file`, 'add a line file with its path');
  }
  const initial = section.last('init_file')?.values;
  const check: FileCheck = {
    kind: 'file',
    name,
    path,
    initialValue: initial === undefined ? null : Number.parseInt(initial[0] ?? '0', 10) || 0,
    overwrites: initial?.includes('overwrite') ?? false,
    place: section.place,
  };
  return { check, ...weightOf(section, name, 1) };
}

/** Returns the program of a check, whose user has a line of its own; null if there is none. */
export function readCheckCommand(section: Section, word: string, otherwise: ScriptUser | null) {
  const [user, group = null] = section.last('user')?.values ?? [];
  return readCommand(section.last(word), {
    user: user === undefined ? otherwise : { user, group },
    takesUser: false,
    diagnostics: section.diagnostics,
  });
}

/** Warns of a block that lacks what it should check. */
export function unchecked({ place, diagnostics }: Section, what: string, remedy: string): null {
  diagnostics.warn(place, { what, instead: 'nothing is checked', remedy });
  return null;
}

function nameOf({ values, place, diagnostics }: Section): string {
  const [name] = values;
  if (name !== undefined) return name;
  diagnostics.warn(place, {
    what: 'the check has no name',
    instead: 'nothing can track it',
    remedy: 'write the name before the {',
  });
  return '';
}

function weightOf(
  section: Section,
  name: string,
  otherwise: number,
): Pick<Definition, 'weight' | 'isReversed'> {
  const line = section.last('weight');
  const { diagnostics } = section;
  const range = { min: -Infinity, max: Infinity, otherwise };
  const weight = section.integer('weight', range) ?? otherwise;
  return {
    weight: line === null ? weight : limitWeight(weight, { name, place: line.place }, diagnostics),
    isReversed: line?.values[1] === 'reverse',
  };
}
