import { OkapiClient } from './okapi-client.ts';

/**
 * Refuses a client of another copy of this code. Recipes would not recognize its errors, and would
 * take a lost reply for a failed request. An object that a test has written is accepted.
 *
 * @throws TypeError
 */
export function checkSamePackage(client: object, name: string): void {
  if (client instanceof OkapiClient || Object.hasOwn(client, 'createWithStat')) return;
  throw new TypeError(
    `${name} is from another copy of the package than this recipe; import both from okapi-client, or both from okapi`,
  );
}
