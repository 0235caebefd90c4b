import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseArguments } from '../../../../cli/command/io/yargs-parser.ts';
import { AgentLog } from '../../../../cli/vip/io/agent-log.ts';
import { vip } from '../../../../cli/vip/io/run-vip.ts';
import { KeptOutput } from '../../../support/tool-run.ts';

test('the log of okapi vip escapes control characters, also outside a terminal', () => {
  const out = new KeptOutput();
  const log = new AgentLog(parseArguments([], vip), out);
  log.line('held by é\n\u009b\u202e');
  log.error('a\n\u2028b');
  assert.deepEqual(out.lines, ['held by é\\u000a\\u009b\\u202e']);
  assert.deepEqual(out.errors, ['okapi vip: a\\u000a\\u2028b']);
});
