import { type ScratchFile, Spool } from '../../lib/spool.ts';
import { TextMap } from '../../lib/text-map.ts';
import type { ACL } from '../../protocol/generated/data.ts';

export type ScratchOptions = {
  readonly openFile: () => Promise<ScratchFile>;
  /** As in SpoolOptions. */
  readonly heldCharacters: number;
  readonly signal: AbortSignal | undefined;
};

/** Data as JSON: in Base64, or its place in a file. */
export type KeptData = string | readonly [position: number, length: number] | null;

/** A temporary file cannot be written. The query must go on without. */
export class NoScratchError extends Error {
  override readonly name: string = 'NoScratchError';
}

/** Longer data is not sorted, so that a merge of many runs needs little memory. */
const MAX_INLINE_BYTES = 4096;

/** The temporary files of one query. Whatever writes them rejects with NoScratchError. */
export class Scratch {
  readonly #options: ScratchOptions;
  readonly #files: ScratchFile[] = [];
  #dataFile: ScratchFile | null = null;
  #dataBytes = 0;
  readonly #unwritten: Buffer[] = [];
  readonly #acls: (readonly ACL[])[] = [];
  readonly #aclKeys = new TextMap<number>();
  #lastAcl: { readonly acl: readonly ACL[]; readonly key: number } | null = null;

  constructor(options: ScratchOptions) {
    this.#options = options;
  }

  /** Returns a list that is sorted by the first element of its items. */
  newSpool<Item extends readonly [string, ...unknown[]]>(): Spool<Item> {
    const { heldCharacters } = this.#options;
    return new Spool({ keyOf: (item) => item[0], openFile: () => this.#open(), heldCharacters });
  }

  /** Copies data. `dataOf` can read it after `flush`. */
  keep(data: Buffer | null): KeptData {
    if (data === null) return null;
    if (data.length <= MAX_INLINE_BYTES) return data.toString('base64');
    this.#unwritten.push(Buffer.from(data));
    this.#dataBytes += data.length;
    return [this.#dataBytes - data.length, data.length];
  }

  async flush(): Promise<void> {
    if (this.#unwritten.length === 0) return;
    this.#dataFile ??= await this.#open();
    await this.#dataFile.append(Buffer.concat(this.#unwritten.splice(0)));
  }

  async dataOf(kept: KeptData): Promise<Buffer | null> {
    if (kept === null) return null;
    return typeof kept === 'string' ? Buffer.from(kept, 'base64') : this.#dataFile!.read(...kept);
  }

  /** Returns the same number for equal ACLs. They stay in memory, as those of a snapshot do. */
  keyOf(acl: readonly ACL[]): number {
    if (this.#lastAcl?.acl === acl) return this.#lastAcl.key;
    const text = JSON.stringify(acl);
    const key = this.#aclKeys.get(text) ?? this.#acls.push(acl) - 1;
    this.#aclKeys.set(text, key);
    this.#lastAcl = { acl, key };
    return key;
  }

  aclOf(key: number): readonly ACL[] {
    return this.#acls[key]!;
  }

  async close(): Promise<void> {
    for (const file of this.#files.splice(0)) await file.close();
  }

  async #open(): Promise<ScratchFile> {
    const { openFile, signal } = this.#options;
    const file = await openFile().catch(noScratch);
    this.#files.push(file);
    return {
      append: (bytes) => file.append(bytes).catch(noScratch),
      read: async (position, length) => {
        signal?.throwIfAborted();
        return file.read(position, length);
      },
      close: () => file.close(),
    };
  }
}

function noScratch(cause: unknown): never {
  throw new NoScratchError('cannot write a temporary file', { cause });
}
