import { type Finding, finding } from './finding.ts';
import type { StartSubject } from './start-check.ts';

/** Reminds of the key that the guides set for a migration, and that is easy to forget. */
export async function checkSessionPasswords({ config }: StartSubject): Promise<readonly Finding[]> {
  if (config?.keepsApachePasswords !== true) return [];
  const what = 'with apacheSessionPasswords=true, any client can close the session of another';
  return [
    finding('warning', 'sessions', what, 'remove the key when you no longer need a rollback'),
  ];
}
