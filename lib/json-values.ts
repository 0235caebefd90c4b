/**
 * Limit of the values in a JSON text of a caller. `JSON.parse` cannot be interrupted, and needs
 * over a second and 100 MB for 4 MB of brackets. The longest ACL that fits into 1 MB has fewer
 * values.
 */
export const MAX_JSON_VALUES = 250_000;

/**
 * Returns whether a text has more than {@link MAX_JSON_VALUES} values, without building them. An
 * empty array or object counts twice.
 */
export function hasTooManyValues(json: string): boolean {
  if (json.length <= MAX_JSON_VALUES) return false;
  let count = 1;
  let isInString = false;
  for (let at = 0; at < json.length && count <= MAX_JSON_VALUES; at++) {
    const char = json[at];
    if (char === '"') isInString = !isInString;
    else if (char === '\\') at++;
    else if (!isInString && (char === ',' || char === '[' || char === '{')) count++;
  }
  return count > MAX_JSON_VALUES;
}
