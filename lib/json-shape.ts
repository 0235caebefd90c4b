/** Checks that a value from JSON has the type `T`. */
export type Shape<T> = (value: unknown) => value is T;

/** The type that a shape checks. */
export type Shaped<S> = S extends Shape<infer T> ? Readonly<T> : never;

type Fields<T> = { readonly [K in keyof T]-?: Shape<T[K]> };

export const TEXT: Shape<string> = (value) => typeof value === 'string';
export const BOOLEAN: Shape<boolean> = (value) => typeof value === 'boolean';
export const NUMBER: Shape<number> = (value): value is number => Number.isFinite(value);
export const INTEGER: Shape<number> = (value): value is number => Number.isSafeInteger(value);

export function nullable<T>(shape: Shape<T>): Shape<T | null> {
  return (value) => value === null || shape(value);
}

export function listOf<T>(shape: Shape<T>): Shape<readonly T[]> {
  return (value): value is readonly T[] => Array.isArray(value) && value.every(shape);
}

/** Returns the shape of an object with any keys, whose values all have one shape. */
export function recordOf<T>(shape: Shape<T>): Shape<Readonly<Record<string, T>>> {
  return (value): value is Record<string, T> =>
    isObject(value) && Object.values(value).every(shape);
}

/** Returns the shape of an object with these fields. Further fields are permitted. */
export function objectOf<T, Optional = unknown>(
  fields: Fields<T>,
  optional?: Fields<Optional>,
): Shape<T & Partial<Optional>> {
  const entries = Object.entries<Shape<unknown>>(fields);
  const others = Object.entries<Shape<unknown>>(optional ?? {});
  return (value): value is T & Partial<Optional> =>
    isObject(value) &&
    entries.every(([key, is]) => is(value[key])) &&
    others.every(([key, is]) => value[key] === undefined || is(value[key]));
}

/** Parses JSON. Returns null if the text is no JSON, or has another shape. */
export function parseShaped<T>(text: string, shape: Shape<T>): T | null {
  try {
    const value: unknown = JSON.parse(text);
    return shape(value) ? value : null;
  } catch (error) {
    if (error instanceof SyntaxError) return null;
    throw error;
  }
}

/** Returns whether a value is an object, and no array. */
export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
