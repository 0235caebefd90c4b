/**
 * Rules for the browser code in `console/`. They read the text itself, with its comments, because
 * `source-scanner.ts` does not know TSX.
 */
import path from 'node:path';
import { lineOf } from './source-scanner.ts';

/** The only packages of the console. Each counts against its budget of bytes. */
const PACKAGES = /^(preact|@preact\/signals|@codemirror\/|uplot$|diff$)/;
const API_TYPES = /^(server\/ops\/http|subtree)\/api\/[a-z-]+-types\.ts$/;
const IMPORT = /(?:^(import|export)\s+(type\s)?[\s\w{},*$]*?|\bimport\(\s*)'([^']+)'/gm;

const FORBIDDEN: readonly { readonly pattern: RegExp; readonly why: string }[] = [
  {
    pattern:
      /(inner|outer|Inner|Adjacent)HTML|setHTML|srcdoc|DOMParser|ContextualFragment|document\.write/,
    why: 'names and values are text, never markup',
  },
  { pattern: /\beval\(|\bnew Function\b|javascript:/, why: 'the policy forbids code from text' },
  { pattern: /setAttribute\(\s*'style'|<style\b/, why: 'the policy forbids inline styles' },
  { pattern: /\bdocument\.cookie\b/, why: 'all ports of a host share its cookies' },
];
const NETWORK = /(?<![.\w])fetch\(|\b(XMLHttpRequest|EventSource|WebSocket|sendBeacon)\b/;
const API_CLIENT = 'console/api/client.ts';

/** Returns each violation in a file of `console/`, as `path:line: what`. */
export function checkConsole(file: string, text: string): readonly string[] {
  const found: string[] = [];
  const report = (index: number, what: string): void => {
    found.push(`${file}:${lineOf(text, index)}: ${what}`);
  };
  for (const { 2: isType, 3: specifier = '', index } of text.matchAll(IMPORT)) {
    const target = path.posix.join(path.posix.dirname(file), specifier);
    if (!specifier.startsWith('.')) {
      if (!PACKAGES.test(specifier)) report(index, `${specifier} is no package of the console`);
    } else if (!/^(console|lib\/text)\//.test(target) && !(isType && API_TYPES.test(target))) {
      report(index, `imports ${specifier}: console imports only types of the API`);
    }
  }
  const network = { pattern: NETWORK, why: `requests go through ${API_CLIENT}` };
  for (const { pattern, why } of file === API_CLIENT ? FORBIDDEN : [...FORBIDDEN, network]) {
    const match = pattern.exec(text);
    if (match !== null) report(match.index, `${match[0]}: ${why}`);
  }
  return found;
}
