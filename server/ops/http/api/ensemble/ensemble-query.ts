/** Checks of the parameters and bodies of the routes about members. All throw ApiError. */

import { isObject, type Shape } from '../../../../../lib/json-shape.ts';
import { ApiError } from '../../../../../subtree/api/api-error.ts';

/** Refuses parameters other than `names`, and repeated ones. */
export function expectParameters(query: URLSearchParams, names: readonly string[]): void {
  for (const name of query.keys()) {
    if (names.includes(name) && query.getAll(name).length === 1) continue;
    const remedy =
      names.length === 0 ? 'this route has none' : `use ${names.join(', ')}, each once`;
    throw badRequest(`the parameter ${quoted(name)} is unknown or repeated`, remedy);
  }
}

/** Returns a whole number; undefined if the parameter is absent. */
export function countIn(
  query: URLSearchParams,
  name: string,
  { min, max }: { readonly min: number; readonly max: number },
): number | undefined {
  const text = query.get(name);
  if (text === null) return undefined;
  if (/^\d{1,16}$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text);
  throw badRequest(`${name} is invalid`, `use a whole number from ${min} to ${max}`);
}

/** Returns a session id as servers print it. */
export function sessionIdOf(text: string | null | undefined, name: string): string {
  if (/^0x[0-9a-f]{1,16}$/i.test(text ?? '')) return `0x${BigInt(text!).toString(16)}`;
  throw badRequest(`${name} is not a session id`, 'use one such as 0x100001b5e2f0000');
}

/** Returns the fields of a body, each of which can be absent. */
export function fieldsOf<T>(
  body: unknown,
  shapes: { readonly [K in keyof T]: Shape<T[K]> },
): Partial<T> {
  const remedy = `send an object with ${Object.keys(shapes).join(', ')}; see docs/reference/http.md`;
  if (!isObject(body)) throw badRequest('the body is not an object', remedy);
  for (const [name, value] of Object.entries(body)) {
    if (Object.hasOwn(shapes, name) && shapes[name as keyof T](value)) continue;
    throw badRequest(`the field ${quoted(name)} is unknown or invalid`, remedy);
  }
  return body as Partial<T>;
}

export function badRequest(problem: string, remedy: string): ApiError {
  return new ApiError('BAD_REQUEST', problem, remedy);
}

function quoted(name: string): string {
  return JSON.stringify(name.slice(0, 40));
}
