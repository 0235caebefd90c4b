import { readFileSync } from 'node:fs';
import { inRepository } from '../repository.ts';

/** What a real server said on the election port: see README.md for how it was recorded. */
export type RecordedElectionMessage = {
  /** What was special about the ensemble. */
  readonly ensemble: string;
  /** The sid of the server; 4 is an observer. */
  readonly from: number;
  readonly kind: 'initialMessage' | 'notification';
  /** In hex; a notification without the length of its frame. */
  readonly bytes: string;
};

/** The file, from dist/test/support/vectors. */
export const ELECTION_RECORDING: string = inRepository(
  'test/support/vectors/election/apache-3.9.5.jsonl',
);

/** Reads the recorded messages: one a line, as JSON. */
export function readElectionRecording(): readonly RecordedElectionMessage[] {
  const lines = readFileSync(ELECTION_RECORDING, 'utf8').trimEnd().split('\n');
  return lines.map((line) => JSON.parse(line) as RecordedElectionMessage);
}
