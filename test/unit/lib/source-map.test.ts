import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { SourceMap, type SourceMapping } from 'node:module';
import { test } from 'node:test';
import { findSources } from '../../../lib/source-map.ts';
import { Random } from '../../support/random.ts';
import { inRepository } from '../../support/repository.ts';

test('findSources agrees with Node.js at random positions of a bundle', () => {
  const map = JSON.parse(
    readFileSync(inRepository('dist/cli/bundle/history-worker.js.map'), 'utf8'),
  );
  const random = new Random(1);
  const lineCount = map.mappings.split(';').length;
  const positions = Array.from({ length: 500 }, () => ({
    line: random.between(1, lineCount + 10),
    column: random.between(1, 80),
  }));
  const found = findSources(map, positions);
  const reference = new SourceMap(map);
  for (const position of positions) {
    const entry = reference.findEntry(position.line - 1, position.column - 1) as SourceMapping;
    const isCovered = entry.generatedLine === position.line - 1;
    const expected = isCovered ? `${entry.originalSource}:${entry.originalLine + 1}` : undefined;
    assert.equal(found.get(position), expected, JSON.stringify(position));
  }
  assert(found.size > positions.length / 2 && found.size < positions.length);
});
