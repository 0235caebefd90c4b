import { existsSync } from 'node:fs';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { CLONE } from './host/folders.ts';
import { SCENARIOS } from './scenarios/table.ts';
import type { Scenario } from './stage/run-scenario.ts';

export const USAGE: string = `usage: npm run k8s -- [scenario…] [options]
Starts a cluster, runs the scenarios (default: all), and removes the cluster.
  --keep           only starts a cluster with the image, and keeps it until Ctrl-C
  --kept           runs the scenarios on the kept cluster
  --load TAG       only builds the image okapi:TAG, and loads it into the kept cluster
  --clone DIR      takes image and chart from that clone; default: this one
  --set KEY=VALUE  a further value of the chart; can be repeated
scenarios: ${SCENARIOS.map(({ name }) => name).join(' ')}`;

export type Invocation = {
  readonly mode: 'help' | 'run' | 'keep' | 'kept' | 'load';
  readonly clone: string;
  /** Of the image of `clone`. */
  readonly tag: string;
  readonly scenarios: readonly Scenario[];
  readonly settings: readonly string[];
};

/** Reads the arguments of the process. Throws if they are wrong. */
export function readInvocation(): Invocation {
  const [flag, text] = [{ type: 'boolean' }, { type: 'string' }] as const;
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      help: flag,
      keep: flag,
      kept: flag,
      load: text,
      clone: text,
      set: { ...text, multiple: true },
    },
  });
  const [mode = 'run', other] = (['help', 'keep', 'kept', 'load'] as const).filter(
    (it) => it in values,
  );
  if (other !== undefined && mode !== 'help')
    throw new Error(`--${mode} and --${other} exclude each other`);
  if ((mode === 'keep' || mode === 'load') && (positionals.length > 0 || values.set)) {
    throw new Error(`--${mode} runs no scenario; run it afterwards, with --kept`);
  }
  // Several runs can share the kept cluster.
  const tag = values.load ?? (mode === 'kept' ? `dev-${process.pid}` : 'dev');
  if (!/^\w[\w.-]*$/.test(tag)) throw new Error(`--load: '${tag}' is no tag, such as dev`);
  const clone = path.resolve(process.env['INIT_CWD'] ?? '.', values.clone ?? CLONE);
  if (!existsSync(`${clone}/deploy/docker/Dockerfile`))
    throw new Error(`--clone: ${clone} is no clone of Okapi`);
  const named = positionals.map((name) => {
    const scenario = SCENARIOS.find((it) => it.name === name);
    if (scenario === undefined) throw new Error(`there is no scenario '${name}'`);
    return scenario;
  });
  const scenarios = named.length === 0 ? SCENARIOS : [...new Set(named)];
  return { mode, clone, tag, scenarios, settings: values.set ?? [] };
}
