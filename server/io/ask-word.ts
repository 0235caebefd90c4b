import { once } from 'node:events';
import type { Socket } from 'node:net';
import { NO_DNS_ANSWER, type NoReply } from '../../health/srvr-answer.ts';

export type WordOptions = {
  /** Resolves with a connection that ends when `signal` aborts; see {@link opened}. */
  readonly open: (signal: AbortSignal) => Promise<Socket>;
  /** One limit for connecting and the reply, so that a slow peer cannot extend it byte by byte. */
  readonly timeoutMs: number;
  readonly maxBytes: number;
  /** Returns the reason for an error that has no kind of its own. */
  readonly explain: (error: Error) => string;
};

/** Sends a four-letter word to a server. Resolves with the reply, or with why there is none. */
export async function askWord(word: string, options: WordOptions): Promise<string | NoReply> {
  const end = new AbortController();
  const timer = setTimeout(() => end.abort(), options.timeoutMs);
  const chunks: Buffer[] = [];
  let isOpen = false;
  try {
    const socket = await options.open(end.signal);
    isOpen = true;
    socket.write(word);
    let receivedBytes = 0;
    for await (const chunk of socket) {
      chunks.push(chunk);
      receivedBytes += chunk.length;
      if (receivedBytes > options.maxBytes) {
        return { kind: 'failed', reason: 'the reply is too long for a ZooKeeper server' };
      }
    }
    return Buffer.concat(chunks).toString();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'EAI_AGAIN') return NO_DNS_ANSWER;
    if (end.signal.aborted) return { kind: 'timeout', afterMs: options.timeoutMs };
    // A server that has not read everything closes with a reset.
    if (isOpen && chunks.length === 0 && (code === 'ECONNRESET' || code === 'EPIPE')) return '';
    if (code === 'ECONNREFUSED') return { kind: 'refused' };
    if (code === 'ENOTFOUND') return { kind: 'unknownHost' };
    return { kind: 'failed', reason: options.explain(error as Error) };
  } finally {
    clearTimeout(timer);
  }
}

/** Resolves with a socket when it emits `event`. Destroys it when `signal` aborts, also later. */
export async function opened(socket: Socket, event: string, signal: AbortSignal): Promise<Socket> {
  // The reader of the socket also receives the error.
  socket.on('error', () => {});
  const end = (): void => void socket.destroy(new Error('timeout'));
  if (signal.aborted) end();
  signal.addEventListener('abort', end);
  socket.once('close', () => signal.removeEventListener('abort', end));
  let isResolving = socket.connecting;
  socket.once('connectionAttempt', () => {
    isResolving = false;
  });
  await once(socket, event, { signal }).catch((cause: unknown) => {
    if (!signal.aborted || !isResolving) throw cause;
    throw Object.assign(new Error('DNS does not answer', { cause }), { code: 'EAI_AGAIN' });
  });
  return socket;
}
