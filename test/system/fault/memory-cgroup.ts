import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { type Cgroup, cgroupsOf } from '../../../lib/cgroups.ts';

const FILES = {
  v1: { limit: 'memory.limit_in_bytes', events: 'memory.oom_control' },
  v2: { limit: 'memory.max', events: 'memory.events' },
} as const;

/** A test, or a benchmark that runs the cleanups at its end. */
type Owner = { after(cleanup: () => Promise<void>): void };

/** A separate cgroup whose processes share a small amount of memory. */
export class MemoryCgroup {
  readonly #group: Cgroup;

  private constructor(group: Cgroup) {
    this.#group = group;
  }

  /** The reason why no cgroup can be created here. False if it can. */
  static get skip(): string | false {
    if (process.platform !== 'linux' || process.getuid?.() !== 0) {
      return 'a cgroup with a memory limit needs Linux and root';
    }
    return parentGroup() === null ? 'the memory controller of cgroups cannot be used here' : false;
  }

  /**
   * Creates a cgroup with a limit in MiB. At the end of the test its processes are killed, and it
   * is removed.
   */
  static make(t: Owner, name: string, mib: number): MemoryCgroup {
    const parent = parentGroup();
    if (parent === null) throw new Error('no cgroup can be made here');
    const directory = path.join(parent.directory, `okapi-test-${process.pid}-${name}`);
    mkdirSync(directory);
    const group = new MemoryCgroup({ directory, version: parent.version });
    t.after(() => group.#remove());
    writeFileSync(path.join(directory, FILES[parent.version].limit), String(mib << 20));
    return group;
  }

  /** Returns the command that runs another one in this group, in the same process. */
  wrap(program: string, args: readonly string[]): readonly [string, readonly string[]] {
    const enter = `echo $$ > '${this.#group.directory}/cgroup.procs' && exec "$@"`;
    return ['sh', ['-c', enter, 'sh', program, ...args]];
  }

  get #pids(): readonly number[] {
    const text = readFileSync(path.join(this.#group.directory, 'cgroup.procs'), 'utf8');
    return text.split('\n').filter(Boolean).map(Number);
  }

  /** Number of processes that the kernel has killed in this group because of lack of memory. */
  get killedCount(): number {
    const { directory, version } = this.#group;
    const text = readFileSync(path.join(directory, FILES[version].events), 'utf8');
    return Number(/^oom_kill (\d+)$/m.exec(text)?.[1]);
  }

  async #remove(): Promise<void> {
    for (let attempt = 0; ; attempt++) {
      // The test may have left a server running. The kernel removes the process shortly after its
      // end.
      for (const pid of this.#pids) process.kill(pid, 'SIGKILL');
      try {
        rmdirSync(this.#group.directory);
        return;
      } catch (error) {
        if (attempt === 100) throw error;
        await delay(20);
      }
    }
  }
}

/**
 * Returns the innermost group in which this process can create others. With version 2 that group
 * must have no processes.
 */
function parentGroup(): Cgroup | null {
  const [cgroups = '', mounts = ''] = ['cgroup', 'mountinfo'].map((name) =>
    readFileSync(`/proc/self/${name}`, 'utf8'),
  );
  return cgroupsOf('memory', cgroups, mounts).find(canHaveChildren) ?? null;
}

function canHaveChildren({ directory, version }: Cgroup): boolean {
  if (spawnSync('test', ['-w', directory]).status !== 0) return false;
  if (version === 'v1') return existsSync(path.join(directory, FILES.v1.limit));
  const controllers = path.join(directory, 'cgroup.subtree_control');
  return (
    existsSync(controllers) && readFileSync(controllers, 'utf8').split(/\s/).includes('memory')
  );
}
