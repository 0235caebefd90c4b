import type { HttpReply } from '../http-message.ts';
import { type JsonObject, jsonText } from './json-text.ts';

export type CommandOutcome = {
  /** `error` is among them if the command has failed for its arguments. */
  readonly fields?: JsonObject;
  /** Text for people; default null. */
  readonly error?: string | null;
  /** Default 200, also for most errors, as in Apache ZooKeeper. */
  readonly status?: number;
  readonly headers?: HttpReply['headers'];
  /** A file that is sent instead of JSON. */
  readonly file?: AsyncIterable<Uint8Array>;
};

/**
 * Renders the reply of a command: its fields, then `command` and `error`. `command` is the name in
 * the request if the command was not executed.
 */
export function commandReply(command: string, outcome: CommandOutcome = {}): HttpReply {
  const { fields = {}, error = null, status = 200, headers = {}, file } = outcome;
  if (file !== undefined) return { status, headers, body: file };
  const common = 'error' in fields ? { command } : { command, error };
  return {
    status,
    headers: { 'content-type': 'application/json', 'cache-control': 'no-store', ...headers },
    body: jsonText({ ...fields, ...common }),
  };
}
