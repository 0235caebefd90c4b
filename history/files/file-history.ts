import { hasCode } from '../../lib/error-code.ts';
import { compareInt64, INT64_MINUS_ONE } from '../../protocol/int64.ts';
import { type Zxid, zxidToString } from '../../protocol/zxid.ts';
import { type DataDirectories, findDataFiles } from '../../storage/files/data-directories.ts';
import type {
  AclPart,
  Change,
  ChangesQuery,
  Gap,
  HistoricalNode,
  Moment,
  NodesQuery,
  Point,
  Reach,
  StoredHistory,
} from '../../storage/history-types.ts';
import { SILENT_PROGRESS } from '../../storage/ports.ts';
import type { StepLog } from '../../storage/step-types.ts';
import { aclParts } from './acl-log.ts';
import { ambiguousTime } from './ambiguous-time.ts';
import { BaseReader, type SnapshotCache } from './base-reader.ts';
import { BlockReader, blocksWithin } from './block-reader.ts';
import { changesInPiece } from './changes-in-piece.ts';
import { historicalSubtree } from './historical-subtree.ts';
import { HistoryError } from './history-error.ts';
import type { FileSource, HistoryPorts } from './history-files.ts';
import { indexLog, type LogIndex } from './log-index.ts';
import { previousZxid } from './old-values.ts';
import {
  type ExactBase,
  findBase,
  findPieces,
  firstState,
  type Piece,
  type RecordedPiece,
} from './pieces.ts';
import { pointText, timeText } from './point-text.ts';
import type { ScratchOptions } from './scratch.ts';
import { type BlockKeys, PieceSteps } from './step-log.ts';
import {
  type LoggedPoint,
  pointOf,
  searchTime,
  stateBeforeNewer,
  type TimePosition,
} from './time-search.ts';

export type FileHistoryOptions = {
  readonly directories: DataDirectories;
  /**
   * The last zxid to read: what a running server has committed, or the newest of a backup. Default:
   * all that the logs have.
   */
  readonly committedZxid?: Zxid | null;
  /**
   * Time up to which the files are complete, in ms since 1970: the present, or the last run of a
   * backup. Later times are refused. Default: none is.
   */
  readonly nowMs?: number | null;
  /** The pieces in the manifest of a backup. */
  readonly pieces?: readonly RecordedPiece[];
  /** Spares a later history of the same directories most of the work of opening. */
  readonly cache?: HistoryCache;
  /** Ends all work of this history at its next read. */
  readonly signal?: AbortSignal;
  readonly limits?: Partial<HistoryLimits>;
};

export type HistoryLimits = {
  /** Size of the parts in which logs are read. */
  readonly blockBytes: number;
  /** Memory for the nodes of one pass of `nodesAt`. */
  readonly pageBytes: number;
  /** Memory for the new data, and for the old data, of one batch of `changes`. */
  readonly batchBytes: number;
  /** Size of the files that `changes` reads again for little result, before it sorts instead. */
  readonly searchBytes: number;
};

const DEFAULT_LIMITS: HistoryLimits = {
  blockBytes: 1 << 20,
  pageBytes: 64 << 20,
  batchBytes: 16 << 20,
  searchBytes: 64 << 20,
};
/** Longer runs hardly speed up a sort. */
const MAX_HELD_CHARACTERS = 4 << 20;
/** Limit of attempts to open that fail because a server purges at the same time. */
const MAX_ATTEMPTS = 10;

/** What is known about files: mostly a few hundred bytes for each MiB of log, at most 33 KiB. */
export class HistoryCache {
  readonly logs: Map<string, LogIndex> = new Map();
  readonly snapshots: SnapshotCache = new Map();
  readonly blockKeys: BlockKeys = new WeakMap();
}

/**
 * Opens the history of a data directory or backup, of Okapi or Apache ZooKeeper. A server may
 * write and purge there meanwhile. Reads all logs once, unless the cache knows them. Changes
 * nothing, and keeps no file open, so there is nothing to close.
 *
 * @throws RecoveryError MIXED_DIRECTORIES; the reason of the signal; the disk's errors
 */
