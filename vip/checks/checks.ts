import path from 'node:path';
import type { MonotonicClock, Timer } from '../../lib/clock.ts';
import type { Reading } from '../config/effective-priority.ts';
import {
  type FileCheck,
  type ProcessCheck,
  type ScriptCheck,
  settingsKey,
  type TrackedCheck,
  type Tracker,
} from '../config/model.ts';
import { definitionKey } from '../config/values/read-trackers.ts';
import { endText, isGoodCheck, type Programs } from '../programs.ts';
import type { Observer, ProcessFacts } from './observer.ts';

export type CheckPorts = {
  readonly clock: MonotonicClock;
  readonly programs: Programs;
  readonly observer: Observer;
  readonly log: (line: string) => void;
};

/** Result of a check that differs from the one before. */
export type CheckChange = {
  readonly kind: Tracker['kind'];
  readonly name: string;
  readonly reading: Reading;
  /** Description of the result. */
  readonly detail: string;
};

/** Reports what was found last. A null reading decides nothing yet. */
type Report = (reading: Reading | null, detail: string) => void;

/** One round of a check. `onDone` follows the report. */
type Round = (report: Report, onDone: () => void) => void;

type ActiveCheck = Pick<Tracker, 'kind' | 'name'> & {
  /** Its settings, to compare them after a reload. */
  readonly settings: string;
  readonly repeater: Repeater;
  reading: Reading | null;
  /** What was found when `reading` changed last. */
  detail: string;
};

/** Length to which the kernel cuts the name of a process. */
const MAX_NAME_LENGTH = 15;

/** Polling interval for files and interfaces, which are cheap to read. */
const LOOK_MS = 200;
/** Number of interfaces that are looked at in that time, on average. */
const POLLED_INTERFACES = 4;
const WATCHED_LOOK_MS = 3000;
/** Polling interval for the process list. */
const PROCESSES_MS = 1000;

/** Runs the checks of a configuration, and keeps their last results. */
export class Checks {
  readonly #ports: CheckPorts;
  readonly #onChange: (change: CheckChange) => void;
  #active: ReadonlyMap<string, ActiveCheck> = new Map();
  #endWatch: (() => void) | undefined;

  /** @param onChange called after `readingOf` has changed */
  constructor(ports: CheckPorts, onChange: (change: CheckChange) => void) {
    this.#ports = ports;
    this.#onChange = onChange;
  }

