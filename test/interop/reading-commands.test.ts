/** The commands that read znodes, against Apache ZooKeeper. */

import { SERVERS } from '../support/servers.ts';
import { readingCases } from '../unit/cli/data/node/reading-cases.ts';

readingCases(SERVERS[0]!);