export async function openFileHistory(
  options: FileHistoryOptions,
  { disk, gzip, openScratch, progress = SILENT_PROGRESS }: HistoryPorts,
): Promise<FileHistory> {
  const source = { disk, gzip, openScratch, progress, signal: options.signal };
  const cache = options.cache ?? new HistoryCache();
  for (let attempt = 1; ; attempt++) {
    const bases = new BaseReader(source, cache.snapshots);
    try {
      const pieces = await readPieces({ ...options, cache }, source, bases);
      return new FileHistory(pieces, options, { source, bases });
    } catch (error) {
      const isPurged = hasCode(error, 'ENOENT') || error instanceof HistoryError;
      if (!isPurged || attempt === MAX_ATTEMPTS) throw error;
    }
  }
}

async function readPieces(
  options: FileHistoryOptions & { readonly cache: HistoryCache },
  { disk, signal, progress = SILENT_PROGRESS }: FileSource,
  bases: BaseReader,
): Promise<Piece[]> {
  const { cache, committedZxid = null, pieces: recorded = [] } = options;
  const { blockBytes } = { ...DEFAULT_LIMITS, ...options.limits };
  const files = await findDataFiles(options.directories, disk);
  const paths = new Set([...files.logs, ...files.snapshots].map(({ path }) => path));
  for (const known of [cache.logs, cache.snapshots]) {
    for (const path of known.keys()) if (!paths.has(path)) known.delete(path);
  }
  const isCommitted = ({ zxid }: { readonly zxid: Zxid }): boolean =>
    committedZxid === null || compareInt64(zxid, committedZxid) <= 0;
  const logs = [];
  for (const file of files.logs.filter(isCommitted)) {
    const known = cache.logs.get(file.path);
    const isClosed = file !== files.logs.at(-1);
    const index = await indexLog(
      file,
      { upTo: committedZxid, isClosed, known, blockBytes, signal, progress },
      disk,
    );
    cache.logs.set(file.path, index);
    logs.push({ file, index });
  }
  const snapshots = files.snapshots.filter(isCommitted);
  return findPieces({ logs, snapshots, recorded, committedZxid }, bases);
}

/** See {@link StoredHistory}. Several calls may run at the same time. */
export class FileHistory implements StoredHistory {
  readonly #pieces: readonly Piece[];
  readonly #options: FileHistoryOptions;
  readonly #limits: HistoryLimits;
  readonly #source: FileSource;
  readonly #bases: BaseReader;
  #steps: { readonly piece: Piece; readonly log: StepLog } | null = null;

  constructor(
    pieces: readonly Piece[],
    options: FileHistoryOptions,
    { source, bases }: { readonly source: FileSource; readonly bases: BaseReader },
  ) {
    this.#pieces = pieces;
    this.#options = options;
    this.#limits = { ...DEFAULT_LIMITS, ...options.limits };
    this.#source = source;
    this.#bases = bases;
  }

  async reach(): Promise<Reach> {
    const pieces = this.#pieces;
    const block = pieces.find(({ blocks }) => blocks.length > 0)?.blocks[0];
    return {
      from: await this.#firstStateOf(pieces),
      changesFrom: block === undefined ? null : { zxid: block.first, wallMs: block.firstMs },
      to: this.#end,
      gaps: pieces.flatMap(({ gapBefore }) => gapBefore ?? []),
    };
  }

  epochStarts(): Point[] {
    return this.#pieces
      .flatMap(({ blocks }) => blocks)
      .filter(({ first }, i, blocks) => i > 0 && first.hi !== blocks[i - 1]!.first.hi)
      .map(({ first, firstMs }) => ({ zxid: first, wallMs: firstMs }));
  }

