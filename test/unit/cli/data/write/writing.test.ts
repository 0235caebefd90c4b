/**
 * The commands that write znodes. `compat/commands/write-commands.test.ts` has Apache ZooKeeper.
 */

import { IN_PROCESS } from '../../../../support/in-process-cli.ts';
import { writingCases } from './writing-cases.ts';

writingCases(IN_PROCESS);
