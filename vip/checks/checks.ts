import type { MonotonicClock } from '../../lib/clock.ts';
import type { Reading } from '../config/effective-priority.ts';
import type {
  FileCheck,
  ProcessCheck,
  ScriptCheck,
  TrackedCheck,
  Tracker,
} from '../config/model.ts';
import { settingsKey } from '../config/settings-key.ts';
import { definitionKey } from '../config/values/read-trackers.ts';
import { endText, isGoodCheck, type Programs } from '../programs.ts';
import { matchesProcess } from './matches-process.ts';
import type { Observer } from './observer.ts';
import { ProcessQuorum } from './process-quorum.ts';
import { Repeater } from './repeater.ts';
import { ScriptCounter } from './script-counter.ts';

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

/** Polling interval for files and interfaces, which are cheap to read. */
const LOOK_MS = 200;
/** Polling interval for the process list. */
const PROCESSES_MS = 1000;

/** Runs the checks of a configuration, and keeps their last results. */
export class Checks {
  readonly #ports: CheckPorts;
  readonly #onChange: (change: CheckChange) => void;
  #active: ReadonlyMap<string, ActiveCheck> = new Map();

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
    for (const name of interfaces) {
      add({ kind: 'interface', name }, LOOK_MS, () => this.#interfaceRound(name));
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

  #scriptRound(check: ScriptCheck): Round {
    const { name, command, timeoutMs } = check;
    const counter = new ScriptCounter(check);
    let status = 0;
    let wasExecutable = true;
    return (report, onDone) => {
      // With `init_fail` there is a result before the first run.
      report(counter.isGood, 'init_fail');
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
        counter.add(isGoodCheck(end));
        report(counter.isGood, endText(end));
        onDone();
      });
    };
  }

  #processRound(check: ProcessCheck): Round {
    const quorum = new ProcessQuorum(check);
    return this.#look(async (report) => {
      const processes = await this.#ports.observer.processes();
      const count = processes.filter((it) => matchesProcess(check, it)).length;
      report(quorum.add(this.#ports.clock.monotonicMs(), count), `${count} processes`);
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
