import type { LogLevelControl } from '../admin/log-level.ts';
import { type HttpReply, type HttpRequest, textReply } from './http-message.ts';

/** GET returns the level of the log, POST with `?level=debug` changes it. */
export function logLevelReply({ method, query }: HttpRequest, control: LogLevelControl): HttpReply {
  if (method === 'GET') return textReply(200, `${control.level}\n`);
  const level = query.get('level');
  if (level === null) return textReply(400, 'the level is missing, as in ?level=debug\n');
  try {
    control.setLevel(level);
  } catch (error) {
    return textReply(400, `${(error as Error).message}\n`);
  }
  return textReply(200, `${control.level}\n`);
}
