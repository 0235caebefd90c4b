import type { HttpAddress } from '../config-type.ts';
import type { Settings } from '../settings.ts';

const EVERY_ADDRESS = '0.0.0.0';

/** Reads the keys of a port for HTTP. */
export function addressOf(settings: Settings, host: string, port: string): HttpAddress {
  const name = settings.text(host);
  return { host: name === EVERY_ADDRESS ? null : name, port: settings.number(port) };
}
