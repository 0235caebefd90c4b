import { isUtf8 } from 'node:buffer';
import { hasTooManyValues, MAX_JSON_VALUES } from '../../../../lib/json-values.ts';
import { ApiError } from '../../../../subtree/api/api-error.ts';
import type { Clock } from '../../../ports.ts';
import type { ApiRoute } from '../access-table.ts';
import type { HttpRequest } from '../http-message.ts';

/** Limit for a route that changes nothing, and so needs no login. The longest token fits. */
const SMALL_BODY_BYTES = 16 * 1024;
/** A value in base64, or as text with many escapes, is larger than in a ZooKeeper request. */
const BYTES_PER_REQUEST_BYTE = 4;
/** Number of largest bodies that the requests of all callers can have in memory together. */
const BODIES_IN_MEMORY = 8;
/** Time in which a body must arrive. */
const BODY_TIMEOUT_MS = 60_000;

/** Reads the bodies of POST requests, within limits for each and for all together. */
export class JsonBodies {
  readonly #maxBytes: number;
  readonly #clock: Pick<Clock, 'setTimer'>;
  /** Bytes of large bodies whose requests have no reply yet. */
  #heldBytes = 0;

  /** @param maxRequestBytes `jute.maxbuffer` */
  constructor(maxRequestBytes: number, clock: Pick<Clock, 'setTimer'>) {
    this.#maxBytes = SMALL_BODY_BYTES + BYTES_PER_REQUEST_BYTE * maxRequestBytes;
    this.#clock = clock;
  }

  /** Resolves with the parsed body; an empty one counts as `{}`. Rejects with ApiError. */
  async read(request: HttpRequest, { isChange }: ApiRoute): Promise<unknown> {
    // A page of another origin cannot send this type without a preflight, which always fails.
    if (!/^application\/json\s*(;|$)/i.test(request.headers['content-type'] ?? '')) {
      const remedy = 'send the header Content-Type: application/json';
      throw new ApiError('NOT_JSON', 'the body is not declared as JSON', remedy);
    }
    const bytes = await new Promise<Buffer>((resolve, reject) => {
      const timer = this.#clock.setTimer(BODY_TIMEOUT_MS, () =>
        reject(new ApiError('TIMEOUT', 'the body has not arrived in time', 'try again')),
      );
      void this.#collect(request, isChange ? this.#maxBytes : SMALL_BODY_BYTES)
        .then(resolve, reject)
        .finally(() => timer.cancel());
    });
    const invalid = (): ApiError =>
      new ApiError('BAD_REQUEST', 'the body is not valid JSON in UTF-8');
    if (!isUtf8(bytes)) throw invalid();
    const text = new TextDecoder().decode(bytes);
    if (hasTooManyValues(text)) {
      const problem = `the body has more than ${MAX_JSON_VALUES} values`;
      throw new ApiError('TOO_LARGE', problem, 'send it in parts');
    }
    try {
      return text === '' ? {} : JSON.parse(text);
    } catch {
      // The message of the parser quotes the body, which can have a password.
      throw invalid();
    }
  }

  async #collect({ headers, body, signal }: HttpRequest, maxBytes: number): Promise<Buffer> {
    const tooLarge = (): ApiError =>
      new ApiError('TOO_LARGE', `the body has more than ${maxBytes} bytes`, 'send it in parts');
    if (Number(headers['content-length']) > maxBytes) throw tooLarge();
    const chunks: Uint8Array[] = [];
    let [length, held] = [0, 0];
    signal.addEventListener('abort', () => {
      this.#heldBytes -= held;
    });
    // Leaving a `for await` would close the connection before the reply.
    const iterator = body[Symbol.asyncIterator]();
    const refuse = (error: ApiError): never => {
      void discard(iterator);
      throw error;
    };
    for (let next = await iterator.next(); next.done !== true; next = await iterator.next()) {
      signal.throwIfAborted();
      length += next.value.length;
      if (length > maxBytes) refuse(tooLarge());
      chunks.push(next.value);
      if (length <= SMALL_BODY_BYTES) continue;
      this.#heldBytes += length - held;
      held = length;
      if (this.#heldBytes > BODIES_IN_MEMORY * this.#maxBytes) {
        refuse(new ApiError('BUSY', 'too many large changes are in progress', 'try again'));
      }
    }
    return Buffer.concat(chunks);
  }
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
