/** A private temporary file, which is gone when it is closed or the process ends. */
export interface ScratchFile {
  append(bytes: Uint8Array): Promise<void>;
  /** Resolves with fewer bytes only at the end of the file. */
  read(position: number, length: number): Promise<Buffer>;
  close(): Promise<void>;
}

export type SpoolOptions<Item> = {
  /** Sorts the items, as `<` compares the keys. Equal keys keep their order. */
  readonly keyOf?: (item: Item) => string;
  /** Null keeps all in memory, for a caller that limits what it adds. */
  readonly openFile: (() => Promise<ScratchFile>) | null;
  /** Characters of JSON that stay in memory. */
  readonly heldCharacters?: number;
};

const HELD_CHARACTERS = 8 << 20;
/** Memory of an item besides its JSON. */
const ITEM_CHARACTERS = 100;
/** Characters that are written, read and parsed at a time. */
const BLOCK_CHARACTERS = 32 << 10;

type Held = { readonly key: string; readonly json: string };
type Block = { readonly position: number; readonly length: number };
/** The place of a merge in one sorted run. `items` has the next one last. */
type Cursor<Item> = {
  readonly rank: number;
  readonly blocks: AsyncIterator<string> | Iterator<string>;
  items: Item[];
  /** The keys of the next item, and of the last one in its block. */
  key: string;
  lastKey: string;
};

/**
 * A list of JSON values that can be larger than memory. Add all items, then read them as often as
 * needed. What exceeds the limit goes to a file in sorted runs, which reading merges.
 */
export class Spool<Item> {
  readonly #options: SpoolOptions<Item>;
  readonly #keyOf: (item: Item) => string;
  #held: Held[] = [];
  #characters = 0;
  readonly #runs: Block[][] = [];
  #file: ScratchFile | null = null;
  #fileBytes = 0;
  count = 0;

  constructor(options: SpoolOptions<Item>) {
    this.#options = options;
    this.#keyOf = options.keyOf ?? (() => '');
  }

  /** Await each call. Rejects with the errors of the file. */
  async add(item: Item): Promise<void> {
    const { openFile, heldCharacters = HELD_CHARACTERS } = this.#options;
    const json = JSON.stringify(item);
    this.#held.push({ key: this.#keyOf(item), json });
    this.count += 1;
    this.#characters += json.length + ITEM_CHARACTERS;
    if (openFile === null || this.#characters <= heldCharacters) return;
    this.#file ??= await openFile();
    const run: Block[] = [];
    for (const block of this.#heldBlocks()) {
      const bytes = Buffer.from(block);
      await this.#file.append(bytes);
      run.push({ position: this.#fileBytes, length: bytes.length });
      this.#fileBytes += bytes.length;
    }
    this.#runs.push(run);
    this.#held = [];
    this.#characters = 0;
  }

  /** Yields all items in their order, some at a time. */
  async *batches(): AsyncGenerator<readonly Item[]> {
    const runs = [...this.#runs.map((run) => this.#fileBlocks(run)), this.#heldBlocks()];
    /** The cursor with the next item is the last. */
    const cursors: Cursor<Item>[] = [];
    const place = (cursor: Cursor<Item>): void => {
      const key = this.#keyOf(cursor.items.at(-1)!);
      const isLater = (it: Cursor<Item>): boolean =>
        it.key === key ? it.rank > cursor.rank : it.key > key;
      cursor.key = key;
      cursors.splice(cursors.findLastIndex(isLater) + 1, 0, cursor);
    };
    const load = async (cursor: Cursor<Item>): Promise<void> => {
      const { done, value } = await cursor.blocks.next();
      if (done === true) return;
      cursor.items = (JSON.parse(value) as Item[]).reverse();
      cursor.lastKey = this.#keyOf(cursor.items[0]!);
      place(cursor);
    };
    for (const [rank, blocks] of runs.entries())
      await load({ rank, blocks, items: [], key: '', lastKey: '' });
    const batch: Item[] = [];
    for (let cursor = cursors.pop(); cursor !== undefined; cursor = cursors.pop()) {
      // Runs rarely overlap, so one key usually shows that a whole block comes next.
      const other = cursors.at(-1);
      const isNext =
        other === undefined ||
        (cursor.lastKey === other.key ? cursor.rank < other.rank : cursor.lastKey < other.key);
      do batch.push(cursor.items.pop()!);
      while (isNext && cursor.items.length > 0);
      if (cursor.items.length > 0) place(cursor);
      else {
        yield batch.splice(0);
        await load(cursor);
      }
    }
  }

  async close(): Promise<void> {
    await this.#file?.close();
  }

  *#heldBlocks(): Generator<string> {
    this.#held.sort((a, b) => (a.key < b.key ? -1 : a.key === b.key ? 0 : 1));
    const parts: string[] = [];
    let characters = 0;
    for (const { json } of this.#held) {
      parts.push(json);
      characters += json.length;
      if (characters < BLOCK_CHARACTERS) continue;
      yield `[${parts.splice(0).join()}]`;
      characters = 0;
    }
    if (parts.length > 0) yield `[${parts.join()}]`;
  }

  async *#fileBlocks(run: readonly Block[]): AsyncGenerator<string> {
    for (const { position, length } of run) {
      yield (await this.#file!.read(position, length)).toString();
    }
  }
}
