/** The commands that write and watch znodes, against Apache ZooKeeper. */

import { SERVERS } from '../support/servers.ts';
import { writingCases } from '../unit/cli/data/write/writing-cases.ts';

writingCases(SERVERS[0]!);
