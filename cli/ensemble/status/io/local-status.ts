import type { Config } from '../../../../config/config-type.ts';
import {
  NOT_RUNNING,
  runsWithoutServing,
  type SrvrAnswer,
  statusReport,
} from '../../../../health/srvr-answer.ts';
import { CommandError, Exit } from '../../../command/exit.ts';
import { clientEndpointOf } from '../../../connect/tls/client-endpoint.ts';
import { askServerAt } from '../../../connect/words/io/ask-endpoint.ts';
import type { Output } from '../../../output/output.ts';

const TIMEOUT_MS = 5000;

/** Whether a server serves clients, has loaded its data, or answers at all. */
export type LocalQuestion = 'status' | 'health' | 'live';

const IS_FINE: Readonly<Record<LocalQuestion, (answer: SrvrAnswer) => boolean>> = {
  status: ({ kind }) => kind === 'serving',
  health: (it) => IS_FINE.status(it) || runsWithoutServing(it),
  live: (it) => IS_FINE.health(it) || it.kind === 'loading',
};

/**
 * Asks the server of a zoo.cfg and no other member, and prints its answer as zkServer.sh does.
 * Resolves with the exit code.
 */
export async function printLocalStatus(
  { path, config }: { readonly path: string; readonly config: Config },
  question: LocalQuestion,
  out: Output,
): Promise<number> {
  const place = clientEndpointOf(config);
  if (place === null) throw new CommandError(`${path} names no port for clients; add clientPort`);
  const answer = await askServerAt(place, TIMEOUT_MS);
  const { text, exitCode } = statusReport(answer, `${place.host ?? 'localhost'}:${place.port}`);
  // Stalls and refusals are only printed: after a failure, scripts restart the server, which
  // repairs no disk.
  const isFine = IS_FINE[question](answer);
  out.line(isFine ? text : `${text}\n${NOT_RUNNING}`);
  return isFine ? Exit.FINE : exitCode;
}
