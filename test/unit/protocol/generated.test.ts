import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { describe, it } from 'node:test';
import { compile, type SchemaFile } from 'jute-ts/compiler';
import { inRepository } from '../../support/repository.ts';

/** Path from dist/test/unit/protocol to the repository. */
const PROTOCOL: string = inRepository('protocol');
const SCHEMA: string = path.join(PROTOCOL, 'schema');
const GENERATED: string = path.join(PROTOCOL, 'generated');

const schema = (name: string): SchemaFile => ({
  name,
  text: readFileSync(path.join(SCHEMA, name), 'utf8'),
});

describe('protocol/generated', () => {
  const names = readdirSync(SCHEMA).filter((name) => name.endsWith('.jute'));
  const results = compile(names.map(schema), schema);

  it('contains exactly the files that the schemas compile to', () => {
    assert.deepEqual(readdirSync(GENERATED).sort(), [...results.keys()].sort());
  });

  for (const [name, text] of results) {
    it(`contains ${name} as compiled from the schema; otherwise run \`npm run generate\``, () => {
      assert.equal(readFileSync(path.join(GENERATED, name), 'utf8'), text);
    });
  }
});
