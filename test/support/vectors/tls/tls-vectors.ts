import { readFileSync } from 'node:fs';
import path from 'node:path';
import { inRepository } from '../../repository.ts';

export const TLS_VECTORS: string = inRepository('test/support/vectors/tls');

/** Password of all files whose name does not tell something else. */
export const PASSWORD = 'okapi-test';

export function readTlsVector(name: string): Buffer {
  return readFileSync(path.join(TLS_VECTORS, name));
}
