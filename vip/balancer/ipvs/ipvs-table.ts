import type { Tool, ToolResult } from '../../kernel/command-shell.ts';
import { IN_ORDER, type KernelTable, type SyncResult } from '../kernel-table.ts';
import type { Service } from '../service.ts';
import { type IpvsRules, ipvsChanges, ipvsRules, parseIpvsRules } from './ipvs-rules.ts';

/**
 * IPVS, which keepalived uses, too. Each change is one process of `ipvsadm -R`: a process that
 * stays open would not report the result of each line.
 */
export class IpvsTable implements KernelTable {
  readonly #ipvsadm: Tool;
  /** Rules that were last written to the kernel. */
  #wanted: IpvsRules = new Map();
  /** All virtual servers that this process has written. The rest belong to other programs. */
  readonly #owned = new Set<string>();
  /** What `ipvsadm` has printed after the last change. */
  #listed: string | null = null;

  constructor(ipvsadm: Tool) {
    this.#ipvsadm = ipvsadm;
  }

  differences(): readonly string[] {
    return [];
  }

  async sync(services: readonly Service[]): Promise<SyncResult> {
    const before = this.#wanted;
    const listed = this.#listed;
    const wanted = ipvsRules(services);
    const isSame = keyOf(wanted) === keyOf(before);
    const result = await this.#ipvsadm(['-Sn']);
    if (result?.status !== 0) return { problem: failure(result), isRepaired: false };
    if (isSame && result.output === listed) return IN_ORDER;
    const found = parseIpvsRules(result.output);
    for (const key of wanted.keys()) this.#owned.add(key);
    this.#wanted = wanted;
    const problem = await this.#change(ipvsChanges(found, wanted, this.#owned));
    this.#listed = problem === null ? ((await this.#ipvsadm(['-Sn']))?.output ?? null) : null;
    // Other programs may have virtual servers of their own.
    return { problem, isRepaired: listed !== null && ipvsChanges(found, before, []).length > 0 };
  }

  async clear(): Promise<void> {
    await this.sync([]);
  }

  /** Resolves with the reason if a line has failed. */
  async #change(lines: readonly string[]): Promise<string | null> {
    if (lines.length === 0) return null;
    const result = await this.#ipvsadm(['-R'], `${lines.join('\n')}\n`);
    return result?.status === 0 && result.error === '' ? null : failure(result);
  }
}

function keyOf(rules: IpvsRules): string {
  return JSON.stringify([...rules].map(([key, it]) => [key, it.options, ...it.servers]));
}

function failure(result: ToolResult | null): string {
  if (result === null) return 'ipvsadm is not installed any more';
  const reason = result.error.trim().split('\n')[0] || `exit status ${result.status}`;
  return `ipvsadm has failed: ${reason}`;
}
