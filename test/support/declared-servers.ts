import { spawn } from 'node:child_process';
import { rename, rm, writeFile } from 'node:fs/promises';
import type { TestContext } from 'node:test';
import { QuorumConfig } from '../../election/membership/quorum-config.ts';
import { type MemberReport, parseMemberReport } from '../../health/member-report.ts';
import { withSlashes } from '../../lib/file-path.ts';
import { ChildHandle } from './child-handle.ts';
import { type Layout, layOut } from './ensemble-base.ts';
import { fourLetterWord } from './four-letter-word.ts';
import { OKAPI_MAIN } from './okapi-server.ts';
import { makeTempDir } from './temp-dir.ts';
import { until } from './until.ts';

const IDS = [1, 2, 3, 4, 5, 6, 7, 8, 9];

/** Nine possible servers whose `declaredSize` is in a file. None runs at first. */
export class DeclaredServers {
  readonly directory: string;
  readonly #layouts: readonly Layout[];
  readonly #children: Map<number, ChildHandle> = new Map();

  private constructor(directory: string, layouts: readonly Layout[]) {
    this.directory = directory;
    this.#layouts = layouts;
  }

  /** @param lines further lines of zoo.cfg, in which `%` is the folder of the server */
  static async make(t: TestContext, lines: readonly string[] = []): Promise<DeclaredServers> {
    const temp = await makeTempDir('declared');
    const directory = withSlashes(temp.path);
    const layouts = await Promise.all(IDS.map((id) => layOut(id, `${directory}/${id}`)));
    const servers = new DeclaredServers(directory, layouts);
    t.after(async () => {
      for (const child of servers.#children.values()) await child.end();
      await temp.remove();
    });
    const all = ['dataDir=%', 'tickTime=500', 'initLimit=60', 'syncLimit=30', ...lines];
    all.push(`declaredSize=${directory}/size`);
    for (const { sid, line } of layouts) all.push(`server.${sid}=${line};${servers.address(sid)}`);
    for (const { sid, dataDir } of layouts) {
      await writeFile(servers.configFile(sid), all.join('\n').replaceAll('%', dataDir));
    }
    return servers;
  }

  address(id: number): string {
    return `127.0.0.1:${this.#layouts[id - 1]!.ports.client}`;
  }

  configFile(id: number): string {
    return `${this.directory}/${id}.cfg`;
  }

  child(id: number): ChildHandle {
    return this.#children.get(id)!;
  }

  async emptyVolume(id: number): Promise<void> {
    const { dataDir, ports } = this.#layouts[id - 1]!;
    await rm(dataDir, { recursive: true, force: true });
    await layOut(id, dataDir, ports);
  }

  async declare(size: number | string): Promise<void> {
    await writeFile(`${this.directory}/size.new`, `${size}\n`);
    await rename(`${this.directory}/size.new`, `${this.directory}/size`);
  }

  start(...ids: readonly number[]): void {
    for (const id of ids) {
      const args = [OKAPI_MAIN, 'server', this.configFile(id)];
      this.#children.set(id, new ChildHandle(spawn(process.execPath, args)));
    }
  }

  /** Signals all of these servers at once, and resolves when they have ended. */
  async end(signal: NodeJS.Signals, ...ids: readonly number[]): Promise<void> {
    for (const id of ids) process.kill(this.child(id).pid, signal);
    await until(
      () => ids.every((id) => this.child(id).ended),
      () => this.#logs,
    );
  }

  /** Resolves when these servers are the voters, and serve. */
  async untilVoters(...ids: readonly number[]): Promise<void> {
    for (const id of ids) {
      await this.#untilReport(id, ({ mode, members, waitsFor }) => {
        const voters = [...QuorumConfig.parse(members).voters];
        return mode !== null && waitsFor === undefined && `${voters}` === `${ids}`;
      });
    }
  }

  untilWaits(id: number, reason: RegExp): Promise<void> {
    return this.#untilReport(id, ({ waitsFor }) => reason.test(waitsFor ?? ''));
  }

  async #untilReport(id: number, isSo: (report: MemberReport) => boolean): Promise<void> {
    let text = '';
    await until(
      async () => {
        text = await fourLetterWord(this.#layouts[id - 1]!.ports.client, 'memb').catch(String);
        const report = parseMemberReport(text);
        return report !== null && isSo(report);
      },
      () => `server ${id} reports ${text}\n${this.#logs}`,
    );
  }

  get #logs(): string {
    return [...this.#children].map(([id, { log }]) => `${id}: ${log.slice(-2000)}`).join('\n');
  }
}
