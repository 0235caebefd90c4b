import { fstatSync } from 'node:fs';
import { isolateLookups } from '../lib/io/dns/isolate-lookups.ts';
import { withSourceFrames } from '../lib/io/source-frames.ts';
import { Exit } from './command/exit.ts';
import { parseCommandLine } from './command/io/parse-command-line.ts';
import { systemEnvironment } from './command/io/system-environment.ts';
import { runCommand } from './command/run-command.ts';
import { explainSystemError } from './command/system-error.ts';
import { COMMAND_TABLE } from './command-table.ts';
import { ConsoleOutput } from './output/io/console-output.ts';
import { TerminalProgress } from './output/io/terminal-progress.ts';
import { systemContext } from './system-context.ts';

/** Runs the command line of this process, waits for its output, and sets the exit code. */
export async function runProcess(line: readonly string[]): Promise<void> {
  process.on('uncaughtExceptionMonitor', (error: unknown) => {
    if (error instanceof Error) Reflect.set(error, 'stack', withSourceFrames(String(error.stack)));
  });
  const endLookups = isolateLookups();
  const { stdout, stderr } = process;
  const progress = new TerminalProgress(stderr, stderr.isTTY && fstatSync(1).isFIFO());
  const out = new ConsoleOutput({ stdout, stderr, beforePrint: () => progress.clear() });
  const context = systemContext(systemEnvironment(out, progress));
  const { command, args } = await parseCommandLine(withoutConfigDirectory(line), COMMAND_TABLE);
  process.exitCode = await runCommand(command, args, context);
  await context.close();
  await out.end();
  if (out.failure !== null) {
    const reason = explainSystemError(out.failure);
    out.error(`okapi ${command.text.name}: the output is incomplete: ${reason}`);
    process.exitCode = Exit.FOUND_PROBLEM;
  }
  await endLookups();
  if (command.text.endsProcess === true) process.exit();
}

/** Moves `--config <directory>` before a command to ZOOCFGDIR, as zkServer.sh does. */
function withoutConfigDirectory(line: readonly string[]): readonly string[] {
  const [option, directory, ...rest] = line;
  if (option !== '--config' || directory === undefined || rest.length === 0) return line;
  process.env['ZOOCFGDIR'] = directory;
  return rest;
}
