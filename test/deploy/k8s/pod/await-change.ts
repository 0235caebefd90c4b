/** `await-change.js ADDRESS COUNT` ends as soon as the server has another number of voters. */
import { setTimeout } from 'node:timers/promises';
import { openMember, readVoters } from './session.ts';

const POLL_MS = 10;

const client = await openMember(process.argv[2]!);
while ((await readVoters(client)).length === Number(process.argv[3])) await setTimeout(POLL_MS);
// Closing the session is a write, which would wait for the next change.
process.exit(0);
