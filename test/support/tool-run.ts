import type { AnyArguments, Command } from '../../cli/command/command.ts';
import type { SystemContext } from '../../cli/command/context.ts';
import type { DiskPorts } from '../../cli/command/disk-ports.ts';
import { type Invocation, parseCommandLine } from '../../cli/command/io/parse-command-line.ts';
import { systemEnvironment } from '../../cli/command/io/system-environment.ts';
import { runCommand } from '../../cli/command/run-command.ts';
import type { VipPorts } from '../../cli/command/vip-ports.ts';
import { COMMAND_TABLE } from '../../cli/command-table.ts';
import { systemDiskPorts } from '../../cli/files/io/system-disk-ports.ts';
import type { Output } from '../../cli/output/output.ts';
import { systemContext } from '../../cli/system-context.ts';
import { SILENT_PROGRESS } from '../../storage/ports.ts';

/** Output of a tool. */
export type ToolRun = {
  readonly exitCode: number;
  /** Lines written to stdout. */
  readonly out: readonly string[];
  readonly errors: readonly string[];
};

/** Stores the output of a tool. */
export class KeptOutput implements Output {
  readonly lines: string[] = [];
  readonly errors: string[] = [];

  line(text: string): void {
    this.lines.push(...text.split('\n'));
  }

  json(value: unknown): void {
    this.line(JSON.stringify(value));
  }

  bytes(data: Uint8Array): void {
    this.line(Buffer.from(data).toString());
  }

  error(text: string): void {
    this.errors.push(...text.split('\n'));
  }

  flush(): void {}

  async drained(): Promise<void> {}
}

/** Parses a command line of `okapi`. Throws the message about an invalid one. */
export async function parseOkapi(line: readonly string[]): Promise<Invocation> {
  const invocation = await parseCommandLine(line, COMMAND_TABLE);
  if (invocation.problem !== undefined) throw new Error(invocation.problem);
  return invocation;
}

/** Returns the context of this machine, with another output. */
export function contextOf(out: Output): SystemContext {
  return systemContext(systemEnvironment(out, SILENT_PROGRESS));
}

/** Runs a command whose disk is `ports`. Resolves with the exit code. */
export function runTool(command: Command, args: AnyArguments, ports: DiskPorts): Promise<number> {
  return runCommand(command, args, { ...contextOf(ports.out), openDisk: async () => ports });
}

/** Runs a command of the group `okapi vip` on `ports`, and passes its errors on. */
export function runVipTool({ command, args }: Invocation, ports: VipPorts): Promise<number> {
  return command.run(args, { ...contextOf(ports.out), openVip: async () => ports });
}

/** Runs a tool in this process as the command line does, on the real disk. */
export function runOkapiTool(
  line: readonly string[],
  changed: Partial<DiskPorts> = {},
): Promise<ToolRun> {
  return prepareOkapiTool(line)(changed);
}

/** Prepares repeated runs with one command line, which is parsed only once. */
export function prepareOkapiTool(
  line: readonly string[],
): (changed?: Partial<DiskPorts>) => Promise<ToolRun> {
  const reading = parseCommandLine(line, COMMAND_TABLE);
  return async (changed = {}) => {
    const { command, args } = await reading;
    const out = new KeptOutput();
    const exitCode = await runTool(command, args, {
      ...systemDiskPorts(contextOf(out)),
      ...changed,
    });
    return { exitCode, out: out.lines, errors: out.errors };
  };
}