  /**
   * Runs these checks from now on. Those that ran before with the same settings keep their results.
   *
   * @param interfaces names of the interfaces that are tracked
   */
  replace(checks: readonly TrackedCheck[], interfaces: readonly string[]): void {
    const before = this.#active;
    const active = new Map<string, ActiveCheck>();
    const started: ActiveCheck[] = [];
    const add = (
      check: Pick<Tracker, 'kind' | 'name'>,
      intervalMs: number,
      makeRound: () => Round,
    ): void => {
      const key = definitionKey(check);
      // Several instances can track the same interface.
      if (active.has(key)) return;
      const settings = settingsKey(check);
      const known = before.get(key);
      if (known?.settings === settings) {
        active.set(key, known);
        return;
      }
      const created = this.#create(check, { settings, intervalMs, round: makeRound() });
      active.set(key, created);
      started.push(created);
    };
    for (const check of checks) {
      if (check.kind === 'script') add(check, check.intervalMs, () => this.#scriptRound(check));
      else if (check.kind === 'file') add(check, LOOK_MS, () => this.#fileRound(check));
      else add(check, PROCESSES_MS, () => this.#processRound(check));
    }
    const lookMs = this.#watchInterfaces(interfaces);
    for (const name of interfaces) {
      add({ kind: 'interface', name }, lookMs, () => this.#interfaceRound(name));
    }
    this.#active = active;
    const kept = new Set(active.values());
    for (const check of before.values()) if (!kept.has(check)) check.repeater.stop();
    for (const { repeater } of started) repeater.start();
  }

  /**
   * Returns the last result of what a tracker watches; null if there is none yet, and undefined if
   * it is not checked.
   */
  readingOf(tracker: Pick<Tracker, 'kind' | 'name'>): Reading | null | undefined {
    return this.#active.get(definitionKey(tracker))?.reading;
  }

  /** Describes the failure of a tracked object; null if it is healthy. */
  problemOf({ isReversed, ...tracker }: Tracker): string | null {
    const check = this.#active.get(definitionKey(tracker));
    if (typeof check?.reading !== 'boolean' || check.reading !== isReversed) return null;
    return `${tracker.name}: ${check.detail}`;
  }

  /** Returns the last results. */
  get results(): readonly Pick<CheckChange, 'kind' | 'name' | 'reading'>[] {
    return [...this.#active.values()].flatMap(({ kind, name, reading }) =>
      reading === null ? [] : [{ kind, name, reading }],
    );
  }

  stop(): void {
    for (const { repeater } of this.#active.values()) repeater.stop();
    this.#active = new Map();
    this.#endWatch?.();
  }

  /** With many trackers, watches the interfaces and polls less. Returns the interval of the polls. */
  #watchInterfaces(tracked: readonly string[]): number {
    if (tracked.length <= POLLED_INTERFACES) return LOOK_MS;
    this.#endWatch ??= this.#ports.observer.watchInterfaces?.((names) => {
      const keys = names?.map((name) => definitionKey({ kind: 'interface', name }));
      for (const key of new Set(keys ?? this.#active.keys())) {
        const check = this.#active.get(key);
        if (check?.kind === 'interface') check.repeater.hurry();
      }
    });
    if (this.#endWatch === undefined) return LOOK_MS;
    return Math.max(WATCHED_LOOK_MS, (LOOK_MS * new Set(tracked).size) / POLLED_INTERFACES);
  }

  #create(
    { kind, name }: Pick<Tracker, 'kind' | 'name'>,
    options: { readonly settings: string; readonly intervalMs: number; readonly round: Round },
  ): ActiveCheck {
    const { settings, intervalMs, round } = options;
    const report: Report = (reading, detail) => {
      if (reading === null || reading === check.reading) return;
      check.reading = reading;
      check.detail = detail;
      // Another check may have taken its place in the meantime.
      if (this.#active.get(definitionKey({ kind, name })) !== check) return;
      this.#onChange({ kind, name, reading, detail });
    };
    const repeater = new Repeater(this.#ports.clock, intervalMs, (onDone) => round(report, onDone));
    const check: ActiveCheck = { kind, name, settings, repeater, reading: null, detail: '' };
    return check;
  }

  /**
   * `fall` failures in a row make a `vrrp_script` bad, and `rise` successes in a row make it good
   * again. Without `init_fail`, the first result counts at once.
   */
  #scriptRound({ name, command, timeoutMs, fall, rise, initFail }: ScriptCheck): Round {
    let isGood = initFail ? false : null;
    /** Number of results in a row that speak against `isGood`. */
    let contraryCount = 0;
    let status = 0;
    let wasExecutable = true;
    return (report, onDone) => {
      // With `init_fail` there is a result before the first run.
      report(isGood, 'init_fail');
      this.#ports.programs.run(command, { timeoutMs }, (end) => {
        // keepalived's words, before `fall` and `rise` count.
        if (end.kind === 'exit' && end.status !== status) {
          status = end.status;
          this.#ports.log(`Script \`${name}\` now returning ${status}`);
        }
        if (end.kind === 'unexecutable' && wasExecutable) {
          this.#ports.log(`Script \`${name}\` cannot start, and counts as good: ${end.reason}`);
        }
        wasExecutable = end.kind !== 'unexecutable';
        const hasSucceeded = isGoodCheck(end);
        contraryCount += 1;
        if (isGood === null || hasSucceeded === isGood || contraryCount >= (isGood ? fall : rise)) {
          isGood = hasSucceeded;
          contraryCount = 0;
        }
        report(isGood, endText(end));
        onDone();
      });
    };
  }

  /** A change counts only after its delay, so that a restart of the program moves nothing. */
  #processRound(check: ProcessCheck): Round {
    let isGood: boolean | null = null;
    /** Time since which the number of processes has spoken against `isGood`; else null. */
    let contrarySinceMs: number | null = null;
    return this.#look(async (report) => {
      const processes = await this.#ports.observer.processes();
      const count = processes.filter((it) => matchesProcess(check, it)).length;
      const isWithin = count >= check.quorum && count <= check.quorumMax;
      const delayMs = isWithin ? check.forkDelayMs : check.terminateDelayMs;
      const nowMs = this.#ports.clock.monotonicMs();
      contrarySinceMs ??= nowMs;
      if (isGood === null || isWithin === isGood || nowMs - contrarySinceMs >= delayMs) {
        isGood = isWithin;
        contrarySinceMs = null;
      }
      report(isGood, `${count} processes`);
    });
  }

  #fileRound({ path, initialValue, overwrites }: FileCheck): Round {
    const { observer } = this.#ports;
    let isNew = initialValue !== null;
    return this.#look(async (report) => {
      if (isNew) await observer.writeFile(path, `${initialValue}\n`, overwrites);
      isNew = false;
      const value = Number.parseInt((await observer.readFile(path)) ?? '', 10) || 0;
      report(value, `${path} contains ${value}`);
    });
  }

  #interfaceRound(name: string): Round {
    return this.#look(async (report) => {
      const isUp = await this.#ports.observer.isInterfaceUp(name);
      report(isUp, isUp ? 'up' : 'down');
    });
  }

  /** Returns a round that polls one tracked object. If that fails, the last result stays. */
  #look(look: (report: Report) => Promise<void>): Round {
    return (report, onDone) => void look(report).then(onDone, onDone);
  }
}

