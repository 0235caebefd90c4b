import type { MonotonicClock } from '../../lib/clock.ts';
import type { FifoSettings } from '../config/model.ts';
import { endText, type Programs } from '../programs.ts';

/** A named pipe that stays open with or without a reader. */
export interface FifoWriter {
  /** Writes a whole line without blocking. Returns false if the pipe is full. */
  write(line: string): boolean;
  /** Whether its path still names this pipe. */
  isLinked(): Promise<boolean>;
  /** Closes the pipe, and removes it if it was created for this writer. Never rejects. */
  close(): Promise<void>;
}

export type FifoPorts = {
  readonly clock: MonotonicClock;
  readonly programs: Programs;
  /** Opens a FIFO, which is created if it is missing. Rejects with the reason and a remedy. */
  readonly openFifo: (settings: FifoSettings) => Promise<FifoWriter>;
  readonly log: (line: string) => void;
};

/** Time that a script has for the last lines before SIGTERM. */
const LAST_LINES_MS = 1000;

/** An open FIFO, and the script that reads it. */
export class FifoChannel {
  readonly settings: FifoSettings;
  readonly #writer: FifoWriter;
  readonly #ports: FifoPorts;
  readonly #abort = new AbortController();
  /** Resolves when the script has ended; null while none runs. */
  #script: Promise<void> | null = null;
  #isFull = false;
  #isClosed = false;

  constructor(settings: FifoSettings, writer: FifoWriter, ports: FifoPorts) {
    this.settings = settings;
    this.#writer = writer;
    this.#ports = ports;
  }

  /** Starts the script with the FIFO as its last argument, unless it runs. */
  startScript(): void {
    const { script, path } = this.settings;
    if (script === null || this.#script !== null) return;
    const options = {
      timeoutMs: Number.POSITIVE_INFINITY,
      args: [path],
      signal: this.#abort.signal,
    };
    this.#script = new Promise((resolve) => {
      this.#ports.programs.run(script, options, (end) => {
        this.#script = null;
        if (!this.#isClosed) {
          this.#ports.log(
            `${script.text} no longer reads ${path}: ${endText(end)}; a reload starts it again`,
          );
        }
        resolve();
      });
    });
  }

  write(line: string): void {
    const isFull = !this.#writer.write(line);
    if (isFull && !this.#isFull) {
      this.#ports.log(
        `cannot write to ${this.settings.path}: it is full, and lines are dropped; check its reader`,
      );
    }
    this.#isFull = isFull;
  }

  isLinked(): Promise<boolean> {
    return this.#writer.isLinked();
  }

  /** Resolves when the script has ended, by the end of its input or by a signal. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#writer.close();
    const timer = this.#ports.clock.setTimer(LAST_LINES_MS, () => this.#abort.abort());
    await this.#script;
    timer.cancel();
  }
}
