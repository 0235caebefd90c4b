import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';

export type Hierarchy = {
  readonly mountPoint: string;
  readonly type: string;
  readonly options: string;
};

/** Returns the mounted hierarchies, of either version of cgroups. */
export function readHierarchies(): readonly Hierarchy[] {
  return readFileSync('/proc/self/mounts', 'utf8')
    .split('\n')
    .map((line) => line.split(' '))
    .map(([, mountPoint = '', type = '', options = '']) => ({ mountPoint, type, options }))
    .filter((it) => /^cgroup2?$/.test(it.type) && it.mountPoint.startsWith('/sys/fs/cgroup'));
}

/** Returns the folders of a cgroup below that of this process, whose limits therefore apply. */
export function nestedCgroup(name: string): readonly string[] {
  const own = [...readFileSync('/proc/self/cgroup', 'utf8').matchAll(/^\d+:([^:,]*)[^:]*:(.*)$/gm)];
  return readHierarchies().map(({ mountPoint, type, options }) => {
    const controllers = type === 'cgroup2' ? [''] : options.split(',');
    const [, , parent] = own.find(([, controller]) => controllers.includes(controller!))!;
    return path.join(mountPoint, parent!, name);
  });
}

export function createCgroup(folder: string): void {
  mkdirSync(folder);
  // In version 1, a cpuset is empty at first, and accepts no process.
  for (const file of ['cpuset.cpus', 'cpuset.mems']) {
    const [own, parent] = [`${folder}/${file}`, `${path.dirname(folder)}/${file}`];
    if (existsSync(own) && existsSync(parent)) writeFileSync(own, readFileSync(parent));
  }
  // By default, all processes of the cluster together would have the weight of one other process.
  if (existsSync(`${folder}/cpu.shares`)) writeFileSync(`${folder}/cpu.shares`, '4096');
}

/** Removes a cgroup with those below it. Returns false while one of them has a process. */
export function removeCgroup(folder: string): boolean {
  if (!existsSync(folder)) return true;
  const children = readdirSync(folder, { withFileTypes: true }).filter((it) => it.isDirectory());
  if (!children.every(({ name }) => removeCgroup(`${folder}/${name}`))) return false;
  try {
    rmdirSync(folder);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EBUSY') return false;
    throw error;
  }
}
