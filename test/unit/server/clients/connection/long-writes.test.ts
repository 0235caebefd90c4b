/** Long writes, whose buffers are overwritten and used again as soon as they are done. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BufferPool } from '../../../../../lib/reused-buffers.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { InProcessServer } from '../../../../sim/in-process-server.ts';
import { create, multi, setData } from '../../../../support/vectors/requests.ts';

const dataOf = (name: string): string => name.repeat(100_000).slice(0, 100_000);

test('long writes share buffers, and tree and log have their data', async (t) => {
  const take = t.mock.method(BufferPool.prototype, 'take');
  const server = await InProcessServer.start();
  const clients = [server.session(), server.session(), server.session()];
  const expected = new Map<string, string>();
  const write = (path: string, round: number) => {
    const data = dataOf(`${path} ${round};`);
    const operation = expected.has(path) ? setData(path, data) : create(path, { data });
    expected.set(path, data);
    return round % 3 === 2 ? multi(OpCode.multi, [operation]) : operation;
  };
  for (let round = 0; round < 10; round++) {
    for (const [i, client] of clients.entries()) client.send(write(`/${i}-${round >> 1}`, round));
    server.settle();
  }
  const buffers = take.mock.calls.map(({ result }) => result);
  assert.deepEqual([buffers.length, new Set(buffers).size], [30, clients.length]);
  const check = ({ recovery }: InProcessServer): void => {
    const { tree } = recovery.database;
    for (const [path, data] of expected) assert.ok(`${tree.data(tree.find(path))}` === data, path);
  };
  check(server);
  check(await server.crashAndRestart());
});
