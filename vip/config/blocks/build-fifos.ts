import type { FifoSettings, ScriptUser } from '../model.ts';
import type { Section } from '../section.ts';
import { readCommand } from '../values/read-command.ts';

const WORDS = [
  ['notify_fifo', 'all'],
  ['vrrp_notify_fifo', 'vrrp'],
  ['lvs_notify_fifo', 'lvs'],
] as const;

/** Returns the FIFOs of `global_defs`. @param scriptUser the user of `script_user` */
export function buildFifos(
  section: Section,
  scriptUser: ScriptUser | null,
): readonly FifoSettings[] {
  const { diagnostics } = section;
  const fifos: FifoSettings[] = [];
  for (const [word, events] of WORDS) {
    const path = section.text(word);
    const script = readCommand(section.last(`${word}_script`), {
      user: scriptUser,
      takesUser: true,
      diagnostics,
    });
    if (path === null) {
      if (script === null) continue;
      diagnostics.warn(script.place, {
        what: `${word}_script has no FIFO to read`,
        instead: 'it is not run',
        remedy: `add a line such as ${word} /run/${word}`,
      });
      continue;
    }
    const { values, place } = section.last(word)!;
    if (fifos.some((it) => it.path === path && it.events === 'all')) {
      diagnostics.warn(place, {
        what: `${word} names the same file as notify_fifo`,
        instead: 'only notify_fifo and its script count',
        remedy: 'remove the line, or name another file',
      });
      continue;
    }
    const [, user, group = null] = values;
    fifos.push({ path, events, owner: user === undefined ? scriptUser : { user, group }, script });
  }
  return fifos;
}
