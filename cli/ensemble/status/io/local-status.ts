import { NOT_RUNNING, statusReport } from '../../../../server/admin/srvr-answer.ts';
import type { Config } from '../../../../server/config/config-type.ts';
import { CommandError, Exit } from '../../../command/exit.ts';
import { clientPlaceOf } from '../../../connect/tls/client-place.ts';
import { askServerAt } from '../../../connect/words/io/ask-place.ts';
import type { Output } from '../../../output/output.ts';

const TIMEOUT_MS = 5000;

/**
 * Asks the server of a zoo.cfg and no other member, and prints its answer as zkServer.sh does.
 * Resolves with the exit code.
 *
 * @param question `status`: whether it serves clients; `live`: whether it answers at all
 */
export async function printLocalStatus(
  { path, config }: { readonly path: string; readonly config: Config },
  question: 'status' | 'live',
  out: Output,
): Promise<number> {
  const place = clientPlaceOf(config);
  if (place === null) throw new CommandError(`${path} names no port for clients; add clientPort`);
  const answer = await askServerAt(place, TIMEOUT_MS);
  const { text, exitCode } = statusReport(answer, `${place.host ?? 'localhost'}:${place.port}`);
  const isLive = ['serving', 'notServing', 'loading'].includes(answer.kind);
  // A stall is only printed: scripts restart the server after a failure, which repairs no disk.
  const isFine = answer.kind === 'serving' || (question === 'live' && isLive);
  out.line(isFine ? text : `${text}\n${NOT_RUNNING}`);
  return isFine ? Exit.FINE : exitCode;
}
