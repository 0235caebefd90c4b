import type { ConfigArguments, SystemProperties } from '../../../config/config.ts';
import type { Arguments } from '../../command/command.ts';
import { InvocationError } from '../../command/exit.ts';
import type { serverText } from './server-text.ts';

/** Source of a server's configuration. */
export type ConfigSource =
  | { readonly kind: 'file'; readonly path: string }
  | { readonly kind: 'arguments'; readonly arguments: ConfigArguments }
  | { readonly kind: 'quickStart' };

/** What a command line says about the server that it starts. */
export type ServerOptions = {
  readonly source: ConfigSource;
  readonly systemProperties: SystemProperties;
  /** Format of the log; absent: text on a terminal and for `npm start`, otherwise JSON. */
  readonly logFormat?: 'json' | 'text';
};

/** Reads the arguments of `okapi server`. @throws InvocationError */
export function serverOptions(args: Arguments<typeof serverText>): ServerOptions {
  const options = { source: sourceOf(args.operands), systemProperties: args.systemProperties };
  return args.log === null ? options : { ...options, logFormat: args.log };
}

function sourceOf(operands: readonly string[]): ConfigSource {
  const [first, dataDir, tickTime, maxClientCnxns, ...more] = operands;
  if (first === undefined) return { kind: 'quickStart' };
  if (dataDir === undefined) {
    if (!isNumber(first)) return { kind: 'file', path: first };
    throw new InvocationError(
      `the data directory for port ${first} is missing: okapi server ${first} <dataDir>`,
    );
  }
  if (more.length > 0)
    throw new InvocationError(`too many arguments: ${more.join(' ')}; the fourth one is the last`);
  for (const [name, value] of Object.entries({ port: first, tickTime, maxClientCnxns })) {
    if (value !== undefined && !isNumber(value)) {
      throw new InvocationError(
        `${name} ${value} is not a number: okapi server <port> <dataDir> [tickTime [maxClientCnxns]]`,
      );
    }
  }
  return {
    kind: 'arguments',
    arguments: {
      clientPort: Number(first),
      dataDir,
      tickTimeMs: tickTime === undefined ? null : Number(tickTime),
      maxClientCnxns: maxClientCnxns === undefined ? null : Number(maxClientCnxns),
    },
  };
}

function isNumber(text: string): boolean {
  return /^\d{1,9}$/.test(text);
}
