/** Renders the chart with Helm. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cp, mkdir, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import path from 'node:path';
import { type ProgramResult, runProgram } from '../../support/program.ts';

const { parseAllDocuments } = createRequire(import.meta.url)('yaml');

export const CLONE: string = path.resolve(import.meta.dirname, '../../../..');
export const DEPLOY: string = path.join(CLONE, 'deploy');

export type Manifest = ReturnType<typeof JSON.parse>;
export type Manifests = {
  readonly all: Manifest[];
  named(kind: string, name?: string): Manifest;
  /** The first StatefulSet, its pod, and the container of the server. */
  readonly set: Manifest;
  readonly pod: Manifest;
  readonly container: Manifest;
  /** The text of the members' `liveConfigFile`; empty if they have none. */
  readonly liveConfig: string;
};
export type HelmOptions = { chart?: string; release?: string; args?: readonly string[] };

export function skipWithoutHelm(): string | false {
  const isThere = spawnSync('helm', ['version']).status === 0;
  return isThere || process.env['CI'] === 'true' ? false : 'helm is not installed';
}

/** @param values as for `--set`, or the content of a file */
export async function helm(
  values: string | object,
  options: HelmOptions = {},
): Promise<ProgramResult> {
  const { chart = `${DEPLOY}/helm`, release = 'zookeeper' } = options;
  const given = typeof values === 'string' ? ['--set', values] : ['--values', '-'];
  const args = ['template', release, chart, ...(options.args ?? []), ...given];
  const input = JSON.stringify(values);
  const result = await runProgram({ command: 'helm', args, input, timeoutMs: 60_000 });
  return { ...result, stderr: result.stderr.replace(/^.*found symbolic link in path.*\n/gm, '') };
}

export function manifestsOf(text: string): Manifests {
  const all: Manifest[] = parseAllDocuments(text).map((it: Manifest) => {
    assert.deepEqual(it.errors, []);
    return it.toJS();
  });
  const named = (kind: string, name = 'zookeeper'): Manifest =>
    all.find((it) => it.kind === kind && it.metadata.name === name);
  const set = all.find((it) => it.kind === 'StatefulSet');
  const pod = set.spec.template.spec;
  const liveConfig = named('ConfigMap', `${set.metadata.name}-settings`)?.data['zoo.cfg'] ?? '';
  return { all, named, set, pod, container: pod.containers[0], liveConfig };
}

export async function render(values: string | object, options?: HelmOptions): Promise<Manifests> {
  const { exitCode, stdout, stderr } = await helm(values, options);
  assert.equal(exitCode, 0, stderr);
  return manifestsOf(stdout);
}

/** Writes the chart of an application, whose ConfigMap has the address of each alias. */
export async function writeParent(
  folder: string,
  aliases: readonly string[],
  source: string = `${DEPLOY}/helm`,
): Promise<string> {
  await cp(source, `${folder}/charts/okapi`, { recursive: true, dereference: true });
  const dependencies = aliases.map((alias) => ({ name: 'okapi', version: '*', alias }));
  const chart = { apiVersion: 'v2', name: 'shop', version: '1.0.0', dependencies };
  await writeFile(`${folder}/Chart.yaml`, JSON.stringify(chart));
  const data = aliases.map((it) => `  ${it}: {{ include "okapi.connectString" .Subcharts.${it} }}`);
  const lines = ['apiVersion: v1', 'kind: ConfigMap', 'metadata: { name: shop }', 'data:', ...data];
  await mkdir(`${folder}/templates`);
  await writeFile(`${folder}/templates/addresses.yaml`, lines.join('\n'));
  return folder;
}
