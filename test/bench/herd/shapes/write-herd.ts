import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { checkValue } from '../large-replies.ts';
import { create, setData } from '../requests.ts';
import type { Stage } from '../stage.ts';

const WRITER_COUNT = 2000;
const VALUE_BYTES = 500_000;
/** The writers share a few znodes, since a value for each would not fit into a member. */
const ZNODE_COUNT = 20;
/** A writer hears nothing before its turn, and on a busy machine the last turn takes minutes. */
const SESSION_TIMEOUT_MS = 600_000;
const PARENT = '/reports';
/** Offset of version in a Stat. */
const VERSION_OFFSET = 32;

/** Many clients write one large value each, at the same time. */
export async function writeHerd(stage: Stage): Promise<void> {
  const writers = await stage.crowd.open(stage.scaled(WRITER_COUNT), {
    sessionTimeoutMs: SESSION_TIMEOUT_MS,
  });
  const znodes = Array.from({ length: Math.min(ZNODE_COUNT, writers.length) }, (_, index) => {
    const [path, value] = [`${PARENT}/${index}`, randomBytes(VALUE_BYTES)];
    return { path, value, request: setData(path, value), versions: new Set<number>() };
  });
  await stage.fill(PARENT, znodes.length, (index) => create(znodes[index]!.path));
  await stage.measure(() =>
    Promise.all(
      writers.map(async (writer, index) => {
        const { path, request, versions } = znodes[index % znodes.length]!;
        const version = (await writer.call(request)).body.readInt32BE(VERSION_OFFSET);
        assert(!versions.has(version), `two writes of ${path} got version ${version}`);
        versions.add(version);
      }),
    ),
  );

  for (const client of await stage.crowd.openOnEach()) {
    for (const { path, value, versions } of znodes) {
      const { body } = await checkValue(client, path, value);
      const version = body.readInt32BE(4 + VALUE_BYTES + VERSION_OFFSET);
      assert(version >= Math.max(...versions), `${path} has lost an acknowledged write`);
    }
  }
}
