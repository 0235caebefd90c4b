import type { Config } from '../../../config/config-type.ts';
import type { Transport, TransportHandler } from '../../ports.ts';
import type { ServerHistoryParts } from './server-history.ts';

/** The parts of a running server on which the routes of the console work. */
export type ConsoleParts = ServerHistoryParts & {
  readonly config: Config;
  /** Connects a client; returns undefined if the connection was rejected. */
  readonly accept: (transport: Transport) => TransportHandler | undefined;
};
