/** Four-letter words and fixed replies that both a server and its callers must know. */

/**
 * Okapi's own command, for `okapi status`: what a server is loading that does not serve yet. The
 * replies to all other commands are those of Apache ZooKeeper, which do not contain this.
 */
export const LOADING = 'load';

/**
 * Okapi's own command, for `okapi recover`: how far the history of a server without a leader
 * reaches. Empty if the server serves, because `srvr` then tells it.
 */
export const POSITION = 'zxid';

/**
 * Okapi's own command, for the commands that find members: a `MemberReport`. Empty on a standalone
 * server, and while the data is loaded.
 */
export const MEMBERS = 'memb';

export const NOT_SERVING = 'This ZooKeeper instance is not currently serving requests';

/** Returns the reply to a command that is not in `4lw.commands.whitelist`. */
export function notWhitelisted(name: string): string {
  return `${name} is not executed because it is not in the whitelist.\n`;
}
