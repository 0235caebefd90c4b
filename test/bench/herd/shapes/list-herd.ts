import assert from 'node:assert/strict';
import { JuteReader } from 'jute-ts';
import { readGetChildrenResponse } from '../../../../protocol/generated/proto.ts';
import { fingerprintOf } from '../large-replies.ts';
import type { Reply } from '../load-client.ts';
import { create, read } from '../requests.ts';
import type { Stage } from '../stage.ts';

const CLIENT_COUNT = 100;
const CHILD_COUNT = 500_000;
const PARENT = '/queue';

/** Many clients list one very large parent at the same time, all on the leader. */
export async function listHerd(stage: Stage): Promise<void> {
  const childCount = stage.scaled(CHILD_COUNT);
  await stage.fill(PARENT, childCount, (index) => create(`${PARENT}/${nameOf(index)}`));
  const { leader } = await stage.ensemble.whenWhole();
  const members = [stage.ensemble.all.indexOf(leader)];
  const clients = await stage.crowd.open(CLIENT_COUNT, { members });
  const list = read('getChildren', PARENT);
  let replies: Reply[] = [];
  await stage.measure(async () => {
    replies = await Promise.all(clients.map((client) => client.call(list)));
  });

  // A client may have moved to another member, whose order can differ.
  const correct = new Set<string>();
  for (const client of await stage.crowd.openOnEach()) {
    const reply = await client.fetchWhole(list);
    const names = new Set(readGetChildrenResponse(new JuteReader().reset(reply.body)).children);
    assert.equal(names.size, childCount);
    for (let index = 0; index < childCount; index++) assert(names.has(nameOf(index)));
    correct.add(fingerprintOf(reply));
  }
  for (const fingerprint of replies.map(fingerprintOf)) {
    assert(correct.has(fingerprint), `a list has ${fingerprint}; expected ${[...correct]}`);
  }
}

function nameOf(index: number): string {
  return `item-${String(index).padStart(10, '0')}`;
}
