/** A string, a punctuation mark, or a run of other characters. */
const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],:]|[^\s"{}[\],:]+/g;

/** Deeper levels get no further indentation, which would grow with the square of the depth. */
const MAX_INDENT_LEVELS = 32;

/**
 * Indents valid JSON. Tokens are copied as written, so 64-bit numbers, escapes, duplicate keys and
 * the order of keys stay, unlike with `JSON.parse`.
 */
export function formatJson(text: string): string {
  let formatted = '';
  let depth = 0;
  let isJustOpened = false;
  const lineBreak = () => `\n${'  '.repeat(Math.min(depth, MAX_INDENT_LEVELS))}`;
  for (const token of text.match(TOKEN) ?? []) {
    const closes = token === '}' || token === ']';
    if (closes) depth -= 1;
    if (closes !== isJustOpened) formatted += lineBreak();
    formatted += token === ',' ? `,${lineBreak()}` : token === ':' ? ': ' : token;
    isJustOpened = token === '{' || token === '[';
    if (isJustOpened) depth += 1;
  }
  return formatted;
}

export type JsonSpan = {
  readonly kind: 'key' | 'string' | 'literal' | 'plain';
  readonly text: string;
};

/** Splits the output of {@link formatJson}, or a beginning of it, into spans for colouring. */
export function jsonSpans(formatted: string): JsonSpan[] {
  const spans: JsonSpan[] = [];
  let end = 0;
  for (const { 0: text, index } of formatted.matchAll(TOKEN)) {
    if ('{}[],:'.includes(text)) continue;
    spans.push({ kind: 'plain', text: formatted.slice(end, index) });
    end = index + text.length;
    const kind = text[0] !== '"' ? 'literal' : formatted[end] === ':' ? 'key' : 'string';
    spans.push({ kind, text });
  }
  spans.push({ kind: 'plain', text: formatted.slice(end) });
  return spans;
}
