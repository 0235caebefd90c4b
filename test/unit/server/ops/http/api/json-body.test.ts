import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiRoute } from '../../../../../../server/ops/http/access-table.ts';
import { JsonBodies } from '../../../../../../server/ops/http/api/json-body.ts';
import { SimClock } from '../../../../../sim/clock.ts';
import { request } from '../http-request.ts';

test('the rest of a body that is too large is read, until its connection fails', async () => {
  let count = 0;
  async function* chunks(): AsyncGenerator<Uint8Array> {
    for (; count < 5; count++) yield Buffer.alloc(10_000);
    throw new Error('the connection is reset');
  }
  const asked = request('/', { headers: { 'content-type': 'application/json' }, body: chunks() });
  const bodies = new JsonBodies(1000, new SimClock());
  await assert.rejects(bodies.read(asked, {} as ApiRoute), /more than 16384 bytes/);
  await new Promise(setImmediate);
  assert.equal(count, 5);
});

test('a body with too many values is refused unparsed; text in strings does not count', async () => {
  const read = (text: string): Promise<unknown> => {
    const body = (async function* () {
      yield Buffer.from(text);
    })();
    const asked = request('/', { headers: { 'content-type': 'application/json' }, body });
    return new JsonBodies(1 << 20, new SimClock()).read(asked, { isChange: true } as ApiRoute);
  };
  for (const unit of ['[', '{"a":', '"\\\\",']) {
    await assert.rejects(read(`[${unit.repeat(250_000)}`), /more than 250000 values/);
  }
  const text = '"[{,'.repeat(250_000);
  assert.equal(await read(JSON.stringify(text)), text);
});
