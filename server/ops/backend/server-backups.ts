import { recordBackup } from '../../../backup/backup-reports.ts';
import {
  type BackupReply,
  type BackupRequest,
  BackupStatus,
  MAX_READ_BYTES,
  SILENCE_MS,
  SIZE_BYTES,
  type SurveyMessage,
} from '../../../backup/network/messages.ts';
import { formatEpochIds, NO_EPOCH_IDS } from '../../../election/membership/lineage.ts';
import { nullIfMissing } from '../../../lib/error-code.ts';
import { LogRateLimiter } from '../../../lib/log-rate-limiter.ts';
import { settledInTime } from '../../../lib/settled-in-time.ts';
import { compareInt64, INT64_ZERO, int64ToHex } from '../../../protocol/int64.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import {
  type DataDirectories,
  dataDirectories,
  findDataFiles,
  zxidOfDataFile,
} from '../../../storage/files/data-directories.ts';
import type { Service } from '../../clients/connection/service.ts';
import type { QuorumPeer, QuorumPeerPorts } from '../../quorum-peer.ts';
import type { Operator } from '../admin/actions.ts';
import type { AuditEvent, AuditOutput } from '../audit/audit-event.ts';
import type { BackupBackend } from '../http/backup-route.ts';

export type ServerBackupsParts = Pick<QuorumPeer, 'config' | 'replica' | 'clients' | 'member'> &
  Pick<QuorumPeerPorts, 'disk' | 'clock' | 'newNonce'> & { readonly audit: AuditOutput | null };

type Query = BackupRequest['query'];

/** The server during one role. Its history is truncated or replaced only between two roles. */
type Source = {
  readonly id: string;
  /** The last snapshot that a job has requested. */
  snapshot: { readonly written: Promise<void>; reply: BackupReply } | null;
};

/** Both end before the job gives up the server. */
const SURVEY_MS = SILENCE_MS * 0.75;
const SNAPSHOT_POLL_MS = SILENCE_MS / 2;
/** A continuous backup sends several requests every few seconds. */
const AUDIT_INTERVAL_MS = 60_000;
const MAX_DESTINATION_LENGTH = 4096;
const ELSEWHERE = 'try again, or name another member';

class InvalidRequestError extends Error {}

/**
 * Serves logs and snapshots to backup jobs, without parsing them. Nothing stays open between two
 * requests, so a stalled job costs nothing.
 */
export class ServerBackups implements BackupBackend {
  readonly #parts: ServerBackupsParts;
  readonly #directories: DataDirectories;
  /** Weak, because a service refers to a database whose memory its successor may need. */
  readonly #sources = new WeakMap<Service, Source>();
  readonly #audited = new LogRateLimiter({ intervalMs: AUDIT_INTERVAL_MS });
  #recorded: Promise<unknown> = Promise.resolve();

  constructor(parts: ServerBackupsParts) {
    this.#parts = parts;
    this.#directories = dataDirectories(parts.config);
  }

  async answer(request: BackupRequest, by: Operator): Promise<BackupReply> {
    // A report reveals nothing, and also retires the backups of the data directory.
    if (this.#parts.config.http?.snapshotEnabled === false && request.action !== 'report') {
      this.#audit({ ...by, result: 'failure' });
      const remedy = 'remove that, or back up its data directory';
      return replyOf(BackupStatus.DISABLED, `it has admin.snapshot.enabled=false; ${remedy}`);
    }
    this.#audit({ ...by, result: 'success' });
    try {
      return await this.#execute(request);
    } catch (error) {
      const { INVALID, UNAVAILABLE } = BackupStatus;
      const status = error instanceof InvalidRequestError ? INVALID : UNAVAILABLE;
      return replyOf(status, (error as Error).message);
    }
  }

  /**
   * For a job that reads the data directory: returns a zxid of the files that covers all that was
   * committed before the call. Rejects with the reason if there is none.
   */
  async confirm(): Promise<Zxid> {
    const { id } = this.#source(undefined);
    const { zxid } = await this.#committed();
    this.#source(id);
    return zxid;
  }

  onRefused(ip: string): void {
    this.#audit({ ip, result: 'failure' });
  }

