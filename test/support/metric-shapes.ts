/** Labels whose values are fixed, so that queries select them. */
const FIXED = new Set(['le', 'quantile', 'role', 'kind', 'area', 'gc', 'state']);

/**
 * Returns what queries rely on in a text of `/metrics`: by the name of each metric, its
 * type, the suffixes of its series, its labels, and the values of fixed labels.
 */
export function metricShapes(text: string): ReadonlyMap<string, ReadonlySet<string>> {
  const shapes = new Map<string, Set<string>>();
  for (const block of text.split('# TYPE ').slice(1)) {
    const [head = '', ...lines] = block.split('\n');
    const [name = '', type = ''] = head.split(' ');
    const shape = new Set([typeOf(name, type, text)]);
    for (const line of lines.filter((it) => it.startsWith(name))) {
      shape.add(/^\w*/.exec(line.slice(name.length))![0] || 'value');
      for (const [, label = '', value] of line.matchAll(/(\w+)="([^"]*)"/g)) {
        shape.add(FIXED.has(label) ? `${label}=${value}` : label);
      }
    }
    shapes.set(name, shape);
  }
  return shapes;
}

/** Returns the type that queries see: a name without one has that of its twin with `_total`. */
export function typeOf(name: string, declared: string, text: string): string {
  const isTwin = declared === 'untyped' && text.includes(`# TYPE ${name}_total counter\n`);
  return isTwin ? 'counter' : declared;
}
