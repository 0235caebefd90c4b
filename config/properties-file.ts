import { isUndecodable, NOT_UTF8 } from '../lib/decode-text.ts';
import type { Findings } from './config-error.ts';
import { type Property, parseProperties } from './properties.ts';

/** Returns the settings of a file, and adds syntax errors to `findings`. */
export function parseFile(text: string, file: string, findings: Findings): readonly Property[] {
  const { properties, faults } = parseProperties(text);
  for (const { line, escape: broken } of faults) {
    const message = `${broken} is not a character; write \\u and four hexadecimal digits, or \\\\ for a backslash`;
    findings.error('SYNTAX', { source: file, line }, '', message);
  }
  // Without a byte order mark, each line of UTF-16 would be an error.
  const broken = properties.filter(({ key, raw }) => isUndecodable(key + raw));
  for (const { key, line } of text.includes('\0') ? broken.slice(0, 1) : broken) {
    const what = isUndecodable(key) ? 'the line' : `the value of ${key}`;
    findings.error('ENCODING', { source: file, line }, key, `${what} ${NOT_UTF8}`);
  }
  return withoutPemBodies(properties.filter((it) => !broken.includes(it)));
}

/** Leaves out the lines after `-----BEGIN`: warnings about them would print a private key. */
function withoutPemBodies(properties: readonly Property[]): readonly Property[] {
  let isInside = false;
  return properties.filter(({ key, value }) => {
    // A line of base64 is a key without a value, or with the rest of its padding.
    if (isInside && /^=?$/.test(value)) return false;
    isInside = key === '-----BEGIN';
    return true;
  });
}