  async resolve(moment: Moment): Promise<Point> {
    const zxid = moment.kind === 'zxid' ? moment.zxid : await this.#zxidAt(moment);
    const { piece } = await this.#locate(zxid, moment);
    return pointOf(piece, zxid, this.#newReader());
  }

  async *nodesAt(query: NodesQuery): AsyncGenerator<HistoricalNode> {
    const place = await this.#locate(query.zxid, { kind: 'zxid', zxid: query.zxid });
    const { pageBytes } = this.#limits;
    const readers = { bases: this.#bases, reader: this.#newReader() };
    yield* historicalSubtree(query, { ...place, ...readers, pageBytes, scratch: this.#scratch });
  }

  async *changes(query: ChangesQuery): AsyncGenerator<Change | Gap> {
    const after =
      query.since === undefined ? INT64_MINUS_ONE : (await this.zxidsOf(query.since))[0]!;
    let upTo = query.before === undefined ? this.#end.zxid : previousZxid(query.before);
    if (query.until !== undefined) {
      const until = (await this.zxidsOf(query.until)).at(-1)!;
      if (compareInt64(until, upTo) < 0) upTo = until;
    }
    const reader = this.#newReader();
    const { batchBytes: maxBytes, searchBytes } = this.#limits;
    const source = { bases: this.#bases, reader, maxBytes, searchBytes, scratch: this.#scratch };
    const aclsUpTo = query.hasAncestorAcls === true ? query.path : null;
    for (const piece of this.#pieces.toReversed()) {
      const batches = changesInPiece(query, { after, upTo }, { ...source, piece, aclsUpTo });
      for await (const batch of batches) {
        for (const change of batch) yield change;
      }
      const gap = piece.gapBefore;
      if (gap === null || compareInt64(gap.before.zxid, after) <= 0) return;
      if (compareInt64(gap.after.zxid, upTo) <= 0) yield gap;
    }
  }

  stepsAround(zxid: Zxid): StepLog | null {
    const piece = this.#pieces.find(({ end }) => compareInt64(zxid, end.zxid) <= 0);
    if (
      piece === undefined ||
      blocksWithin(piece.blocks, { after: previousZxid(zxid), upTo: zxid }).length === 0
    )
      return null;
    if (this.#steps?.piece !== piece) {
      const keys = this.#options.cache?.blockKeys ?? new WeakMap();
      this.#steps = { piece, log: new PieceSteps(piece.blocks, this.#source, keys) };
    }
    return this.#steps.log;
  }

  *aclLog(query: Pick<NodesQuery, 'path' | 'depth'>): Generator<AclPart> {
    const source = { bases: this.#bases, reader: this.#newReader(), maxBytes: 0, aclsUpTo: null };
    for (const piece of this.#pieces.toReversed()) yield* aclParts(query, { ...source, piece });
  }

  async zxidsOf(moment: Moment): Promise<Zxid[]> {
    if (moment.kind === 'zxid') return [moment.zxid];
    const places = await this.searchTime(moment.wallMs);
    return places.map(({ before }) => before?.zxid ?? INT64_MINUS_ONE);
  }

  /** See {@link stateBeforeNewer}. */
  stateBeforeNewer(sinceMs: number, start: LoggedPoint): Promise<Point> {
    return stateBeforeNewer(this.#pieces, { sinceMs, start }, this.#newReader());
  }

  /** Returns the places that a time can mean, whether or not the states there are known. */
  searchTime(wallMs: number): Promise<TimePosition[]> {
    const { nowMs = null, pieces: ofBackup } = this.#options;
    // A backup can have transactions after the time up to which it is complete.
    const presentMs = ofBackup === undefined ? nowMs : null;
    return searchTime(this.#pieces, { wallMs, presentMs }, this.#newReader());
  }

  get #end(): Point {
    return this.#pieces.at(-1)!.end;
  }

  get #scratch(): ScratchOptions | null {
    const { openScratch: openFile, signal } = this.#source;
    const heldCharacters = Math.min(this.#limits.pageBytes / 2, MAX_HELD_CHARACTERS);
    return openFile === undefined ? null : { openFile, heldCharacters, signal };
  }

  #newReader(): BlockReader {
    return new BlockReader(this.#source);
  }

  async #zxidAt(moment: Moment & { kind: 'time' }): Promise<Zxid> {
    const nowMs = this.#options.nowMs ?? Number.POSITIVE_INFINITY;
    const places = await this.searchTime(moment.wallMs);
    if (places.length > 1) throw ambiguousTime(moment.wallMs, places);
    const { before, later, gap } = places[0]!;
    // The leader's clock can be ahead of this one.
    if (moment.wallMs > Math.max(nowMs, this.#end.wallMs ?? 0)) throw this.#afterReach(moment);
    // An observer need not log, and a follower can apply a transaction before it has logged it.
    const committed = this.#options.committedZxid ?? this.#end.zxid;
    const isBehind = committed.lo !== 0 && compareInt64(committed, this.#end.zxid) > 0;
    if (later === null && isBehind) throw this.#afterReach(moment);
    if (later === null && moment.wallMs >= nowMs) return this.#end.zxid;
    if (before === null) throw await this.#beforeReach(moment);
    if (gap !== null) throw await this.#inGap(moment, gap);
    return before.zxid;
  }

  /** Returns the piece and the base for the state at a zxid. */
  async #locate(zxid: Zxid, moment: Moment): Promise<ExactBase & { readonly piece: Piece }> {
    const { committedZxid } = this.#options;
    // A new epoch has a zxid before its first transaction.
    const isEpochStart = zxid.lo === 0 && zxid.hi === committedZxid?.hi && committedZxid.lo === 0;
    if (compareInt64(zxid, this.#end.zxid) > 0 && !isEpochStart) throw this.#afterReach(moment);
    const index = this.#pieces.findIndex(({ end }) => compareInt64(zxid, end.zxid) <= 0);
    const piece = this.#pieces.at(index)!;
    const exact = await findBase(piece, zxid, this.#bases);
    if (exact !== null) return { ...exact, piece };
    if (piece.gapBefore === null) throw await this.#beforeReach(moment);
    throw await this.#inGap(moment, piece.gapBefore);
  }

  async #firstStateOf(pieces: readonly Piece[]): Promise<Point | null> {
    for (const piece of pieces) {
      const zxid = await firstState(piece, this.#bases);
      if (zxid !== null) return pointOf(piece, zxid, this.#newReader());
    }
    return null;
  }

  async #beforeReach(moment: Moment): Promise<HistoryError> {
    const from = await this.#firstStateOf(this.#pieces);
    const [why, remedy] =
      from === null
        ? ['there is no snapshot from which the logs continue', 'use a backup or another server']
        : [
            `the history reaches back to ${pointText(from)}`,
            'name a later moment, or use a backup',
          ];
    return new HistoryError({ code: 'BEFORE_REACH', from }, `${failure(moment)}: ${why}`, remedy);
  }

  async #inGap(moment: Moment, gap: Gap): Promise<HistoryError> {
    const index = this.#pieces.findIndex(({ gapBefore }) => gapBefore === gap);
    const next = await this.#firstStateOf(this.#pieces.slice(index));
    const known =
      next === null ? 'no later state is known' : `the next known state is ${pointText(next)}`;
    return new HistoryError(
      { code: 'IN_GAP', gap, next },
      `${failure(moment)}: ${gapText(gap)}, and ${known}`,
      'name another moment, or use a backup or another server',
    );
  }

  #afterReach(moment: Moment): HistoryError {
    const to = this.#end;
    const why =
      moment.kind === 'time' ? 'it is in the future of this history, which' : 'the history';
    return new HistoryError(
      { code: 'AFTER_REACH', to },
      `${failure(moment)}: ${why} ends with ${pointText(to)}`,
      'name an earlier moment',
    );
  }
}

function failure(moment: Moment): string {
  const text = moment.kind === 'zxid' ? zxidToString(moment.zxid) : timeText(moment.wallMs);
  return `cannot find the state at ${text}`;
}

function gapText({ after, before, reason, file }: Gap): string {
  const why = {
    snapshot: ` (only ${file} has their result)`,
    damaged: ` (${file} is damaged)`,
    missing: '',
  };
  return `the transactions between ${pointText(after)} and ${pointText(before)} are missing${why[reason]}`;
}
