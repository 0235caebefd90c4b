import { readFile, symlink, writeFile } from 'node:fs/promises';
import { makeTempDir } from '../../../support/temp-dir.ts';
import { bash, runProgram, sh } from '../host/run-program.ts';

export type Image = {
  /** Folders with the files that `packLayer` writes, the lowest first. */
  readonly layers: readonly string[];
  /** The field `config` of an OCI image. */
  readonly config: object;
};

/** Returns the script that packs a folder as a layer. */
export function packLayer(root: string): string {
  return sh`tar -c --numeric-owner -C ${root} . | tee layer.tar | sha256sum | cut -c-64 >digest`;
}

/** Imports an image under a name into the cluster in a folder, in the format of `docker save`. */
export async function loadImage(
  { layers, config }: Image,
  { name, cluster }: { readonly name: string; readonly cluster: string },
): Promise<void> {
  const temp = await makeTempDir('image');
  const digests = await Promise.all(layers.map((it) => readFile(`${it}/digest`, 'utf8')));
  const rootfs = { type: 'layers', diff_ids: digests.map((it) => `sha256:${it.trim()}`) };
  const architecture = process.arch === 'x64' ? 'amd64' : process.arch;
  const files = {
    'config.json': { architecture, os: 'linux', config, rootfs },
    'manifest.json': [
      { Config: 'config.json', RepoTags: [name], Layers: layers.map((_, at) => `${at}.tar`) },
    ],
  };
  for (const [file, content] of Object.entries(files)) {
    await writeFile(`${temp.path}/${file}`, JSON.stringify(content));
  }
  await Promise.all(layers.map((it, at) => symlink(`${it}/layer.tar`, `${temp.path}/${at}.tar`)));
  const script = sh`tar -ch * | ctr -a ${cluster}/containerd.sock -n k8s.io images import -`;
  await runProgram(bash(script), { cwd: temp.path });
  await temp.remove();
}
