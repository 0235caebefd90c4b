/** `okapi console` with Apache ZooKeeper. */

import { SERVERS } from '../support/servers.ts';
import { consoleCases } from '../unit/cli/data/console/console-cases.ts';

consoleCases(SERVERS[0]!);
