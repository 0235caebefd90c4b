import { escapeUnprintable } from '../../../lib/client-text.ts';

/** Fields that a text line shows in its own columns. */
const OWN_FIELDS: ReadonlySet<string> = new Set(['time', 'level', 'msg']);

/**
 * Converts a JSON log line to text for people: `06:18:46 warn  message  field=value`. Values with
 * spaces or control characters are quoted, so that text of clients cannot change the terminal.
 * Lists and objects are shown as JSON.
 */
export function textLogLine(json: string): string {
  const { time, level, msg, ...fields } = JSON.parse(json) as Record<string, unknown>;
  const clock = String(time).slice(11, 19);
  const facts = Object.entries(fields)
    .filter(([name]) => !OWN_FIELDS.has(name))
    .map(([name, value]) => `${escapeUnprintable(name)}=${valueText(value)}`);
  // The message of an audit line has tabs between its fields.
  const message = String(msg).replace(/[^\t]+/g, escapeUnprintable);
  return `${[`${clock} ${String(level).padEnd(5)} ${message}`, ...facts].join('  ')}\n`;
}

function valueText(value: unknown): string {
  if (typeof value !== 'string') return escapeUnprintable(JSON.stringify(value));
  const isPlain = /^[\x21-\x7e\u00a1-\uffff]+$/u.test(value) && !/^'|["\s]/.test(value);
  if (isPlain && escapeUnprintable(value) === value) return value;
  const quoted = escapeUnprintable(JSON.stringify(value));
  // Single quotes keep JSON readable. They are used only if nothing else needs an escape.
  const hasOnlyQuotes = value.includes('"') && quoted === `"${value.replaceAll('"', '\\"')}"`;
  return hasOnlyQuotes && !value.includes("'") ? `'${value}'` : quoted;
}
