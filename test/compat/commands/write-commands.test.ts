/** The commands that write and watch znodes, against Apache ZooKeeper and a process of Okapi. */

import { SERVERS } from '../../support/servers.ts';
import { writingCases } from '../../unit/cli/data/write/writing-cases.ts';

for (const kind of SERVERS.slice(0, 2)) writingCases(kind);
