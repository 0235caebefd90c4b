import { adler32 } from '../../storage/adler32.ts';
import { firstBytes } from '../../storage/disk/new-file.ts';
import { withOpenFile } from '../../storage/disk/read-file.ts';
import type { ZxidFile } from '../../storage/files/data-directories.ts';
import type { Chunks } from '../../storage/ports.ts';
import { SnapshotError } from '../../storage/snapshot/snapshot-error.ts';
import {
  looksLikeSnapshot,
  parseSnapshotFileName,
} from '../../storage/snapshot/snapshot-format.ts';
import type { BackupFile } from '../store/manifest.ts';
import type { CopyContext, KnownSnapshot } from './copy-context.ts';
import {
  type SnapshotFacts,
  SnapshotInspector,
  type VisitMark,
  type VisitNode,
} from './snapshot-facts.ts';

export type SnapshotCopy = SnapshotFacts & { readonly file: BackupFile };

/** The end of a snapshot has its checksums and its digest. */
const END_BYTES = 128;
const MAX_KNOWN = 64;

type Identity = Pick<BackupFile, 'bytes' | 'lastEntry'>;

/**
 * A snapshot of a server. If it is damaged, that becomes a problem of the run, and results are
 * null.
 */
export class ServerSnapshot {
  readonly file: ZxidFile;
  readonly known: KnownSnapshot;
  readonly #identity: Identity;
  readonly #context: CopyContext;

  private constructor(file: ZxidFile, identity: Identity, context: CopyContext) {
    this.file = file;
    this.#identity = identity;
    this.#context = context;
    const id = `${context.serverName} ${file.name} ${identity.bytes} ${identity.lastEntry}`;
    this.known = context.known.get(id) ?? {};
    if (context.known.size >= MAX_KNOWN) context.known.clear();
    context.known.set(id, this.known);
  }

  /** Returns null if the server never finished the snapshot, or is still writing it. */
  static async open(file: ZxidFile, context: CopyContext): Promise<ServerSnapshot | null> {
    return withOpenFile(context.files, file.path, async (opened) => {
      const compression = parseSnapshotFileName(file.name)?.compression ?? 'none';
      if (!(await looksLikeSnapshot(opened, compression))) return null;
      const { bytes } = opened;
      const end = Buffer.alloc(Math.min(END_BYTES, bytes));
      await opened.read(end, 0, end.length, bytes - end.length);
      return new ServerSnapshot(file, { bytes, lastEntry: adler32(end, 0, end.length) }, context);
    });
  }

  isCopiedAs({ name, bytes, lastEntry }: BackupFile): boolean {
    const own = this.#identity;
    return name === this.file.name && bytes === own.bytes && lastEntry === own.lastEntry;
  }

  async inspect(
    visit: VisitMark | null = null,
    visitNode?: VisitNode,
  ): Promise<SnapshotFacts | null> {
    if (visit === null && this.known.facts !== undefined) return this.known.facts;
    const inspector = new SnapshotInspector(this.file, visit, visitNode);
    return this.#unlessDamaged(async () => {
      for await (const _ of this.#chunks('reading', inspector, async () => {}));
      return inspector.facts;
    });
  }

  /**
   * Writes it to the store, but not to the manifest.
   *
   * @param between called between its chunks
   */
  copy(between: () => Promise<void>): Promise<SnapshotCopy | null> {
    const { writer, ports } = this.#context;
    const { name, path: source, zxid: firstZxid } = this.file;
    const inspector = new SnapshotInspector(this.file, null);
    return this.#unlessDamaged(async () => {
      const stored = await writer.write(name, this.#chunks('copying', inspector, between));
      const { facts } = inspector;
      const content = {
        firstZxid,
        lastZxid: facts.lastZxid,
        lastEntry: this.#identity.lastEntry,
        times: null,
      };
      const origin = { source, copiedMs: ports.time.nowMs() };
      return { ...facts, file: { name, kind: 'snapshot', ...stored, ...content, ...origin } };
    });
  }

  async *#chunks(verb: string, inspector: SnapshotInspector, between: () => Promise<void>): Chunks {
    const { files, ports } = this.#context;
    const opened = await files.openForReading(this.file.path);
    ports.progress.begin(`${verb} ${this.file.name}`, opened.bytes);
    try {
      let bytes = 0;
      for await (const chunk of inspector.passing(firstBytes(opened, opened.bytes), ports.gzip)) {
        bytes += chunk.length;
        yield chunk;
        ports.progress.advance(bytes);
        await between();
      }
      this.known.facts = inspector.facts;
    } finally {
      ports.progress.end();
      await opened.close();
    }
  }

  async #unlessDamaged<T>(read: () => Promise<T>): Promise<T | null> {
    // A server replaces a snapshot that it writes again, which spoils one read over the network.
    for (let attempt = 1; this.known.problem === undefined; attempt++) {
      try {
        return await read();
      } catch (error) {
        if (!(error instanceof SnapshotError)) throw error;
        if (attempt === 2) this.known.problem = error.message;
      }
    }
    this.#context.problems.add(this.known.problem);
    return null;
  }
}
