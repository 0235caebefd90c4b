import { spawn } from 'node:child_process';
import path from 'node:path';
import { ChildHandle } from '../child-handle.ts';
import { fourLetterWord } from '../four-letter-word.ts';
import { OKAPI_MAIN } from '../okapi-server.ts';
import { SUPER_DIGEST } from '../targets.ts';
import { until } from '../until.ts';
import type { ReleaseState } from './release-directories.ts';

/** Content of `ensemble.json`. */
export type EnsembleRecord = ReleaseState & {
  /** Directory in which the servers ran; their configuration files name it. */
  readonly root: string;
  /** Client, quorum and election port of each server, from server 1 on. */
  readonly ports: readonly (readonly number[])[];
  /** Content of `/zookeeper/config`. */
  readonly config: string;
};

/** Starts the server whose `zoo.cfg` is in the folder `sid` of `root`. */
export function startStored(root: string, sid: number): ChildHandle {
  const args = [
    OKAPI_MAIN,
    'server',
    '-Dzookeeper.extendedTypesEnabled=true',
    `-Dzookeeper.DigestAuthenticationProvider.superDigest=${SUPER_DIGEST}`,
    path.join(root, String(sid), 'zoo.cfg'),
  ];
  return new ChildHandle(spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'pipe'] }));
}

/** Resolves when a server reports a mode that matches. */
export function untilMode(server: ChildHandle, port: number, mode: RegExp): Promise<void> {
  return until(
    async () => {
      const text = await fourLetterWord(port, 'srvr').catch(() => '');
      return mode.test(/^Mode: (.*)$/m.exec(text)?.[1] ?? '');
    },
    () => `the server is no ${mode.source}:\n${server.log}`,
  );
}
