import type { LogSink } from './log-sink.ts';

export type LogOutputPorts = {
  readonly sink: LogSink;
  /** Calls `run` after all lines of this turn were logged. */
  readonly afterTurn: (run: () => void) => void;
  /** Starts a timer that does not keep the process running. */
  readonly setTimer: (delayMs: number, fire: () => void) => void;
  /** Called when lines are written again, after `droppedCount` lines were dropped. */
  readonly onResumed: (droppedCount: number) => void;
  /** Called once when lines wait, and the sink has accepted nothing for ten seconds. */
  readonly onStalled?: () => void;
};

/**
 * Largest size of the lines that wait in memory for a reader or for free disk space. Further lines
 * are dropped.
 */
const MAX_WAITING_BYTES = 1 << 20;
/** Largest number of bytes in one write. */
const CHUNK_BYTES = 64 << 10;
/** Pause after an error. In the meantime a disk may get free space, or a reader may return. */
const RETRY_MS = 1000;
/** A stall is counted in steps, so that a pause of the process is not taken for one. */
const STALL = { stepMs: 1000, stepCount: 10 } as const;

/**
 * Writes the server's log without ever blocking or ending the server. Lines that the system does
 * not accept wait in memory. If there are too many, further lines are dropped and counted. They are
 * dropped until all waiting lines are written, so that there is one gap and not many.
 */
export class LogOutput {
  readonly #ports: LogOutputPorts;
  #waiting: string[] = [];
  #waitingBytes = 0;
  #maxWaitingBytes = MAX_WAITING_BYTES;
  /** Bytes of the last chunk that the sink has not accepted yet; null if there are none. */
  #chunk: Buffer | null = null;
  #state: 'idle' | 'scheduled' | 'writing' | 'failed' = 'idle';
  /** Steps since the sink has accepted anything; null while they are not counted. */
  #stalledSteps: number | null = null;
  #gapCount = 0;
  #droppedCount = 0;
  #whenIdle: (() => void)[] = [];

  constructor(ports: LogOutputPorts) {
    this.#ports = ports;
  }

  /** Number of lines that were dropped since the start. */
  get droppedCount(): number {
    return this.#droppedCount;
  }

  /** Lets more lines wait, for a log that gets very many in one turn. */
  allowWaiting(bytes: number): void {
    this.#maxWaitingBytes = Math.max(this.#maxWaitingBytes, bytes);
  }

  /** Adds a line, including its newline. Never throws. */
  write(line: string): void {
    if (this.#gapCount > 0 || this.#waitingBytes + line.length > this.#maxWaitingBytes) {
      this.#gapCount++;
      this.#droppedCount++;
      return;
    }
    this.#waiting.push(line);
    this.#waitingBytes += line.length;
    if (this.#state !== 'idle') return;
    this.#state = 'scheduled';
    if (this.#stalledSteps === null && this.#ports.onStalled !== undefined) this.#watch();
    this.#ports.afterTurn(() => this.#writeNext());
  }

  /** Resolves when everything is written, which may never happen. */
  async written(): Promise<void> {
    if (this.#state === 'idle') return;
    await new Promise<void>((resolve) => this.#whenIdle.push(resolve));
  }

  /**
   * Writes what the system accepts without waiting, when the process is about to end. Never throws.
   */
  flushNow(): void {
    // A pending write completes without this process, or not at all.
    const chunk = this.#state === 'writing' ? null : this.#chunk;
    const rest = Buffer.from(this.#takeWaiting(this.#maxWaitingBytes));
    this.#ports.sink.writeNow(chunk === null ? rest : Buffer.concat([chunk, rest]));
  }

  #watch(): void {
    if (this.#state === 'idle') {
      this.#stalledSteps = null;
      return;
    }
    this.#stalledSteps = (this.#stalledSteps ?? -1) + 1;
    if (this.#stalledSteps === STALL.stepCount) this.#ports.onStalled?.();
    this.#ports.setTimer(STALL.stepMs, () => this.#watch());
  }

  #writeNext(): void {
    this.#chunk ??= this.#nextChunk();
    const chunk = this.#chunk;
    if (chunk === null) {
      this.#state = 'idle';
      for (const resolve of this.#whenIdle.splice(0)) resolve();
      return;
    }
    this.#state = 'writing';
    this.#ports.sink.write(chunk, (error, byteCount) => {
      this.#chunk = byteCount < chunk.length ? chunk.subarray(byteCount) : null;
      if (error === null && byteCount > 0) {
        this.#stalledSteps &&= 0;
        this.#writeNext();
        return;
      }
      this.#state = 'failed';
      this.#ports.setTimer(RETRY_MS, () => this.#writeNext());
    });
  }

  #nextChunk(): Buffer | null {
    if (this.#waiting.length === 0 && this.#gapCount > 0) {
      const droppedCount = this.#gapCount;
      this.#gapCount = 0;
      this.#ports.onResumed(droppedCount);
    }
    return this.#waiting.length === 0 ? null : Buffer.from(this.#takeWaiting(CHUNK_BYTES));
  }

  /** Removes and returns whole lines with a total of about `bytes`. */
  #takeWaiting(bytes: number): string {
    let count = 0;
    let taken = 0;
    while (count < this.#waiting.length && taken < bytes) taken += this.#waiting[count++]!.length;
    this.#waitingBytes -= taken;
    return this.#waiting.splice(0, count).join('');
  }
}
