/**
 * V8's bytecode of a script, in a file beside it.
 *
 *     cache = checksum:uint32 bytecode
 *
 * V8 compares little more than the length of the script, and damaged bytecode can end the process.
 * So the checksum covers the build of Node.js, the script and the bytecode.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { setFlagsFromString } from 'node:v8';
import { Script } from 'node:vm';
import { crc32 } from 'node:zlib';

const CHECKSUM_BYTES = 4;

/** Compiles a script, from its cache if that matches. */
export function compileWithCache(file: string): Script {
  const source = readFileSync(file);
  const cachedData = readBytecode(file, source);
  return new Script(source.toString(), { filename: file, cachedData });
}

/** Writes the cache of a script, with all of its functions. */
export function writeCodeCache(file: string): void {
  const source = readFileSync(file);
  setFlagsFromString('--no-lazy');
  const script = new Script(source.toString(), { filename: file });
  // The cache is valid only for the flags with which it is created.
  setFlagsFromString('--lazy');
  const bytecode = script.createCachedData();
  const checksum = Buffer.alloc(CHECKSUM_BYTES);
  checksum.writeUInt32BE(checksumOf(source, bytecode));
  writeFileSync(`${file}.cache`, Buffer.concat([checksum, bytecode]));
}

function readBytecode(file: string, source: Buffer): Buffer | undefined {
  try {
    const cache = readFileSync(`${file}.cache`);
    const bytecode = cache.subarray(CHECKSUM_BYTES);
    return cache.readUInt32BE() === checksumOf(source, bytecode) ? bytecode : undefined;
  } catch {
    // The cache is missing or truncated, which only costs time.
    return undefined;
  }
}

function checksumOf(source: Buffer, bytecode: Buffer): number {
  const build = JSON.stringify([process.versions, process.platform, process.config]);
  return crc32(bytecode, crc32(source, crc32(build)));
}
