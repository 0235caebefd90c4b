import { nearestName } from '../../../lib/nearest-name.ts';
import { type Diagnostics, locationText } from '../diagnostics.ts';
import type { TrackedCheck, Tracker } from '../model.ts';
import type { Section } from '../section.ts';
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

/** What an instance or a sync group can track. */
export type TrackingContext = {
  readonly definitions: Definitions;
  /** Position of the block, which keepalived compares with that of the definition. */
  readonly index: number;
};

/**
 * Returns the trackers of an instance or a sync group: `track_script`, `track_process`,
 * `track_file` and `track_interface`.
 */
export function readTrackers(section: Section, context: TrackingContext): readonly Tracker[] {
  const { diagnostics } = section;
  const isName = (text: string): boolean => !OPTION.test(text);
  const interfaces = section
    .items('track_interface', isName)
    .map((line) => toTracker(line, { kind: 'interface', weight: 0, isReversed: false }, section));
  const checks = KINDS.flatMap((kind) =>
    section.items(`track_${kind}`, isName).flatMap((line) => {
      const definition = findDefinition(line, kind, { ...context, diagnostics });
      return definition === null ? [] : [toTracker(line, { kind, ...definition }, section)];
    }),
  );
  const all = [...checks, ...interfaces];
  const keys = all.map(definitionKey);
  return all.filter((_, at) => keys.indexOf(keys[at]!) === at);
}

function findDefinition(
  line: Statement,
  kind: 'script' | 'process' | 'file',
  { definitions, index, diagnostics }: TrackingContext & Pick<Section, 'diagnostics'>,
): Definition | null {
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
  defaults: Pick<Tracker, 'kind' | 'weight' | 'isReversed'>,
  { diagnostics }: Section,
): Tracker {
  const { word: name, place } = line;
  const { kind } = defaults;
  const written = line.values.join(' ');
  const match = /^(?:weight\s+)?([+-]?\d+)(?:\s+(no_?)?(reverse))?$/.exec(written);
  if (match === null) {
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
  const weight = limitWeight(Number(number), { name, place }, diagnostics);
  const isReversed = reverse === undefined ? defaults.isReversed : no === undefined;
  return { kind, name, weight, isReversed, place };
}

/** Returns a weight between −253 and 253, which is the nearest one. */
export function limitWeight(
  weight: number,
  { name, place }: Pick<Tracker, 'name' | 'place'>,
  diagnostics: Diagnostics,
): number {
  if (Math.abs(weight) <= MAX_WEIGHT) return weight;
  const nearest = Math.sign(weight) * MAX_WEIGHT;
  diagnostics.warn(place, {
    what: `the weight ${weight} of ${name} is out of range`,
    instead: `${nearest} counts`,
    remedy: `write a number from -${MAX_WEIGHT} to ${MAX_WEIGHT}`,
  });
  return nearest;
}
