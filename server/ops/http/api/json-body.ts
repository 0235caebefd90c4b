import { isUtf8 } from 'node:buffer';
import { hasTooManyValues, MAX_JSON_VALUES } from '../../../../lib/json-values.ts';
import { MAX_CONSOLE_FILE } from '../../../../lib/text/console-file.ts';
import { ApiError } from '../../../../subtree/api/api-error.ts';
import { fileTooLarge } from '../../../../subtree/transfer/import-file.ts';
import type { Clock } from '../../../ports.ts';
import type { ApiRoute } from '../access-table.ts';
import type { HttpRequest } from '../http-message.ts';
import { type ImportBodyReader, invalidJson } from './import-body.ts';

/** Limit for a route that changes nothing, and so needs no login. The longest token fits. */
const SMALL_BODY_BYTES = 16 * 1024;
/** A value in base64, or as text with many escapes, is larger than in a ZooKeeper request. */
const BYTES_PER_REQUEST_BYTE = 4;
/** The same for an export, which is ASCII with few escapes. */
const BYTES_PER_FILE_BYTE = 2;
/** Number of largest bodies that the requests of all callers can have in memory together. */
const BODIES_IN_MEMORY = 8;
/** Time in which a body must arrive. */
const BODY_TIMEOUT_MS = 60_000;

/** Reads the bodies of POST requests, within limits for each and for all together. */
export class JsonBodies {
  readonly #maxBytes: number;
  readonly #clock: Pick<Clock, 'setTimer'>;
  readonly #isMemoryLow: () => boolean;
  /** Bytes of large bodies whose requests have no reply yet. */
  #heldBytes = 0;
  /** Bytes of the files of imports that have no reply yet. */
  #fileBytes = 0;

  /** @param maxRequestBytes `jute.maxbuffer` */
  constructor(
    maxRequestBytes: number,
    clock: Pick<Clock, 'setTimer'>,
    isMemoryLow: () => boolean = () => false,
  ) {
    this.#isMemoryLow = isMemoryLow;
    this.#maxBytes = SMALL_BODY_BYTES + BYTES_PER_REQUEST_BYTE * maxRequestBytes;
    this.#clock = clock;
  }

  /**
   * Resolves with the parsed body; an empty one counts as `{}`. Rejects with ApiError.
   *
   * @param reader takes the file of an import, which has limits of its own
   */
  async read(
    request: HttpRequest,
    { isChange }: ApiRoute,
    reader?: ImportBodyReader,
  ): Promise<unknown> {
    // A page of another origin cannot send this type without a preflight, which always fails.
    if (!/^application\/json\s*(;|$)/i.test(request.headers['content-type'] ?? '')) {
      const remedy = 'send the header Content-Type: application/json';
      throw new ApiError('NOT_JSON', 'the body is not declared as JSON', remedy);
    }
    const bytes = await new Promise<Buffer>((resolve, reject) => {
      const remedy = reader === undefined ? 'try again' : 'on a slow network, use okapi import';
      const timer = this.#clock.setTimer(BODY_TIMEOUT_MS, () =>
        reject(new ApiError('TIMEOUT', 'the body has not arrived in time', remedy)),
      );
      void this.#collect(request, isChange ? this.#maxBytes : SMALL_BODY_BYTES, reader)
        .then(resolve, reject)
        .finally(() => timer.cancel());
    });
    if (!isUtf8(bytes)) throw invalidJson();
    const text = new TextDecoder().decode(bytes);
    if (hasTooManyValues(text)) {
      const problem = `the body has more than ${MAX_JSON_VALUES} values`;
      throw new ApiError('TOO_LARGE', problem, 'send it in parts');
    }
    try {
      return text === '' ? {} : JSON.parse(text);
    } catch {
      // The message of the parser quotes the body, which can have a password.
      throw invalidJson();
    }
  }

  async #collect(
    { headers, body, signal }: HttpRequest,
    maxBytes: number,
    reader: ImportBodyReader | undefined,
  ): Promise<Buffer> {
    const tooLarge = (): ApiError =>
      new ApiError('TOO_LARGE', `the body has more than ${maxBytes} bytes`, 'send it in parts');
    const declared = Number(headers['content-length']);
    if (reader === undefined && declared > maxBytes) throw tooLarge();
    if (declared > maxBytes + BYTES_PER_FILE_BYTE * MAX_CONSOLE_FILE.bytes) throw fileTooLarge();
    const chunks: Uint8Array[] = [];
    let [length, held] = [0, 0];
    let fileBytes = 0;
    signal.addEventListener('abort', () => {
      this.#heldBytes -= held;
      this.#fileBytes -= fileBytes;
    });
    const keep = (chunk: Uint8Array): void => {
      signal.throwIfAborted();
      length += chunk.length;
      if (length > maxBytes) throw tooLarge();
      if (chunk.length > 0) chunks.push(chunk);
      const addedFileBytes = (reader?.file?.length ?? 0) - fileBytes;
      fileBytes += addedFileBytes;
      this.#fileBytes += addedFileBytes;
      if (fileBytes > maxBytes && this.#isMemoryLow()) {
        const problem = 'cannot import the file: the memory of the server is almost full';
        throw new ApiError('UNAVAILABLE', problem, 'use okapi import');
      }
      if (addedFileBytes > 0 && this.#fileBytes > MAX_CONSOLE_FILE.bytes) throw busy();
      if (length <= SMALL_BODY_BYTES) return;
      this.#heldBytes += length - held;
      held = length;
      if (this.#heldBytes > BODIES_IN_MEMORY * this.#maxBytes) throw busy();
    };
    // Leaving a `for await` would close the connection before the reply.
    const iterator = body[Symbol.asyncIterator]();
    try {
      for (let next = await iterator.next(); next.done !== true; next = await iterator.next())
        keep(reader?.push(next.value) ?? next.value);
      if (reader !== undefined) keep(reader.push(null));
    } catch (error) {
      if (error instanceof ApiError) void discard(iterator);
      throw error;
    }
    return Buffer.concat(chunks);
  }
}

function busy(): ApiError {
  return new ApiError('BUSY', 'too many large changes are in progress', 'try again');
}

/** Reads the rest of a refused body, because a browser reads the reply only after sending it. */
async function discard(chunks: AsyncIterator<Uint8Array>): Promise<void> {
  const isEnd = (): Promise<boolean> =>
    chunks.next().then(
      ({ done }) => done === true,
      () => true,
    );
  while (!(await isEnd()));
}
