import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { limitedLog } from '../../../server/limited-log.ts';
import { SimClock } from '../../sim/clock.ts';
import { SimLog } from '../../sim/in-process-server.ts';

test('limitedLog passes 100 lines of a message in a second, and then the number of skipped ones', () => {
  const lines = new SimLog();
  const clock = new SimClock();
  const log = limitedLog(lines, clock);
  for (let count = 0; count < 150; count += 1) log.warn({ count }, 'rejected');
  log.info({}, 'other');
  equal(lines.matching('rejected').length, 100);
  equal(lines.matching('other').length, 1);
  clock.pass(1000);
  for (const count of [150, 151]) log.warn({ count }, 'rejected');
  const last = lines.matching('rejected').slice(100);
  deepEqual(
    last.map(({ fields }) => fields),
    [{ count: 150, skippedLines: 50 }, { count: 151 }],
  );
});
