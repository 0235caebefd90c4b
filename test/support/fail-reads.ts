import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import type { TestContext } from 'node:test';

type Reads = Record<string, (...args: unknown[]) => unknown>;

/** Makes reads of matching paths fail until the test ends, as hidepid or a limit would. */
export function failReads(t: TestContext, paths: RegExp, code: string): void {
  const failing =
    (read: Reads[string]): Reads[string] =>
    (file, ...rest) => {
      if (paths.test(String(file))) throw Object.assign(new Error(`${code}: ${file}`), { code });
      return read(file, ...rest);
    };
  const [now, later] = [fs, fs.promises] as unknown as [Reads, Reads];
  for (const name of ['readFile', 'readdir', 'readlink']) {
    const read = failing(later[name]!);
    t.mock.method(later, name, async (...args: unknown[]) => read(...args));
    t.mock.method(now, `${name}Sync`, failing(now[`${name}Sync`]!));
  }
  syncBuiltinESMExports();
  t.after(() => {
    t.mock.restoreAll();
    syncBuiltinESMExports();
  });
}
