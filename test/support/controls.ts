/**
 * A control runs a test of Okapi's server against Apache ZooKeeper, to show that the test itself is
 * right. No code of Okapi is under test in it, so only a change of the test can make it fail.
 */

/** With the value 0, controls are skipped. */
export const CONTROLS = 'OKAPI_CONTROLS';

type Server = { readonly name: string; readonly skip: string | false };

/** Returns the `skip` of a control. */
export function skipControl(): string | false {
  return process.env[CONTROLS] === '0' && 'a control: it runs when its file or layer is named';
}

/** Returns the servers of a test in which Apache's is only the control. */
export function withControl<T extends Server>(servers: readonly T[]): readonly T[] {
  return servers.map((server) =>
    server.name === 'Apache ZooKeeper' ? { ...server, skip: server.skip || skipControl() } : server,
  );
}
