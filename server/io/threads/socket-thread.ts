/**
 * Entry file of a socket thread. It accepts clients and moves their bytes between their sockets and
 * the main thread, which alone knows what they mean.
 */

import assert from 'node:assert';
import type { Socket } from 'node:net';
import { type MessagePort, parentPort, workerData } from 'node:worker_threads';
import { isolateLookups } from '../../../lib/io/dns/isolate-lookups.ts';
import { withholdNativeFiles } from '../../../lib/io/native-files.ts';
import type { OpenSocket } from '../../../lib/listening-set.ts';
import { SocketListener, type SocketListenerOptions } from '../sockets/socket-listener.ts';
import { createSocketTurns } from '../sockets/socket-turns.ts';
import { AcceptWindow } from './accept-window.ts';
import { ByteRing } from './byte-ring.ts';
import { ClientSocket } from './client-socket.ts';
import { ConnectionIds } from './connection-ids.ts';
import { InputWindows } from './input-windows.ts';
import { KeptWrites } from './kept-writes.ts';
import { decodeDeadline, RecordKind } from './records.ts';
import type {
  ListenerMessage,
  ListenMessage,
  SocketThreadData,
  SocketThreadMessage,
  TreeMessage,
} from './socket-thread-messages.ts';
import { ThreadLink } from './thread-link.ts';
import { ThreadReads } from './thread-reads.ts';

const GARBAGE_TICK_MS = 3000;

class SocketThread {
  readonly #port: MessagePort;
  readonly #link: ThreadLink;
  readonly #listeners = new Map<number, SocketListener>();
  /** Sockets that listen, by the id that the main thread has given them. */
  readonly #listening = new Map<number, OpenSocket>();
  readonly #log = {
    error: (fields: object, message: string) => this.#tell({ kind: 'problem', fields, message }),
  };
  readonly #turns = createSocketTurns(this.#log);
  readonly #reads: ThreadReads;
  readonly #sockets = new Map<number, ClientSocket>();
  readonly #kept = new KeptWrites();
  readonly #ids = new ConnectionIds();
  readonly #window: AcceptWindow;
  readonly #inputWindows = new InputWindows();

  constructor(port: MessagePort, data: SocketThreadData) {
    const { toMain, fromMain, acceptWindow, maxRequestBytes } = data;
    this.#port = port;
    this.#window = new AcceptWindow(acceptWindow);
    this.#link = new ThreadLink({
      inbound: new ByteRing(fromMain),
      outbound: new ByteRing(toMain),
      wake: () => this.#tell(0),
      // All sockets are read before.
      afterBatch: setImmediate,
      afterTurn: setImmediate,
      onRecord: (id, kind, bytes) => this.#onRecord(id, kind, bytes),
      onSpace: () => {
        for (const socket of this.#sockets.values()) socket.onSpace();
      },
    });
    this.#reads = new ThreadReads(this.#link, maxRequestBytes, this.#turns.garbage);
    port.on('message', (message: 0 | TreeMessage | ListenerMessage) => {
      if (message === 0) this.#link.onWake();
      else if (message.kind === 'listener') this.#addListener(message.listenerId, message.options);
      else if (message.kind === 'listen') void this.#listen(message);
      else if (message.kind === 'tls') this.#listener(message).updateTls(message.context);
      else if (message.kind === 'tree') this.#reads.showTree(message.tree);
      else this.#reads.showPart(message.part);
    });
  }

  start(): void {
    setInterval(() => this.#turns.garbage.onTick(performance.now()), GARBAGE_TICK_MS).unref();
    this.#tell({ kind: 'started' });
    this.#link.onWake();
  }

  #addListener(listenerId: number, options: SocketListenerOptions): void {
    const listener = new SocketListener(options, this.#log, {
      onAccepted: () => this.#turns.inputs.onAccepted(),
      onSocket: (socket) => this.#onSocket(socket),
      onHello: () => this.#window.noteStep(),
      onHandshakeFailed: (client, reason) =>
        this.#reportRejected({ kind: 'handshakeFailed', client, reason }),
      onHandshakeExceeded: () => this.#reportRejected({ kind: 'handshakeExceeded' }),
    });
    this.#listeners.set(listenerId, listener);
  }

  #listener({ listenerId }: { readonly listenerId: number }): SocketListener {
    const listener = this.#listeners.get(listenerId);
    assert(listener !== undefined, 'the main thread announces a listener before it uses it');
    return listener;
  }

  async #listen(request: ListenMessage): Promise<void> {
    const { socketId, address, port } = request;
    const listener = this.#listener(request);
    try {
      const socket = await listener.open(address, port);
      this.#listening.set(socketId, socket);
      this.#tell({ kind: 'listening', socketId, port: socket.port });
    } catch (error) {
      const { message, ...system } = error as NodeJS.ErrnoException;
      this.#tell({ kind: 'failed', socketId, message, system });
    }
  }

  #stopListening(socketId: number): void {
    // This thread may be the one that could not listen.
    this.#listening.get(socketId)?.close();
    this.#listening.delete(socketId);
  }

  #tell(message: SocketThreadMessage): void {
    this.#port.postMessage(message);
  }

  #reportRejected(message: SocketThreadMessage): void {
    this.#window.enter(this.#link);
    this.#tell(message);
  }

  #onSocket(socket: Socket): void {
    this.#window.enter(this.#link);
    const id = this.#ids.take();
    const client = new ClientSocket(id, socket, {
      link: this.#link,
      turns: this.#turns,
      reads: this.#reads,
      windows: this.#inputWindows,
      onClose: () => this.#sockets.delete(id),
    });
    this.#sockets.set(id, client);
  }

  #returnMark(): void {
    this.#reads.report();
    this.#link.send(0, RecordKind.MARK);
  }

  #onRecord(id: number, kind: number, bytes: Buffer): void {
    this.#turns.garbage.onInput(bytes.length);
    if (kind === RecordKind.STOP_LISTENING) this.#stopListening(id);
    else if (kind === RecordKind.RELEASE) this.#ids.release(id);
    else if (kind === RecordKind.FINISH) this.#tell({ kind: 'finished' });
    else if (kind === RecordKind.READ_UNTIL) this.#reads.untilMs = decodeDeadline(bytes);
    else if (kind === RecordKind.MARK) this.#turns.inputs.afterInput(() => this.#returnMark());
    else if (kind === RecordKind.FORGET_DATA) this.#turns.garbage.onFreed(this.#kept.forget());
    else if (kind === RecordKind.KEPT_DATA) this.#pass(id, RecordKind.DATA, this.#kept.add(bytes));
    else if (kind !== RecordKind.SAME_DATA) this.#pass(id, kind, bytes);
    else this.#pass(id, RecordKind.DATA, this.#kept.at(bytes.readInt32LE()));
  }

  #pass(id: number, kind: number, bytes: Buffer): void {
    // A socket can be closed before the main thread has learned of it.
    this.#sockets.get(id)?.receive(kind, bytes);
  }
}

if (parentPort !== null) {
  // For the host checks and revocation lists of TLS.
  isolateLookups();
  withholdNativeFiles();
  new SocketThread(parentPort, workerData as SocketThreadData).start();
}
