/** A table whose rows are znodes. */
import assert from 'node:assert/strict';
import type { Chdb } from './chdb.ts';
import { eventually, type RecordStore } from './numbered-records.ts';

/** Creates a KeeperMap. Each row has a value that follows from its key, and a serial id. */
export async function createKeeperMap(chdb: Chdb, name: string): Promise<RecordStore> {
  const columns = 'n UInt32, value String, id UInt64';
  const engine = `KeeperMap('/${name}') PRIMARY KEY n`;
  await eventually(() =>
    chdb.query(`CREATE TABLE IF NOT EXISTS ${name} (${columns}) ENGINE = ${engine}`),
  );
  return {
    name,
    write: (n) =>
      chdb.query(`INSERT INTO ${name} SELECT ${n}, '${valueFor(n)}', generateSerialID('${name}')`),
    read: async () => {
      const lines = (await chdb.query(`SELECT * FROM ${name} ORDER BY n`)).split('\n');
      let lastId = -1;
      return lines.map((line) => {
        const [n, value, id] = line.split('\t');
        assert.equal(value, valueFor(Number(n)));
        assert(Number(id) > lastId, `row ${n} of ${name} has the serial id ${id}, after ${lastId}`);
        lastId = Number(id);
        return Number(n);
      });
    },
  };
}

function valueFor(n: number): string {
  return `row ${n};`.repeat(n % 50);
}
