import { endpointToString, parseConnectString } from '../../../client/connect-string.ts';

/**
 * Returns the connect string of a command. A host of `given` without a port gets the port with
 * which the client configuration lists it, unless it is listed with several.
 *
 * @param given value of `--server`; null if it is absent
 * @param listed connect string of the client configuration; null if there is none
 */
export function chosenServers(given: string | null, listed: string | null): string | null {
  if (given === null || listed === null) return given ?? listed;
  const { endpoints } = parseConnectString(listed);
  const slash = given.includes('/') ? given.indexOf('/') : given.length;
  const completed = given
    .slice(0, slash)
    .split(',')
    .map((word) => {
      const name = word.trim().replace(/^\[(.*)\]$/, '$1');
      const same = endpoints.filter(({ host }) => host.toLowerCase() === name.toLowerCase());
      return same.length === 1 ? endpointToString(same[0]!) : word;
    });
  return completed.join(',') + given.slice(slash);
}
