/** `okapi console` with Apache ZooKeeper and a process of Okapi. */

import { SERVERS } from '../../support/servers.ts';
import { consoleCases } from '../../unit/cli/data/console/console-cases.ts';

for (const kind of SERVERS.slice(0, 2)) consoleCases(kind);
