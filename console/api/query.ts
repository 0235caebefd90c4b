/** Parameters of an address, without undefined, null, false and ''. A list repeats its name. */
export type Params = Readonly<
  Record<string, string | number | boolean | null | undefined | readonly string[]>
>;

/** Returns `?a=b&c=d`, or the empty text. Slashes and colons stay readable. */
export function toQuery(params: Params): string {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(params)) {
    if (Array.isArray(value)) for (const item of value) query.append(name, item);
    else if (value !== undefined && value !== null && value !== false && value !== '') {
      query.set(name, String(value));
    }
  }
  const text = String(query).replaceAll('%2F', '/').replaceAll('%3A', ':');
  return text === '' ? '' : `?${text}`;
}
