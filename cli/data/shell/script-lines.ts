import { TextDecoder } from 'node:util';

/**
 * Yields the lines of a script as they arrive. Lines end with LF, CRLF or CR. The text is UTF-8,
 * or UTF-16 after its byte order mark.
 */
export async function* scriptLines(input: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  let decoder: TextDecoder | null = null;
  let partial = '';
  for await (const chunk of input) {
    // Neither byte occurs in UTF-8.
    decoder ??= new TextDecoder({ 255: 'utf-16le', 254: 'utf-16be' }[chunk[0]!] ?? 'utf-8');
    const lines = decoder.decode(chunk, { stream: true }).split(/[\r\n]/);
    lines[0] = partial + lines[0];
    partial = lines.pop()!;
    yield* lines.filter((line) => line !== '');
  }
  partial += decoder?.decode() ?? '';
  if (partial !== '') yield partial;
}
