export type Method = (...args: never[]) => unknown;

/** Replaces a method of an object or a prototype by `call`. Returns a function that undoes it. */
export function wrap<K extends string, T extends Record<K, Method>>(
  object: T,
  method: K,
  call: (args: Parameters<T[K]>, original: () => unknown, self: T) => unknown,
): () => void {
  const original = object[method];
  function wrapped(this: T | undefined, ...args: Parameters<T[K]>): unknown {
    const self = this ?? object;
    return call(args, () => Reflect.apply(original, self, args), self);
  }
  Object.assign(object, { [method]: wrapped });
  return () => {
    object[method] = original;
  };
}

/** Calls `note` with each result of an asynchronous method, before its caller gets it. */
export function after<K extends string, T extends Record<K, Method>>(
  object: T,
  method: K,
  note: (result: Awaited<ReturnType<T[K]>>, ...args: Parameters<T[K]>) => void,
): void {
  wrap(object, method, (args, original) => {
    const promise = original() as Promise<Awaited<ReturnType<T[K]>>>;
    promise.then(
      (result) => note(result, ...args),
      () => {},
    );
    return promise;
  });
}
