import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import type { Socket } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { unlessThrown } from '../../../../lib/error-code.ts';
import { isRunning } from '../../../../lib/io/is-running.ts';
import { ifGoneOrHidden } from '../../../../lib/io/proc-errors.ts';

/** How the processes of a program are recognized. */
export type FamilyMarks = {
  /** The program's process; null if it is not known. */
  readonly pid: number | null;
  /** Name of an environment variable that only the program and its descendants have. */
  readonly variable: string;
  /** The {@link openFileOf} that only they have as {@link FAMILY_FD}; '' if there is none. */
  readonly socket: string;
};

/** Scripts use the descriptors up to 9, and Node.js passes on none of its caller's up to 15. */
export const FAMILY_FD = 15;

type ProcessRow = {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  /** Tells a process from a later one with the same id. */
  readonly start: string;
};

/** Interval at which the end of processes that are not our children is checked. */
export const POLL_MS = 20;
/** A process in an uninterruptible system call outlasts SIGKILL, but runs no more code. */
const KILL_ROUNDS = 50;
/** The pause between two samples of the children: `factor` times what the last one has taken. */
const SAMPLE_PAUSE = { factor: 100, minMs: 100, maxMs: 1000 } as const;
/** `ps` blocks this process, and so delays a signal that is due. */
const PS_TIMEOUT = { maxMs: 2000, minMs: 100 } as const;
/** The start of a process that could not be read yet. */
const ANY_START = '';
const HAS_CHILD_LISTS = existsSync('/proc/thread-self/children');

/**
 * A program and the processes that it has started: its descendants, its process group if it leads
 * one, and on Linux all processes that have inherited a variable or a socket.
 *
 * No method throws. While the processes cannot be listed, signals go to the group and to the known
 * processes, and the family does not count as ended. Read errors are ignored only for details on
 * which that does not depend.
 */
export class ProcessTree {
  readonly #marks: FamilyMarks;
  /** Start of each process that was found, by id. It remains a member when its parent ends. */
  readonly #known = new Map<number, string>();
  /** Null once the system can give the program's id to another group. */
  #group: number | null;
  /** Whether a known process has ended since the last search. */
  #hasShrunk = false;
  #failure: Error | null = null;
  #killAtMs = Number.POSITIVE_INFINITY;

  /** The program must still be running, or not yet reaped, until `follow` is called. */
  constructor(marks: FamilyMarks) {
    this.#marks = marks;
    this.#group = marks.pid;
    if (marks.pid !== null) this.#known.set(marks.pid, ANY_START);
  }

  /** Why the last search has failed; null if it has not. */
  get failure(): Error | null {
    return this.#failure;
  }

  /** Announces when SIGKILL is due, so that a `ps` that hangs is given up by then. */
  expectKillIn(delayMs: number): void {
    this.#killAtMs = performance.now() + delayMs;
  }

  /** Samples the children from now on, because an orphan without a mark cannot be found. */
  follow(): void {
    const startMs = performance.now();
    try {
      const rows = HAS_CHILD_LISTS ? null : this.#list();
      this.#forgetEnded(rows);
      // The iteration also visits what it adds.
      for (const pid of this.#known.keys()) {
        const children = rows?.filter(({ parent }) => parent === pid) ?? listChildren(pid);
        for (const child of children) this.#known.set(child.pid, child.start);
      }
    } catch {
      // A failure to list processes must not end the program. The next sample tries again.
    }
    const { factor, minMs, maxMs } = SAMPLE_PAUSE;
    const pauseMs = Math.min(maxMs, Math.max(minMs, factor * (performance.now() - startMs)));
    setTimeout(() => this.follow(), pauseMs).unref();
  }

  /** Sends a signal once to each process. Returns whether there may have been any. */
  signal(name: NodeJS.Signals): boolean {
    const members = this.#members();
    const pid = this.#group;
    // A signal to the group also reaches a process that was forked after the listing.
    const hasGroup = pid !== null && send(-pid, name);
    const others = members.filter(({ group }) => !hasGroup || group !== pid);
    const reached = others.filter((member) => send(member.pid, name));
    return reached.length > 0 || others.length < members.length || this.#failure !== null;
  }

