/** Translates the instructions of a Dockerfile into a script of bash. */
import path from 'node:path';
import type { Instruction } from '../../../support/dockerfile.ts';
import { sh } from '../host/run-program.ts';
import { CACHE } from './cache.ts';

export const IMAGE_PATH = 'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
/** Instructions that change no file. */
const DESCRIPTIVE = [
  'FROM',
  'VOLUME',
  'EXPOSE',
  'HEALTHCHECK',
  'ENTRYPOINT',
  'CMD',
  'LABEL',
  'ENV',
];

/** Returns the script that mounts a writable view of `lower` at `root`, with `ROOT.changes`. */
export function mountStage({ root, lower }: { root: string; lower: string }): string {
  return sh`
    mkdir ${root} ${root}.changes ${root}.work
    mount -t overlay -o lowerdir=${lower},upperdir=${root}.changes,workdir=${root}.work none ${root}`;
}

/**
 * Returns the script that executes instructions in the folder `root`. COPY reads from the folder
 * `context`, or from the one that has the name of an earlier stage.
 */
export function stageScript(instructions: readonly Instruction[], root: string): string {
  let workDir = '/';
  const lines = instructions.map(({ name, text }) => {
    if (name === 'RUN') return runScript(text, { root, workDir });
    if (name === 'COPY') return copyScript(text, { root, workDir });
    if (DESCRIPTIVE.includes(name)) return '';
    if (name !== 'WORKDIR') {
      throw new Error(`cannot build the image: ${name} is unknown; add it to stage-script.ts`);
    }
    workDir = path.resolve(workDir, text);
    return sh`mkdir -p ${root + workDir}`;
  });
  return lines.join('\n');
}

/** Splits the arguments of COPY. */
export function parseCopy(text: string): { from: string; sources: string[]; target: string } {
  const words = text.trim().split(/\s+/);
  const stage = /^--from=(.+)/.exec(words[0]!)?.[1];
  return {
    from: stage ?? 'context',
    sources: words.slice(stage ? 1 : 0, -1),
    target: words.at(-1)!,
  };
}

type Place = { readonly root: string; readonly workDir: string };

function copyScript(text: string, { root, workDir }: Place): string {
  const { from, sources, target } = parseCopy(text);
  const to = root + path.resolve(workDir, target);
  return sh`
    mkdir -p ${target.endsWith('/') ? to : path.dirname(to)}
    for source in ${sources.map((it) => path.join(from, it))}; do
      if [ -d "$source" ]; then cp -aT "$source" ${to}; else cp -a "$source" ${to}; fi
    done`;
}

/** npm uses the registry and the authorities of the machine, and a cache outside of the image. */
function runScript(command: string, { root, workDir }: Place): string {
  const npm = ['cache=/run/npm', 'prefer_offline=true', 'audit=false', 'update_notifier=false'];
  return sh`
    mount -t proc -o ro proc ${root}/proc
    mount -t tmpfs tmpfs ${root}/run
    mount --bind -o ro /etc/resolv.conf ${root}/etc/resolv.conf
    mkdir -p ${CACHE}/npm ${root}/run/npm
    mount --bind ${CACHE}/npm ${root}/run/npm
    cat "$(printenv NODE_EXTRA_CA_CERTS || echo /dev/null)" >${root}/run/ca.pem
    chroot ${root} /usr/bin/env -i -C ${workDir} ${IMAGE_PATH} HOME=/root \
      NODE_EXTRA_CA_CERTS=/run/ca.pem npm_config_registry="$(npm config get registry)" \
      ${npm.map((it) => `npm_config_${it}`)} sh -c ${command}
    umount -R ${root}/{proc,run,etc/resolv.conf}`;
}
