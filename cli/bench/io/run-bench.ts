import { constants } from 'node:os';
import { defineCommand } from '../../command/command.ts';
import { SERVER_VARIABLE } from '../../command/context.ts';
import { CommandError } from '../../command/exit.ts';
import { findLogin } from '../../connect/login/io/find-login.ts';
import { findServerAccess } from '../../connect/tls/io/find-server-access.ts';
import { benchPlan, maxRunMs } from '../bench-plan.ts';
import { benchText } from '../bench-text.ts';
import { BenchRun } from './bench-run.ts';

const SIGNALS = ['SIGINT', 'SIGTERM'] as const;

export const bench = defineCommand(benchText, async (args, { out, environmentVariable }) => {
  const stop = new AbortController();
  let exitCode: number | null = null;
  const onSignal = (signal: NodeJS.Signals): void => {
    // A second signal ends the process at once.
    for (const name of SIGNALS) process.off(name, onSignal);
    exitCode = 128 + constants.signals[signal];
    out.error('okapi bench: interrupted; it deletes its znodes now');
    stop.abort(new Error('interrupted'));
  };
  for (const name of SIGNALS) process.on(name, onSignal);
  let overtime: NodeJS.Timeout | undefined;
  try {
    const plan = benchPlan(args, environmentVariable(SERVER_VARIABLE)?.trim() || null);
    const access = await findServerAccess(args['client-configuration']);
    const login = await findLogin(args, access);
    overtime = setTimeout(
      () => stop.abort(new CommandError('the run takes longer than it may; a server is too slow')),
      maxRunMs(plan),
    );
    return await new BenchRun(plan, { ...access, login }, out, stop.signal).run();
  } catch (error) {
    if (exitCode !== null) return exitCode;
    throw error;
  } finally {
    clearTimeout(overtime);
    for (const name of SIGNALS) process.off(name, onSignal);
  }
});
