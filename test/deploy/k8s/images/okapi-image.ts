import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { IGNORED, type Instruction, readStages } from '../../../support/dockerfile.ts';
import { CLONE } from '../host/folders.ts';
import { bash, runProgram, sh } from '../host/run-program.ts';
import { nodeRoot } from './base-images.ts';
import { cached } from './cache.ts';
import { type Image, packLayer } from './image.ts';
import { IMAGE_PATH, mountStage, parseCopy, stageScript } from './stage-script.ts';

/** Returns a folder with the files of a commit. */
export async function oldSources(commit: string, signal: AbortSignal): Promise<string> {
  // The same for all work trees of a repository.
  const command = ['git', 'rev-parse', '--path-format=absolute', '--git-common-dir'];
  const gitDir = (await runProgram(command, { cwd: CLONE })).trim();
  const script = sh`git --git-dir ${gitDir} -c tar.umask=022 archive ${commit} | tar -x`;
  return cached({ name: 'sources', script }, signal);
}

/**
 * Builds the image of a clone by executing its Dockerfile. It has two layers: the system up to the
 * first COPY, which rarely changes, and the rest.
 */
export async function okapiImage(clone: string, signal: AbortSignal): Promise<Image> {
  const dockerfile = await readFile(`${clone}/deploy/docker/Dockerfile`, 'utf8');
  const [build, image, ...more] = readStages(dockerfile);
  const version = /^ARG NODE_IMAGE=node:(\d+)/m.exec(dockerfile)?.[1];
  assert(
    build && image && more.length === 0 && version,
    'the Dockerfile has two stages on Node.js',
  );
  const base = await nodeRoot(version, signal);

  const firstCopy = image.findIndex(({ name }) => name === 'COPY');
  const systemSteps = [
    sh`cp -a ${base} root`,
    stageScript(image.slice(0, firstCopy), 'root'),
    packLayer('root'),
  ];
  const system = await cached({ name: 'system', script: systemSteps.join('\n') }, signal);

  const rest = image.filter(({ name }, at) => at >= firstCopy || name === 'WORKDIR');
  const steps = [
    await contextScript(clone, [...build, ...image]),
    mountStage({ root: 'build', lower: base }),
    stageScript(build, 'build'),
    mountStage({ root: 'image', lower: `${system}/root` }),
    stageScript(rest, 'image'),
    `if find image.changes -type c | grep .; then echo 'this layer cannot delete files'; exit 1; fi`,
    packLayer('image.changes'),
    'umount build image',
    'rm -r context build* image*',
  ];
  const okapi = await cached({ name: 'okapi', script: steps.join('\n') }, signal);
  return { layers: [system, okapi], config: configOf(image) };
}

/** Returns the script that fills the folder `context`. It contains a digest of the files. */
async function contextScript(clone: string, instructions: readonly Instruction[]): Promise<string> {
  const sources = instructions
    .filter(({ name }) => name === 'COPY')
    .map(({ text }) => parseCopy(text))
    .flatMap(({ from, sources }) => (from === 'context' ? sources : []));
  const pack = sh`tar -c -C ${clone} --sort=name --mtime=2020-01-01 --owner=0 --group=0 \
    --hard-dereference ${[...IGNORED].map((it) => `--exclude=${it}`)} ${sources}`;
  const digest = await runProgram(bash(`${pack} | sha256sum`));
  return `# ${digest}\nmkdir context\n${pack} | tar -x -C context`;
}

function configOf(stage: readonly Instruction[]): object {
  const last = (name: string): string | undefined => stage.findLast((it) => it.name === name)?.text;
  const list = (name: string): string[] => JSON.parse(last(name) ?? '[]');
  return {
    Env: [IMAGE_PATH, ...(last('ENV')?.split(' ') ?? [])],
    WorkingDir: last('WORKDIR'),
    Entrypoint: list('ENTRYPOINT'),
    Cmd: list('CMD'),
    Volumes: Object.fromEntries(list('VOLUME').map((folder) => [folder, {}])),
  };
}
