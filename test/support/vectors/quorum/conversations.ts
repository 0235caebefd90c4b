import { readFileSync } from 'node:fs';
import { inRepository } from '../../repository.ts';

/** Bytes that one side sent before the other one said something. */
export type RecordedChunk = { readonly from: 'leader' | 'learner'; readonly hex: string };

/** What a leader and a learner said on one connection of the quorum port. */
export type Conversation = { readonly name: string; readonly chunks: readonly RecordedChunk[] };

export const CONVERSATIONS_FILE: string = inRepository(
  'test/support/vectors/quorum/apache-3.9.5.jsonl',
);

/** The conversations that were recorded between servers of Apache ZooKeeper 3.9.5. */
export function readConversations(): readonly Conversation[] {
  const lines = readFileSync(CONVERSATIONS_FILE, 'utf8').trimEnd().split('\n');
  return lines.map((line) => JSON.parse(line) as Conversation);
}

/** All that one side sent, in one piece. */
export function saidBy(conversation: Conversation, side: RecordedChunk['from']): Buffer {
  const chunks = conversation.chunks.filter(({ from }) => from === side);
  return Buffer.concat(chunks.map(({ hex }) => Buffer.from(hex, 'hex')));
}