  #execute({ action, query }: BackupRequest): Promise<BackupReply> {
    const id = query['source'];
    switch (action) {
      case 'survey':
        return this.#within(id, (source) => this.#survey(source));
      case 'read':
        return this.#within(id, () => this.#read(query));
      case 'snapshot':
        return this.#within(id, (source) => this.#snapshot(source, query));
      case 'report':
        return id === undefined ? this.#report(query) : this.#within(id, () => this.#report(query));
    }
  }

  /** Returns the reply of `work` if the server is the source `id` both before and after it. */
  async #within(
    id: string | undefined,
    work: (source: Source) => Promise<BackupReply>,
  ): Promise<BackupReply> {
    const source = this.#source(id);
    const reply = await work(source);
    this.#source(source.id);
    return reply;
  }

  #source(id: string | undefined): Source {
    const service = this.#service();
    const source = this.#sources.get(service) ?? { id: this.#parts.newNonce(), snapshot: null };
    this.#sources.set(service, source);
    if (id === undefined || id === source.id) return source;
    throw new Error(
      'it has restarted or changed its role, or another server has answered; try again, and name the members in place of a load balancer',
    );
  }

  #service(): Service {
    const { clients, replica } = this.#parts;
    if (!replica.isLogging) {
      throw new Error(
        'it has no log: it is a witness, or an observer with syncEnabled=false; name another member',
      );
    }
    const service = clients.withQuorum;
    if (service !== null && replica.live.isCommitted) return service;
    throw new Error(`it has no quorum, or accepts no clients at present; ${ELSEWHERE}`);
  }

  /** Returns the last committed txn, which a quorum has confirmed, when the files have it. */
  async #committed(): Promise<{ readonly zxid: Zxid; readonly digest: string | null }> {
    const { replica, clock } = this.#parts;
    const endMs = clock.monotonicMs() + SURVEY_MS;
    if (!(await settledInTime(this.#service().pipeline.sync(), SURVEY_MS, clock))) {
      throw new Error(`no quorum confirms that it is up to date; ${ELSEWHERE}`);
    }
    const { lastTxnZxid, tree } = replica.database;
    // No file records the digest before the first transaction.
    const hasDigest = tree.digestEnabled && compareInt64(lastTxnZxid, INT64_ZERO) > 0;
    const digest = hasDigest ? int64ToHex(tree.digest) : null;
    // The other members can commit a transaction before this one has written it.
    const leftMs = Math.max(0, endMs - clock.monotonicMs());
    if (!(await settledInTime(replica.settled(), leftMs, clock))) {
      throw new Error(`its log waits for the disk; ${ELSEWHERE}`);
    }
    return { zxid: lastTxnZxid, digest };
  }

  async #survey(source: Source): Promise<BackupReply> {
    const { member, disk } = this.#parts;
    const { zxid, digest } = await this.#committed();
    const { logs, snapshots } = await findDataFiles(this.#directories, disk);
    const message: SurveyMessage = {
      source: source.id,
      zxid: int64ToHex(zxid),
      digest,
      acceptedEpoch: member?.epochs.accepted ?? null,
      currentEpoch: member?.epochs.current ?? null,
      epochIds: formatEpochIds(member?.epochs.ids ?? NO_EPOCH_IDS),
      logs: logs.map(({ name }) => name),
      snapshots: snapshots.map(({ name }) => name),
    };
    return replyOf(BackupStatus.OK, JSON.stringify(message));
  }

  async #read(query: Query): Promise<BackupReply> {
    const name = query['file'] ?? '';
    if (zxidOfDataFile(name) === null) {
      throw new InvalidRequestError('file must be the name of a log or snapshot');
    }
    const offset = numberOf(query, 'offset');
    const length = numberOf(query, 'length', MAX_READ_BYTES);
    const { logDir, snapDir } = this.#directories;
    const path = `${name.startsWith('log.') ? logDir : snapDir}/${name}`;
    const file = await this.#parts.disk.openForReading(path).catch(nullIfMissing);
    if (file === null) return replyOf(BackupStatus.PURGED, `${name} does not exist`);
    try {
      const body = Buffer.allocUnsafe(SIZE_BYTES + length);
      body.writeUIntBE(file.bytes, 0, SIZE_BYTES);
      const count = length === 0 ? 0 : await file.read(body, SIZE_BYTES, length, offset);
      return { status: BackupStatus.OK, body: body.subarray(0, SIZE_BYTES + count) };
    } finally {
      await file.close();
    }
  }

  /** The job polls, so that it can tell a long snapshot from a frozen server. */
  async #snapshot(source: Source, query: Query): Promise<BackupReply> {
    const joins =
      query['poll'] === 'true' || source.snapshot?.reply.status === BackupStatus.PENDING;
    const snapshot = (joins ? source.snapshot : null) ?? this.#beginSnapshot();
    source.snapshot = snapshot;
    await settledInTime(snapshot.written, SNAPSHOT_POLL_MS, this.#parts.clock);
    return snapshot.reply;
  }

  #beginSnapshot(): NonNullable<Source['snapshot']> {
    const written: Promise<void> = this.#parts.replica.takeSnapshot().then(
      ({ path }) => {
        snapshot.reply = replyOf(BackupStatus.OK, path.slice(path.lastIndexOf('/') + 1));
      },
      ({ message }: Error) => {
        const reason = `it cannot write a snapshot: ${message}; ${ELSEWHERE}`;
        snapshot.reply = replyOf(BackupStatus.UNAVAILABLE, reason);
      },
    );
    const snapshot = { written, reply: replyOf(BackupStatus.PENDING, '') };
    return snapshot;
  }

  async #report(query: Query): Promise<BackupReply> {
    const { disk, clock } = this.#parts;
    const destination = query['destination'] ?? '';
    if (destination === '' || destination.length > MAX_DESTINATION_LENGTH) {
      throw new InvalidRequestError('destination must be the folder or URL of a backup');
    }
    const ageMs = numberOf(query, 'ageMs');
    const maxAgeMs = 'maxAgeMs' in query ? numberOf(query, 'maxAgeMs') : null;
    const report = { destination, ageMs, maxAgeMs };
    const nowMs = clock.wallMs();
    const { snapDir } = this.#directories;
    const record = (): Promise<void> => recordBackup(snapDir, report, { disk, nowMs });
    this.#recorded = this.#recorded.then(record, record);
    await this.#recorded;
    return replyOf(BackupStatus.OK, '');
  }

  #audit(event: Pick<AuditEvent, 'user' | 'ip' | 'result'>): void {
    const { audit, clock } = this.#parts;
    if (this.#audited.passes(`${event.ip} ${event.user} ${event.result}`, clock.monotonicMs())) {
      audit?.write({ ...event, operation: 'backup' });
    }
  }
}

function numberOf(query: Query, name: string, max = Number.MAX_SAFE_INTEGER): number {
  const text = query[name] ?? '';
  if (/^\d+$/.test(text) && Number(text) <= max) return Number(text);
  throw new InvalidRequestError(`${name} must be a whole number from 0 to ${max}`);
}

function replyOf(status: number, text: string): BackupReply {
  return { status, body: Buffer.from(text) };
}
