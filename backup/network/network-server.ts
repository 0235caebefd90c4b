import { parseEpochIds } from '../../election/membership/lineage.ts';
import { shortened } from '../../lib/client-text.ts';
import { parseShaped } from '../../lib/json-shape.ts';
import { compareInt64, int64FromHex } from '../../protocol/int64.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import { type ZxidFile, zxidOfDataFile } from '../../storage/files/data-directories.ts';
import type { ReadableFile } from '../../storage/ports.ts';
import { BackupError } from '../backup-error.ts';
import type { BackupReport, ServerFiles, ServerSurvey, SourceServer } from '../ports.ts';
import {
  type BackupAction,
  type BackupReply,
  type BackupRequest,
  BackupStatus,
  MAX_READ_BYTES,
  SIZE_BYTES,
  SURVEY_MESSAGE,
} from './messages.ts';

/** Sends a request to one server. Without a reply it soon rejects, with the reason as message. */
export type BackupTransport = (request: BackupRequest) => Promise<BackupReply>;

/** A poll takes a second, so a snapshot may take half an hour. */
const MAX_SNAPSHOT_POLLS = 1800;
/** A proxy can reply with a whole page. */
const MAX_REASON_LENGTH = 500;

/** A running server as the source of a backup. It keeps no files from its purge for the job. */
export class NetworkServer implements SourceServer {
  readonly name: string;
  readonly #send: BackupTransport;

  constructor(name: string, send: BackupTransport) {
    this.name = name;
    this.#send = send;
  }

  async open(): Promise<ServerFiles> {
    const files = new NetworkFiles(this.name, this.#send);
    await files.survey();
    return files;
  }
}

class NetworkFiles implements ServerFiles {
  readonly #server: string;
  readonly #send: BackupTransport;
  /** Null before the first survey. */
  #surveyed: { readonly source: string; readonly zxid: Zxid } | null = null;

  constructor(server: string, send: BackupTransport) {
    this.#server = server;
    this.#send = send;
  }

  async survey(): Promise<ServerSurvey> {
    const { body } = await this.#ask('survey', {});
    const message = parseShaped(body.toString(), SURVEY_MESSAGE) ?? this.#malformed();
    const zxid = int64FromHex(message.zxid) ?? this.#malformed();
    const digest =
      message.digest === null ? null : (int64FromHex(message.digest) ?? this.#malformed());
    this.#surveyed = { source: message.source, zxid };
    return {
      logs: message.logs.map((name) => this.#fileOf(name)),
      snapshots: message.snapshots.map((name) => this.#fileOf(name)),
      committed: { zxid, digest },
      currency: { zxid: null },
      epochs: { accepted: message.acceptedEpoch, current: message.currentEpoch },
      epochIds: parseEpochIds(message.epochIds) ?? this.#malformed(),
      directory: null,
    };
  }

  async openForReading(path: string): Promise<ReadableFile> {
    const file = path.slice(path.lastIndexOf('/') + 1);
    return {
      bytes: (await this.#read(file, { offset: 0, length: 0 })).fileBytes,
      read: async (target, offset, length, position) => {
        let count = 0;
        while (count < length) {
          const range = {
            offset: position + count,
            length: Math.min(length - count, MAX_READ_BYTES),
          };
          const { piece } = await this.#read(file, range);
          count += piece.copy(target, offset + count);
          if (piece.length < range.length) break;
        }
        return count;
      },
      close: async () => {},
    };
  }

  /** A survey names only what is committed and durable, so the server need not be asked. */
  async confirm(_log: ZxidFile, zxid: Zxid): Promise<Zxid> {
    const committed = this.#surveyed!.zxid;
    return compareInt64(zxid, committed) < 0 ? zxid : committed;
  }

  async takeSnapshot(atLeast: Zxid): Promise<ZxidFile | null> {
    // The first one can have begun earlier, for another job.
    for (let attempt = 0; attempt < 2; attempt++) {
      const file = await this.#nextSnapshot();
      if (compareInt64(file.zxid, atLeast) >= 0) return file;
    }
    return null;
  }

  async report({ destination, ageMs, maxAgeMs }: BackupReport): Promise<void> {
    const limit = maxAgeMs === null ? {} : { maxAgeMs: `${Math.ceil(maxAgeMs)}` };
    await this.#ask('report', { destination, ageMs: `${Math.ceil(ageMs)}`, ...limit });
  }

  async close(): Promise<void> {}

  async #nextSnapshot(): Promise<ZxidFile> {
    for (let polls = 0; polls < MAX_SNAPSHOT_POLLS; polls++) {
      const { status, body } = await this.#ask('snapshot', { poll: `${polls > 0}` });
      if (status === BackupStatus.OK) return this.#fileOf(body.toString());
    }
    return this.#fail('its snapshot takes over 30 minutes; check its disk');
  }

  async #read(
    file: string,
    { offset, length }: { readonly offset: number; readonly length: number },
  ): Promise<{ readonly fileBytes: number; readonly piece: Buffer }> {
    const { body } = await this.#ask('read', { file, offset: `${offset}`, length: `${length}` });
    if (body.length < SIZE_BYTES || body.length > SIZE_BYTES + length) this.#malformed();
    return { fileBytes: body.readUIntBE(0, SIZE_BYTES), piece: body.subarray(SIZE_BYTES) };
  }

  async #ask(action: BackupAction, fields: BackupRequest['query']): Promise<BackupReply> {
    const query = this.#surveyed === null ? fields : { ...fields, source: this.#surveyed.source };
    const reply = await this.#send({ action, query }).catch((cause: Error) =>
      this.#fail(cause.message, { cause }),
    );
    const { status, body } = reply;
    if (status === BackupStatus.OK) return reply;
    if (status === BackupStatus.PENDING && action === 'snapshot') return reply;
    if (status === BackupStatus.PURGED && action === 'read') {
      const path = `${this.#server}/${fields['file']}`;
      throw Object.assign(new Error(`${path} was purged`), { code: 'ENOENT', path });
    }
    if (status === 404) {
      this.#fail(
        'this is not the client port of an Okapi server; name that port, or back up the data directory',
      );
    }
    const reason = shortened(body.toString().trim(), MAX_REASON_LENGTH) || `HTTP status ${status}`;
    return this.#fail(reason);
  }

  #fileOf(name: string): ZxidFile {
    const zxid = zxidOfDataFile(name) ?? this.#malformed();
    return { name, path: `${this.#server}/${name}`, zxid };
  }

  #malformed(): never {
    return this.#fail('its reply is malformed; name the client port of an Okapi server');
  }

  #fail(reason: string, options?: ErrorOptions): never {
    throw new BackupError('UNAVAILABLE', `cannot back up ${this.#server}: ${reason}`, options);
  }
}
