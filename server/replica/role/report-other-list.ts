import type { ServerId } from '../../../election/membership/server-id.ts';
import type { ListDifference } from '../../../election/vote/other-lists.ts';
import type { Log } from '../../../lib/log.ts';

export const UNSAFE_LINES =
  'the server lines of a server are so different that each list could elect a leader of its own: until they are equal, a server that was started with new lines elects one only with a quorum of both lists; make the lines equal, and add or remove one voter at a time';

/** Logs that the server lines of a voter differ from `voters`, before this can cause harm. */
export function reportOtherList(
  log: Log,
  voters: Iterable<ServerId>,
  voter: ServerId,
  { list, isUnsafe }: ListDifference,
): void {
  const facts = { server: voter, voters: [...voters], votersOfServer: [...list.voters] };
  if (isUnsafe) {
    log.error(facts, UNSAFE_LINES);
  } else {
    log.warn(
      facts,
      'a server has other server lines: make them equal on all servers, unless they are being changed on one after the other',
    );
  }
}