/** Returns whether a process is one of those that a `vrrp_track_process` counts. */
export function matchesProcess(
  check: Pick<ProcessCheck, 'process' | 'args' | 'match'>,
  { name, commandLine }: ProcessFacts,
): boolean {
  const [program = '', ...args] = commandLine;
  return matchesProgram(check.process, name, program) && matchesArgs(check, args);
}

function matchesProgram(wanted: string, name: string, program: string): boolean {
  // Two programs can have the same name in different folders. Programs such as nginx replace their
  // command line by a title, and then only the name is left.
  if (wanted.startsWith('/') && program.startsWith('/')) return program === wanted;
  const base = path.posix.basename(wanted);
  return name === base.slice(0, MAX_NAME_LENGTH) || path.posix.basename(program) === base;
}

function matchesArgs(
  { args: wanted, match }: Pick<ProcessCheck, 'args' | 'match'>,
  args: readonly string[],
): boolean {
  if (match === 'name') return true;
  if (match === 'exact' && args.length !== wanted.length) return false;
  return wanted.every((text, at) => {
    const isCut = match === 'partial' && at === wanted.length - 1;
    return isCut ? args[at]?.startsWith(text) === true : args[at] === text;
  });
}

/**
 * Repeats an action at a fixed interval, the first time at once, and never twice at the same time:
 * a turn that comes while the action still runs is left out.
 */
class Repeater {
  readonly #clock: MonotonicClock;
  readonly #intervalMs: number;
  readonly #act: (onDone: () => void) => void;
  #timer: Timer | null = null;
  #isStopped = false;
  #isHurried = false;

  /** @param act begins the action, and calls `onDone` when it has ended */
  constructor(clock: MonotonicClock, intervalMs: number, act: (onDone: () => void) => void) {
    this.#clock = clock;
    this.#intervalMs = intervalMs;
    this.#act = act;
  }

  start(): void {
    const startMs = this.#clock.monotonicMs();
    this.#timer = null;
    this.#isHurried = false;
    this.#act(() => {
      if (this.#isStopped) return;
      const takenMs = this.#clock.monotonicMs() - startMs;
      const turnCount = Math.max(1, Math.ceil(takenMs / this.#intervalMs));
      const delayMs = Math.max(0, turnCount * this.#intervalMs - takenMs);
      this.#timer = this.#clock.setTimer(this.#isHurried ? 0 : delayMs, () => this.start());
    });
  }

  /** Begins the action now, or as soon as it has ended. */
  hurry(): void {
    this.#isHurried = true;
    if (this.#timer === null) return;
    this.#timer.cancel();
    this.start();
  }

  /** Does not begin the action again. One that runs is not interrupted. */
  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }
}
