import type { Socket } from 'node:net';
import type { SocketTurns } from './socket-turns.ts';

/**
 * Passes everything that a socket receives to `onData`. Returns a function that ends this.
 *
 * Node.js puts received bytes into a stream with `push`, which then emits them as an event. That
 * takes longer than the server needs for a read, so the bytes are taken before, unless the socket
 * is paused or has bytes from such a time. If a version of Node.js does not call `push`, the event
 * passes them all the same.
 *
 * The end of the input is given to `closer`, because the system reports those of thousands of
 * sockets without a pause.
 */
export function receiveInput(
  socket: Socket,
  { bursts, closer }: SocketTurns,
  onData: (chunk: Buffer) => void,
): () => void {
  const push = socket.push.bind(socket);
  socket.push = (chunk: Buffer | null): boolean => {
    if (bursts.defers(socket, chunk)) return chunk !== null;
    if (chunk === null) {
      closer.add(() => {
        if (socket.destroyed) return;
        push(null);
        // As Node.js does it after `push`: without a read, the stream does not notice its end.
        socket.read(0);
      });
      return false;
    }
    if (socket.isPaused() || socket.readableLength > 0) return push(chunk);
    onData(chunk);
    return true;
  };
  socket.on('data', onData);
  // A `close` event follows, after which the input would be too late.
  socket.on('error', bursts.release);
  return () => {
    socket.off('data', onData);
    socket.off('error', bursts.release);
    socket.push = push;
  };
}
