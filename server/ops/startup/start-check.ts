import type { Config } from '../../../config/config-type.ts';
import type { Disk } from '../../../storage/ports.ts';
import type { Finding } from './finding.ts';
import type { StartMachine } from './start-machine.ts';

/** A server to start. */
export type StartSubject = {
  readonly dataDir: string;
  readonly dataLogDir: string;
  /** Configuration with `myid`; null if only the directories are known. */
  readonly config: Config | null;
  /**
   * Whether a server is running on these directories and uses the ports, as when an operator checks
   * the next start.
   */
  readonly isRunning: boolean;
};

export type StartCheckPorts = {
  readonly machine: StartMachine;
  readonly disk: Pick<Disk, 'listDirectory'>;
};

/** Checks one condition of a start, without changing anything. */
export type StartCheck = (
  subject: StartSubject,
  ports: StartCheckPorts,
) => Promise<readonly Finding[]>;
