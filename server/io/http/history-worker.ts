/** Entry of the thread that reads the history for the API; see `HistoryThread`. */
import { createHash } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { parentPort, resourceLimits, workerData } from 'node:worker_threads';
import { HistoryCache, openFileHistory } from '../../../history/files/file-history.ts';
import { HistoryReader } from '../../../history/reader/history-reader.ts';
import { CallerRights } from '../../../history/reader/history-rights.ts';
import type { IdleParts } from '../../../history/reader/later-acls.ts';
import { recentHistory } from '../../../history/reader/recent-history.ts';
import { Permission } from '../../../protocol/permission.ts';
import { AuthorReader } from '../../../storage/authors/authors.ts';
import { NodeGzip } from '../../../storage/io/snapshot-gzip.ts';
import { ApiError } from '../../../subtree/api/api-error.ts';
import type { HistoryCall } from '../../../subtree/api/api-query.ts';
import type { HistoryApi } from '../../../subtree/api/api-types.ts';
import { AccessControl } from '../../clients/auth/access-control.ts';
import { aclProviders } from '../../clients/auth/providers.ts';
import { secretIds } from '../../ops/http/caller-access.ts';
import type { FromWorker, HistoryWorkerData, JobStart, ToWorker } from './history-messages.ts';
import { JobScratch } from './job-scratch.ts';
import { PinningDisk } from './pinning-disk.ts';

/** Length of the lines that are sent together. */
const CHUNK_CHARACTERS = 64 << 10;
/** Pairs of caller and subtree whose further pages need not read the newer logs again. */
const MAX_IDLE_PARTS = 32;

const data = workerData as HistoryWorkerData;
const access = new AccessControl(data, aclProviders(data.schemes));
const cache = new HistoryCache();
/** The last used comes last. */
const idleParts = new Map<string, IdleParts>();
const heapBytes = resourceLimits.maxOldGenerationSizeMb! * 2 ** 20;
/** Three jobs share the heap. */
const limits = { pageBytes: heapBytes / 8, batchBytes: heapBytes / 32 };

parentPort!.on('message', (start: JobStart) => void runJob(start));

async function runJob({ call, ids, isNamedOnly, upTo, horizon, port }: JobStart): Promise<void> {
  const stop = new AbortController();
  const { signal } = stop;
  let onReply: (reply: ToWorker) => void = () => {};
  const onMessage = (message: ToWorker): void => {
    if (message.kind === 'abort') stop.abort();
    onReply(message);
  };
  port.on('message', onMessage).on('close', () => onMessage({ kind: 'abort' }));
  const send = (message: FromWorker): void => {
    port.postMessage(
      message,
      message.kind === 'chunk' ? [message.bytes.buffer as ArrayBuffer] : [],
    );
  };
  const ask = async (message: FromWorker): Promise<ToWorker> => {
    signal.throwIfAborted();
    send(message);
    const reply = await new Promise<ToWorker>((resolve) => {
      onReply = resolve;
    });
    signal.throwIfAborted();
    return reply;
  };
  const { directories } = data;
  const proven = secretIds(ids);
  const disk = new PinningDisk();
  const scratch = new JobScratch(directories.snapDir, data.diskLowWaterBytes, disk);
  const reader = new HistoryReader({
    openFileHistory: async () => {
      await disk.pin(directories);
      const options = { directories, committedZxid: upTo, nowMs: Date.now(), cache, limits };
      const ports = { disk, gzip: new NodeGzip(), openScratch: () => scratch.open() };
      const whole = await openFileHistory({ ...options, signal }, ports);
      return horizon === null ? whole : recentHistory(whole, horizon);
    },
    authors: new AuthorReader(directories.snapDir, disk),
    rights: new CallerRights({
      permits: (acl, permission) => access.permits(acl, permission, ids),
      ...(isNamedOnly && { names: (acl) => access.permitsByName(acl, Permission.READ, proven) }),
      presentRights: async (paths, since) => {
        const reply = await ask({ kind: 'question', paths, since });
        return (reply as ToWorker & { kind: 'rights' }).bits;
      },
      idlePartsOf: (subtree) => idlePartsOf(JSON.stringify([ids, subtree])),
      maxBytes: heapBytes / 8,
      nextTurn,
    }),
  });
  try {
    for await (const bytes of chunksOf(valuesOf(call, reader))) await ask({ kind: 'chunk', bytes });
    send({ kind: 'end' });
  } catch (error) {
    if (error instanceof ApiError) send({ kind: 'refused', problem: error.problem });
    else send({ kind: 'failed', error: (error as Error).stack ?? String(error) });
  } finally {
    // The history may be reading ahead.
    stop.abort();
    await disk.unpin();
    await scratch.close();
    port.close();
  }
}

function idlePartsOf(text: string): IdleParts {
  const key = createHash('sha256').update(text).digest('base64');
  const parts = idleParts.get(key) ?? new WeakMap();
  idleParts.delete(key);
  if (idleParts.size === MAX_IDLE_PARTS) idleParts.delete(idleParts.keys().next().value!);
  idleParts.set(key, parts);
  return parts;
}

async function* valuesOf(call: HistoryCall, api: HistoryApi): AsyncGenerator<object> {
  const answer = api[call.route](call.query as never);
  if (Symbol.asyncIterator in answer) yield* answer;
  else yield await answer;
}

/** The first line is sent at once, so that the reply begins. */
async function* chunksOf(values: AsyncIterable<object>): AsyncGenerator<Uint8Array> {
  const encoder = new TextEncoder();
  let [text, minLength] = ['', 0];
  for await (const value of values) {
    text += `${JSON.stringify(value)}\n`;
    if (text.length < minLength) continue;
    yield encoder.encode(text);
    [text, minLength] = ['', CHUNK_CHARACTERS];
  }
  if (text !== '') yield encoder.encode(text);
}
