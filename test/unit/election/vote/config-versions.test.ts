import { equal } from 'node:assert/strict';
import { test } from 'node:test';
import { toServerId } from '../../../../election/membership/server-id.ts';
import { ConfigVersions } from '../../../../election/vote/config-versions.ts';
import { ensemble } from './election-scenario.ts';

test('only a static Apache server with the same members gets a notification without a version', () => {
  const versions = new ConfigVersions(ensemble([1]));
  const [voter, other] = [toServerId(2), toServerId(3)];
  const lines = ensemble([1, 2, 3]).text;
  const { text } = ensemble([1, 2, 3], { version: '100000007' });
  versions.note(voter, { config: lines, lineage: null });
  equal(versions.textFor(voter, text), lines);
  equal(versions.textFor(other, text), text, 'nothing is known of that server');
  const grown = ensemble([1, 2, 3, 4], { version: '100000009' }).text;
  equal(versions.textFor(voter, grown), grown, 'its lines are outdated');
  versions.note(voter, { config: lines, lineage: 'empty ' });
  equal(versions.textFor(voter, text), text, 'it runs Okapi now');
});
