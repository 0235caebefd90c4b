/**
 * Faults that the soak must find (`npm run soak -- --plant NAME`). They are edits of the server's
 * source text, which this file applies as a module hook of Node.js.
 */
import type { InitializeHook, LoadHook } from 'node:module';
import type { Edit } from '../../sim/threads/planted-bugs.ts';

const EXECUTOR = 'server/io/threads/read-executor';

export const PLANTED: Readonly<Record<string, readonly Edit[]>> = {
  // A read writes behind the validated replies, so a torn listing can move back into them.
  'torn-listing': [
    [
      EXECUTOR,
      'writer.offset = REPLY_HEAD_BYTES',
      'writer.reset(this.#output).offset = this.#outputBytes + REPLY_HEAD_BYTES',
    ],
    [
      EXECUTOR,
      'const draft = this.#draftView',
      `writer.offset -= this.#outputBytes;
       this.#output.copy(this.#draft, 0, this.#outputBytes, this.#outputBytes + writer.offset);
       $&`,
    ],
  ],
  // The main thread keeps a view of a value until its znode changes, but compaction moves it.
  'stale-view': [
    [
      'storage/tree/data-tree',
      'this.#store.blocks.writeDataAndStat(node, writer)',
      `const state = JSON.stringify(this.statPersisted(node));
       const views = (this.views ??= []);
       if (views[node]?.state !== state) views[node] = { state, data: this.data(node) };
       writer.writeBuffer(views[node].data);
       this.writeStat(node, writer)`,
    ],
  ],
  // A socket is reset while it shuts down, and nobody sees the error.
  'leaked-sockets': [
    [
      'server/io/sockets/socket-closer',
      'socket.writableEnded && !socket.writableFinished',
      'false',
    ],
    ['server/io/sockets/socket-closer', "socket.on('error', this.#onResetFailed)", 'undefined'],
  ],
  // Socket threads accept without a limit, and report every connection.
  'unbounded-accepts': [
    ['server/io/threads/accept-window', 'Atomics.load(this.#count, 0) >= ACCEPT_WINDOW', 'false'],
    ['server/io/sockets/socket-listener', 'socket.remoteAddress === undefined', 'false'],
  ],
};

const planted: Edit[] = [];

export const initialize: InitializeHook<string> = (name) => {
  planted.push(...PLANTED[name]!);
};

export const load: LoadHook = async (url, context, nextLoad) => {
  const loaded = await nextLoad(url, context);
  const edits = planted.filter(([file]) => url.endsWith(`/${file}.js`));
  if (edits.length === 0) return loaded;
  const original = Buffer.from(loaded.source as Uint8Array).toString();
  return {
    ...loaded,
    source: edits.reduce((text, [, from, to]) => text.replace(from, to), original),
  };
};
