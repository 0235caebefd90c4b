/** The table of four-letter words, and the places that must agree with it. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parseConfig } from '../../../config/config.ts';
import type { Config } from '../../../config/config-type.ts';
import { ALL_WORDS, allowsWord, wordsAllowed } from '../../../config/four-letter-words.ts';
import { speaksHttp } from '../../../server/ops/http/first-bytes.ts';
import { InProcessServer } from '../../sim/in-process-server.ts';
import { inRepository } from '../../support/repository.ts';

function configOf(...lines: readonly string[]): Config {
  const text = ['dataDir=/data', 'clientPort=2181', ...lines].join('\n');
  return parseConfig(text, { file: 'zoo.cfg', systemProperties: new Map() }).config;
}

function page(name: string): string {
  return readFileSync(inRepository(`docs/${name}`), 'utf8');
}

test('a server answers every word of the table when the whitelist is *', async () => {
  const { fourLetterWords, keeper } = configOf(
    '4lw.commands.whitelist=*',
    'clickhouse.enabled=true',
  );
  const server = await InProcessServer.start({ config: { fourLetterWords, keeper } });
  for (const word of ALL_WORDS) {
    assert.match(word, /^[a-z]{4}$/);
    assert.equal(speaksHttp(Buffer.from(word)), false, word);
    const connection = server.connect();
    connection.send(Buffer.concat([Buffer.from(word), Buffer.alloc(8)]));
    server.settle();
    assert.equal(connection.ended, 'closed', word);
    assert.doesNotMatch(connection.take().toString(), /not in the whitelist/);
  }
  assert.deepEqual(server.log.matching('cannot answer a four-letter word'), []);
  assert.deepEqual(server.log.matching('connection closed'), []);
});

test('the manual names every word', () => {
  const text = page('monitoring.md') + page('reference/compatibility.md');
  const named = new Set(
    text
      .match(/`[a-z]{4}(\s[a-z]{4})*`/g)
      ?.join()
      .match(/\w+/g),
  );
  const missing = ALL_WORDS.filter((word) => !named.has(word));
  assert.deepEqual(missing, [], `name ${missing} in docs/monitoring.md`);
});

test('the description of the whitelist names every default word', () => {
  const row = /`4lw\.commands\.whitelist` \|.*/.exec(page('reference/configuration.md'))?.[0] ?? '';
  const named = new Set(row.match(/\w+/g));
  const missing = wordsAllowed('by default').filter((it) => !named.has(it));
  assert.deepEqual(missing, [], `name ${missing} in config/keys/keys-core.ts; run npm run docs`);
});

test('the default words show only status information', () => {
  const config = configOf();
  const words = ALL_WORDS.filter((word) => allowsWord(word, config)).join(' ');
  const remedy =
    'check the new word with test/system/e2e/no-leaks.test.ts, and name it in docs/migration.md';
  assert.equal(words, 'ruok srvr stat mntr isro wchs dirs ftfl load zxid memb', remedy);
});
