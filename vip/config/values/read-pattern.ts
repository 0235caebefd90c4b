import type { BodyPattern } from '../model.ts';
import type { Section } from '../section.ts';

/** Flags of JavaScript by the options of keepalived, which are those of PCRE. */
const FLAGS: ReadonlyMap<string, string> = new Map([
  ['caseless', 'i'],
  ['multiline', 'm'],
  ['dotall', 's'],
  ['utf', 'u'],
  ['ucp', 'u'],
]);

/** Returns the `regex` of a block `url`; null if there is none that works. */
export function readPattern(url: Section): BodyPattern | null {
  const source = url.text('regex');
  if (source === null) return null;
  const line = url.last('regex')!;
  const options = url.last('regex_options')?.values ?? [];
  const other = options.find((option) => !FLAGS.has(option));
  if (other !== undefined) {
    url.diagnostics.warn(line.place, {
      what: `okapi vip does not support the regex option ${other}`,
      instead: 'the others count',
      remedy: `write the expression without it; there are ${[...FLAGS.keys()].join(', ')}`,
    });
  }
  const flags = [...new Set(options.map((option) => FLAGS.get(option) ?? ''))].join('');
  try {
    new RegExp(source, flags);
  } catch (error) {
    url.diagnostics.warn(line.place, {
      what: `regex ${source} is invalid: ${(error as Error).message}`,
      instead: 'any body is good',
      remedy: 'correct the expression',
    });
    return null;
  }
  return { source, flags, isForbidden: url.flag('regex_no_match') ?? false };
}
