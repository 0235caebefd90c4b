import type { ClientOptions } from '../../../client/index.ts';
import { refusalText } from '../../../vip/kernel/fence-refusal.ts';
import { tryFence } from '../../../vip/kernel/io/try-fence.ts';
import { probeEnsemble } from '../../../vip/lease/io/probe-ensemble.ts';
import type { AgentArguments } from '../vip-text.ts';
import type { AgentLog } from './agent-log.ts';
import { loadForAgent } from './load-for-agent.ts';

const EXIT = { couldStart: 0, cannotStart: 2 } as const;

/**
 * Runs `okapi vip --dry-run`, which changes nothing and can run beside an agent or keepalived.
 * Resolves with the exit code; findings are logged.
 */
export async function dryRun(
  args: AgentArguments,
  log: AgentLog,
  access: Pick<ClientOptions, 'sasl' | 'tls'>,
): Promise<number> {
  const loaded = await loadForAgent(args, log);
  if (loaded === null) return EXIT.cannotStart;
  const refusal = await tryFence(loaded.config);
  if (refusal !== null) log.error(refusalText(refusal));
  const problem = await probeEnsemble(loaded.config, access);
  if (problem !== null) log.error(problem);
  return refusal === null && problem === null ? EXIT.couldStart : EXIT.cannotStart;
}
