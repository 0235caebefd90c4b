import { nearestName } from '../../../lib/nearest-name.ts';
import type { Diagnostics } from '../diagnostics.ts';
import type { TrackedCheck, Tracker } from '../model.ts';
import type { Section } from '../section.ts';
import { locationText, type SourceLocation } from '../source-location.ts';
import type { Statement } from '../statement.ts';

/** A check with the weight that it has where a tracker names none. */
export type Definition = {
  readonly check: TrackedCheck;
  readonly weight: number;
  readonly isReversed: boolean;
  /** Position among the blocks of the configuration. */
  readonly index: number;
};

/** Checks by `definitionKey`. */
export type Definitions = ReadonlyMap<string, Definition>;

/** Returns the key of a check. Checks of different kinds can have the same name. */
export function definitionKey({ kind, name }: Pick<Tracker, 'kind' | 'name'>): string {
  return `${kind} ${name}`;
}

const KINDS = ['script', 'process', 'file'] as const;
const MAX_WEIGHT = 253;
/** Words that can follow a name, so that they begin no new one. */
const OPTION = /^(?:weight|reverse|no_?reverse|[+-]?\d+)$/;

/**
 * Returns the trackers of an instance or a sync group: `track_script`, `track_process`,
 * `track_file` and `track_interface`.
 */
export function readTrackers(
  section: Section,
  options: {
    readonly definitions: Definitions;
    /** Position of the block, which keepalived compares with that of the definition. */
    readonly index: number;
    readonly diagnostics: Diagnostics;
  },
): readonly Tracker[] {
  const isName = (text: string): boolean => !OPTION.test(text);
  const interfaces = section
    .items('track_interface', isName)
    .map((line) => toTracker(line, { kind: 'interface', weight: 0, isReversed: false }, options));
  const checks = KINDS.flatMap((kind) =>
    section.items(`track_${kind}`, isName).flatMap((line) => {
      const definition = findDefinition(line, kind, options);
      return definition === null ? [] : [toTracker(line, { kind, ...definition }, options)];
    }),
  );
  const all = [...checks, ...interfaces];
  return all.filter((it, at) => all.findIndex((other) => isSame(it, other)) === at);
}

function isSame(a: Tracker, b: Tracker): boolean {
  return a.kind === b.kind && a.name === b.name;
}

function findDefinition(
  line: Statement,
  kind: 'script' | 'process' | 'file',
  options: {
    readonly definitions: Definitions;
    readonly index: number;
    readonly diagnostics: Diagnostics;
  },
): Definition | null {
  const { definitions, index, diagnostics } = options;
  const found = definitions.get(definitionKey({ kind, name: line.word }));
  const keepalived = 'skips the check, so that a failure moves nothing';
  if (found === undefined) {
    const all = [...definitions.values()].filter(({ check }) => check.kind === kind);
    const names = all.map(({ check }) => check.name);
    const meant = nearestName(line.word, names);
    const word = kind === 'script' ? 'vrrp_script' : `vrrp_track_${kind}`;
    diagnostics.warn(line.place, {
      what: `the check ${line.word} is defined nowhere`,
      instead: 'nothing is checked',
      remedy: meant === undefined ? `add a block ${word} ${line.word}` : `did you mean ${meant}?`,
    });
    return null;
  }
  if (found.index > index) {
    diagnostics.warn(line.place, {
      what: `the check ${line.word} is defined below, at ${locationText(found.check.place)}`,
      instead: 'it counts',
      keepalived,
      remedy: 'define it above',
    });
  }
  return found;
}

function toTracker(
  line: Statement,
  defaults: {
    readonly kind: Tracker['kind'];
    readonly weight: number;
    readonly isReversed: boolean;
  },
  { diagnostics }: { readonly diagnostics: Diagnostics },
): Tracker {
  const { word: name, place } = line;
  const { kind } = defaults;
  const written = line.values.join(' ');
  const match = /^(?:weight\s+)?([+-]?\d+)(?:\s+(no_?)?(reverse))?$/.exec(written);
  if (written === '' || match === null) {
    if (written !== '') {
      diagnostics.warn(place, {
        what: `${name} ${written} has no valid weight`,
        instead: `its weight is ${defaults.weight}`,
        keepalived: 'skips the check, so that a failure moves nothing',
        remedy: `write ${name} weight with a number`,
      });
    }
    return { kind, name, weight: defaults.weight, isReversed: defaults.isReversed, place };
  }
  const [, number, no, reverse] = match;
  const weight = limitWeight(Number(number), { name, place, diagnostics });
  const isReversed = reverse === undefined ? defaults.isReversed : no === undefined;
  return { kind, name, weight, isReversed, place };
}

/** Returns a weight between −253 and 253, which is the nearest one. */
export function limitWeight(
  weight: number,
  where: {
    readonly name: string;
    readonly place: SourceLocation;
    readonly diagnostics: Diagnostics;
  },
): number {
  if (Math.abs(weight) <= MAX_WEIGHT) return weight;
  const nearest = Math.sign(weight) * MAX_WEIGHT;
  where.diagnostics.warn(where.place, {
    what: `the weight ${weight} of ${where.name} is out of range`,
    instead: `${nearest} counts`,
    remedy: `write a number from -${MAX_WEIGHT} to ${MAX_WEIGHT}`,
  });
  return nearest;
}
