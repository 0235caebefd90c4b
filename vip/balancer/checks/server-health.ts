import type { RealServer } from '../../config/model.ts';
import { CheckLoop, type CheckPorts } from './check-loop.ts';

/** The health checks of one real server. */
export class ServerHealth {
  readonly #loops: readonly CheckLoop[];
  readonly #before: boolean | null;

  /**
   * @param before whether the server counts as alive until each check has a result; null if the
   *   configuration decides
   * @param onChange called with the check that has found something else
   */
  constructor(
    checks: RealServer['checks'],
    options: { readonly before: boolean | null; readonly ports: CheckPorts },
    onChange: (loop: CheckLoop, what: 'result' | 'weight') => void,
  ) {
    this.#before = options.before;
    this.#loops = checks.map((check) => {
      const loop: CheckLoop = new CheckLoop(check, options.ports, (what) => onChange(loop, what));
      return loop;
    });
  }

  start(): void {
    for (const loop of this.#loops) loop.start();
  }

  stop(): void {
    for (const loop of this.#loops) loop.stop();
  }

  /** Whether each check has a result. */
  get isKnown(): boolean {
    return this.#loops.every(({ isGood }) => isGood !== null);
  }

  /** Whether all checks are good. */
  get isAlive(): boolean {
    return this.#loops.every(({ isGood, check }) => isGood ?? this.#before ?? !check.startsBad);
  }

  /** The check that excludes the server; null if none does. */
  get failed(): CheckLoop | null {
    return this.#loops.find(({ isGood }) => isGood === false) ?? null;
  }

  /** Returns the lowest weight that a check asks for, otherwise the one of the configuration. */
  weightOf({ weight }: Pick<RealServer, 'weight'>): number {
    const asked = this.#loops.map((loop) => loop.weight).filter((it) => it !== null);
    return asked.length === 0 ? weight : Math.min(...asked);
  }
}
