import { once } from 'node:events';
import { connect, createServer, type Server } from 'node:net';
import type { RecordedChunk } from './conversations.ts';

/**
 * A proxy on a loopback port that keeps what passes through it, connection by connection, in the
 * order in which it came.
 */
export class RecordingProxy {
  readonly #server: Server;
  readonly #connections: RecordedChunk[][] = [];
  readonly #waiting = new Set<{ readonly check: () => boolean; readonly resolve: () => void }>();

  private constructor(targetPort: number) {
    this.#server = createServer((learner) => {
      const chunks: RecordedChunk[] = [];
      this.#connections.push(chunks);
      const leader = connect({ host: '127.0.0.1', port: targetPort });
      for (const [from, to, who] of [
        [learner, leader, 'learner'],
        [leader, learner, 'leader'],
      ] as const) {
        from.setNoDelay(true);
        from.on('data', (bytes: Buffer) => {
          this.#keep(chunks, who, bytes);
          to.write(bytes);
        });
        from.on('end', () => to.end());
        from.on('error', () => to.destroy());
      }
    });
  }

  static async start(targetPort: number, port: number): Promise<RecordingProxy> {
    const proxy = new RecordingProxy(targetPort);
    proxy.#server.listen(port, '127.0.0.1');
    await once(proxy.#server, 'listening');
    return proxy;
  }

  /** What has passed through the newest connection. */
  get newest(): readonly RecordedChunk[] {
    return this.#connections.at(-1) ?? [];
  }

  get connectionCount(): number {
    return this.#connections.length;
  }

  /** Resolves when `check` holds, which is looked at after each chunk. */
  async until(check: () => boolean): Promise<void> {
    if (check()) return;
    await new Promise<void>((resolve) => this.#waiting.add({ check, resolve }));
  }

  async stop(): Promise<void> {
    this.#server.close();
  }

  #keep(chunks: RecordedChunk[], from: RecordedChunk['from'], bytes: Buffer): void {
    const last = chunks.at(-1);
    const hex = bytes.toString('hex');
    if (last?.from === from) chunks[chunks.length - 1] = { from, hex: last.hex + hex };
    else chunks.push({ from, hex });
    for (const waiting of this.#waiting) {
      if (!waiting.check()) continue;
      this.#waiting.delete(waiting);
      waiting.resolve();
    }
  }
}
