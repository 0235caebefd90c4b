import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';

/** What was measured, and where. All figures of a page have the same setting. */
export type Setting = {
  readonly commit: string;
  readonly node: string;
  readonly java: string;
  readonly apache: string;
  readonly processor: string;
  readonly fileSystem: string;
};

/** The values of the rounds, by the name that the benchmark gave to `record`. */
export type Samples = Readonly<Record<string, readonly number[]>>;

/** The sections that have been measured completely, by name. */
export type Results = {
  readonly setting: Setting;
  readonly sections: Readonly<
    Record<string, { readonly samples: Samples; readonly seconds: number }>
  >;
};

/** The command does not run, for the reason in the message. */
export class RefusalError extends Error {}

/** Returns null if there is no such file. */
export function readResults(file: string): Results | null {
  return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as Results) : null;
}

/** Replaces the file in one step, so that an interruption loses no earlier section. */
export function writeResults(file: string, results: Results): void {
  mkdirSync(path.dirname(file), { recursive: true });
  writeFileSync(`${file}.new`, JSON.stringify(results));
  renameSync(`${file}.new`, file);
}

/**
 * Returns the results to which a run in `setting` may add sections. Its commit may differ in
 * documents and tests, so that a broken benchmark can be fixed without repeating the others.
 *
 * @throws RefusalError if `earlier` is of another product, machine or version
 */
export function continued(
  earlier: Results | null,
  setting: Setting,
  changedSince: (commit: string) => readonly string[],
): Results {
  if (earlier === null) return { setting, sections: {} };
  checkRenderable(earlier.setting.commit, changedSince(earlier.setting.commit));
  for (const key of Object.keys(setting) as (keyof Setting)[]) {
    if (key === 'commit' || earlier.setting[key] === setting[key]) continue;
    throw new RefusalError(
      `the results cannot be completed: their ${key} is ${earlier.setting[key]}, not ${setting[key]}; ` +
        'return to that, or measure everything without --only and --resume',
    );
  }
  return { ...earlier, setting };
}

/**
 * Checks that figures of `commit` still describe a tree in which `changedFiles` differ from it.
 *
 * @throws RefusalError if more than documents and tests differ
 */
export function checkRenderable(commit: string, changedFiles: readonly string[]): void {
  const changed = changedFiles.find((file) => !/^(docs|test)\/|\.md$/.test(file));
  if (changed === undefined) return;
  throw new RefusalError(
    `the results are out of date: ${changed} has changed since ${commit}; measure again`,
  );
}

/** Collects the lines that `record` has written. */
export function parseSamples(text: string): Samples {
  const samples: Record<string, number[]> = {};
  for (const line of text.split('\n').filter((it) => it !== '')) {
    const [name, value] = JSON.parse(line) as [string, number | null];
    if (value === null) throw new Error(`a value of ${name} is not a number`);
    samples[name] = [...(samples[name] ?? []), value];
  }
  return samples;
}
