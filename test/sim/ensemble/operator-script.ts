import { deepEqual, equal, match } from 'node:assert/strict';
import { create } from '../../support/vectors/requests.ts';
import { EnsembleScript } from '../../unit/server/ensemble-script.ts';
import { KeptWrites } from './checkers/kept-writes.ts';
import type { EnsembleOptions } from './ensemble.ts';
import type { SimMember, Volume } from './sim-member.ts';

export const ALONE = ['standalone server', 'ensemble of one'] as const;
export type Setup = (typeof ALONE)[number] | 'one of two' | 'member';

/** Three machines whose server lines and volumes an operator changes, under `KeptWrites`. */
export class OperatorScript {
  readonly script: EnsembleScript;
  readonly #kept = new KeptWrites();

  constructor(seed = 1, options: Partial<EnsembleOptions> = {}) {
    this.script = EnsembleScript.make({ hasFiles: true, ...options }, seed);
  }

  member(sid: number): SimMember {
    return this.script.ensemble.member(sid);
  }

  /** Starts or restarts servers. */
  start(setup: Setup, ...sids: readonly number[]): void {
    const { ensemble } = this.script;
    const all = ensemble.initialMembers.split('\n');
    for (const sid of sids) {
      const lines = {
        'standalone server': [],
        'ensemble of one': ['standaloneEnabled=false', all[sid - 1]!],
        'one of two': all.slice(0, 2),
        member: all,
      }[setup];
      this.kill(sid);
      this.member(sid).configure(ensemble.configOf(lines));
      this.member(sid).start();
    }
  }

  kill(...sids: readonly number[]): void {
    for (const sid of sids) this.member(sid).stop('kill');
  }

  /** Stops a server, and replaces its volume; by default, with an empty one. */
  mount(sid: number, volume: Volume = new OperatorScript().member(sid).copyVolume()): void {
    this.kill(sid);
    this.member(sid).mount(volume);
    this.#kept.forget(this.member(sid));
  }

  async run(ms: number): Promise<void> {
    await this.script.run(ms);
    this.#kept.check(this.script.ensemble.members);
  }

  serving(...sids: readonly number[]): Promise<void> {
    return this.script.until(() => sids.every((sid) => this.script.modeOf(sid) !== null));
  }

  /** Creates a znode, and lets the members record its commit. Returns false after an error. */
  async tryWrite(sid: number, path: string): Promise<boolean> {
    this.#kept.expect(path);
    const client = this.script.client(sid);
    const isDone =
      (await client.handshake()) !== null && (await client.errorOf(create(path))) === 0;
    await this.run(300);
    return isDone;
  }

  async write(sid: number, path: string): Promise<void> {
    await this.serving(sid);
    equal(await this.tryWrite(sid, path), true);
  }

  /** Waits until servers serve, and asserts their znodes. */
  async serve(paths: readonly string[], ...sids: readonly number[]): Promise<void> {
    await this.serving(...sids);
    for (const sid of sids) deepEqual(this.#kept.pathsOn(this.member(sid)), paths);
  }

  /** Asserts that servers do not serve for some time, and what `/readyz` says then. */
  async stayOut(why: RegExp, ...sids: readonly number[]): Promise<void> {
    const endMs = this.script.nowMs + 20_000;
    const serves = (): boolean => sids.some((sid) => this.script.modeOf(sid) !== null);
    await this.script.until(() => serves() || this.script.nowMs >= endMs);
    await this.run(0);
    equal(serves(), false, this.script.narrative.join('\n'));
    for (const sid of sids) match(this.member(sid).ops!.http.readiness()[0]!.problem ?? '', why);
  }
}
