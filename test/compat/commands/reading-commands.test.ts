/** The commands that read znodes, against Apache ZooKeeper and a process of Okapi. */

import { SERVERS } from '../../support/servers.ts';
import { readingCases } from '../../unit/cli/data/node/reading-cases.ts';

for (const kind of SERVERS) readingCases(kind);
