/**
 * The commands that read znodes. `compat/commands/reading-commands.test.ts` has Apache ZooKeeper.
 */

import { IN_PROCESS } from '../../../../support/in-process-cli.ts';
import { readingCases } from './reading-cases.ts';

readingCases(IN_PROCESS);
