import {
  type BackupAction,
  type BackupReply,
  type BackupRequest,
  BackupStatus,
} from '../../../backup/network/messages.ts';
import type { Operator } from '../admin/actions.ts';
import { operatorOf } from './credentials.ts';
import { type HttpReply, type HttpRequest, textReply } from './http-message.ts';

/** The server, as backup jobs use it. */
export interface BackupBackend {
  /** Answers a request of an administrator. Never rejects. */
  answer(request: BackupRequest, by: Operator): Promise<BackupReply>;
  /** Records that a request from this address was refused. */
  onRefused(ip: string): void;
}

/** Answers an authorized request of a backup job. */
export async function backupReply(
  action: BackupAction,
  request: HttpRequest,
  backend: BackupBackend,
): Promise<HttpReply> {
  const query = Object.fromEntries(request.query);
  const { status, body } = await backend.answer({ action, query }, operatorOf(request));
  if (status >= BackupStatus.INVALID) return textReply(status, `${body}\n`);
  const type = action === 'survey' ? 'application/json' : 'application/octet-stream';
  return { status, headers: { 'content-type': type }, body };
}