  /** Sends a signal to the processes that the keys of this process's terminal do not reach. */
  signalBackground(name: NodeJS.Signals): void {
    const ownGroup = unlessThrown(() => listProcesses(process.pid), [])[0]?.group;
    for (const { pid, group } of this.#members()) if (group !== ownGroup) send(pid, name);
  }

  /**
   * Returns the ids of running processes; none only if all have ended, or with a `failure`. It
   * searches the machine's processes only if one that it knows has ended, so it is cheap.
   */
  running(): readonly number[] {
    try {
      this.#forgetEnded(null);
    } catch (error) {
      this.#failure = error as Error;
    }
    if (this.#known.size === 0 || this.#hasShrunk || this.#failure !== null) {
      this.#hasShrunk = false;
      // A search misses the child of a process that forks and ends meanwhile.
      if (this.#members().length === 0) this.#members();
    }
    return [...this.#known.keys()];
  }

  /** Sends SIGKILL until no process is left. */
  async kill(): Promise<void> {
    for (let round = 0; round < KILL_ROUNDS && this.signal('SIGKILL'); round++) {
      // The known processes have their signal, so the search for others can take its time.
      this.#killAtMs = Number.POSITIVE_INFINITY;
      // The first repetition is for processes that were forked meanwhile, and must not wait.
      if (round > 0) await pause(POLL_MS);
    }
  }

  #list(only?: number): ProcessRow[] {
    const leftMs = Math.floor(this.#killAtMs - performance.now());
    return listProcesses(only, Math.min(PS_TIMEOUT.maxMs, Math.max(PS_TIMEOUT.minMs, leftMs)));
  }

  /** @param rows all processes, if they have just been listed */
  #forgetEnded(rows: readonly ProcessRow[] | null): void {
    for (const [pid, start] of this.#known) {
      const row = (rows ?? this.#list(pid)).find((it) => it.pid === pid);
      if (row !== undefined && start === ANY_START) this.#known.set(pid, row.start);
      else if (row === undefined ? !isHidden(pid) : row.start !== start) {
        this.#known.delete(pid);
        this.#hasShrunk = true;
      }
    }
  }

  #members(): ProcessRow[] {
    try {
      const members = this.#search();
      this.#failure = null;
      return members;
    } catch (error) {
      this.#failure = error as Error;
      for (const pid of this.#known.keys()) if (!isRunning(pid)) this.#known.delete(pid);
      if (this.#group !== null && !isRunning(-this.#group)) this.#group = null;
      return this.#knownBeyond([]);
    }
  }

  /** Returns the known processes that a listing lacks. Only the program's group is known. */
  #knownBeyond(rows: readonly ProcessRow[]): ProcessRow[] {
    return [...this.#known]
      .filter(([pid]) => !rows.some((row) => row.pid === pid))
      .map(([pid, start]) => ({ pid, start, parent: 0, group: pid === this.#group ? pid : 0 }));
  }

  #search(): ProcessRow[] {
    const rows = this.#list();
    this.#forgetEnded(rows);
    rows.push(...this.#knownBeyond(rows));
    const { variable, socket } = this.#marks;
    if (!this.#ownsGroup(rows)) this.#group = null;
    const members = rows.filter(
      ({ pid, group, start }) =>
        this.#known.get(pid) === start ||
        group === this.#group ||
        readProc(pid, 'environ').includes(`${variable}=`) ||
        (socket !== '' && openFileOf(pid, FAMILY_FD) === socket),
    );
    const found = new Set(members);
    this.#known.clear();
    // The iteration also visits what it adds.
    for (const { pid, start } of found) {
      this.#known.set(pid, start);
      for (const row of rows) if (row.parent === pid) found.add(row);
    }
    return [...found];
  }

  #ownsGroup(rows: readonly ProcessRow[]): boolean {
    const id = this.#group;
    if (id === null) return false;
    const leader = rows.find(({ pid }) => pid === id);
    if (leader !== undefined) return this.#known.get(id) === leader.start;
    return rows.some(({ group }) => group === id) || send(-id, 0);
  }
}

/** Returns why the processes of this machine cannot be listed; null if they can. */
export function whyNotListable(): string | null {
  try {
    listProcesses(process.pid);
    return null;
  } catch (error) {
    return (error as Error).message;
  }
}

/** Returns the id of a process, and on Linux its name, as in `4711 (sleep)`. */
export function describeProcess(pid: number): string {
  const name = unlessThrown(() => readProc(pid, 'comm'), '').trim();
  return name === '' ? String(pid) : `${pid} (${name})`;
}

/** Closes a socket, and returns its {@link openFileOf}. Node.js does not tell its descriptor. */
export function closeAndName(socket: Socket): string {
  const fds = unlessThrown(() => readdirSync('/proc/self/fd').map(Number), []);
  const list = (): string[] => fds.map((fd) => openFileOf(process.pid, fd));
  const before = list();
  socket.destroy();
  const after = list();
  return before.find((it) => it.startsWith('socket:') && !after.includes(it)) ?? '';
}

/** Returns what a descriptor refers to, as in `socket:[4711]`; '' if that cannot be read. */
function openFileOf(pid: number, fd: number): string {
  return unlessThrown(() => readlinkSync(`/proc/${pid}/fd/${fd}`), '');
}

/** Whether a process exists that /proc does not show, as with hidepid after `sudo`. */
function isHidden(pid: number): boolean {
  return existsSync('/proc/self/stat') && readProc(pid, 'stat') === '' && isRunning(pid);
}

/** Returns whether the keys of the terminal send their signals to this process's group. */
export function isInForeground(): boolean {
  const [, , group, , , foregroundGroup] = unlessThrown(() => statFields(process.pid), []);
  return group === foregroundGroup;
}

/** Lists all processes, or the one with the id `only`, without zombies. Throws if it cannot. */
function listProcesses(only?: number, timeoutMs: number = PS_TIMEOUT.maxMs): ProcessRow[] {
  if (!existsSync('/proc/self/stat')) {
    return listByPs(timeoutMs).filter(({ pid }) => only === undefined || pid === only);
  }
  const pids = only === undefined ? readdirSync('/proc').map(Number).filter(Boolean) : [only];
  return pids.flatMap((pid) => {
    const fields = statFields(pid);
    const [state, parent, group] = fields;
    const [threadCount, start] = [fields[17], fields[19]];
    if (start === undefined || (state === 'Z' && threadCount === '1')) return [];
    return [{ pid, parent: Number(parent), group: Number(group), start }];
  });
}

/** Linux lists the children of each thread. Returns none if the process has ended. */
function listChildren(pid: number): ProcessRow[] {
  try {
    return readdirSync(`/proc/${pid}/task`)
      .flatMap((thread) => readProc(pid, `task/${thread}/children`).match(/\d+/g) ?? [])
      .flatMap((child) => listProcesses(Number(child)));
  } catch {
    return [];
  }
}

function listByPs(timeoutMs: number): ProcessRow[] {
  const columns = ['pid=', 'ppid=', 'pgid=', 'stat=', 'lstart='].flatMap((it) => ['-o', it]);
  const { error, status, signal, stdout } = spawnSync('ps', ['-A', ...columns], {
    encoding: 'latin1',
    timeout: timeoutMs,
    killSignal: 'SIGKILL',
    maxBuffer: Number.POSITIVE_INFINITY,
  });
  if (error !== undefined || status !== 0) {
    const code = (error as NodeJS.ErrnoException | undefined)?.code;
    throw new Error(`ps fails with ${code ?? signal ?? `exit code ${status}`}`);
  }
  const lines = stdout.split('\n');
  if (!lines.some((line) => Number.parseInt(line, 10) === process.pid)) {
    throw new Error('ps does not list all processes');
  }
  return lines.flatMap((line) => {
    const [pid, parent, group, state, ...start] = line.trim().split(/\s+/);
    if (state === undefined || state.startsWith('Z')) return [];
    return [{ pid: Number(pid), parent: Number(parent), group: Number(group), start: `${start}` }];
  });
}

/** Returns the fields of /proc/PID/stat that follow the command name. */
function statFields(pid: number): string[] {
  const stat = readProc(pid, 'stat');
  return stat === '' ? [] : stat.slice(stat.lastIndexOf(')') + 2).split(' ');
}

/** Returns '' if the process has ended or belongs to another user, and without /proc. */
function readProc(pid: number, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'latin1');
  } catch (error) {
    return ifGoneOrHidden('')(error);
  }
}

/** Returns false if the process or group is gone, or belongs to another user. */
function send(pid: number, name: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(pid, name);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    return code !== 'ESRCH' && code !== 'EPERM';
  }
}
