/** Open editors. They outlive the view of their znode, so that no click loses unsaved text. */
import { signal } from '@preact/signals';
import type { ApiNode } from '../../znodes/api/api-types.ts';
import { toBytes } from '../text/bytes.ts';
import { type EditableText, toEditable } from './value-codec.ts';

export type Draft = EditableText & {
  /** The znode when editing began, and its text. */
  readonly base: ApiNode;
  readonly baseText: string;
};

/** By path. */
export const drafts = signal<ReadonlyMap<string, Draft>>(new Map());

export function isUnsaved(draft: Draft | undefined): boolean {
  return draft !== undefined && draft.text !== draft.baseText;
}

export function startDraft(base: ApiNode): void {
  const editable = toEditable(toBytes(base.data));
  setDraft(base.path, { ...editable, base, baseText: editable.text });
}

/** Stores the draft of a path, or ends it. The browser asks before it drops unsaved text. */
export function setDraft(path: string, draft: Draft | undefined): void {
  const next = new Map(drafts.peek());
  if (draft === undefined) next.delete(path);
  else next.set(path, draft);
  drafts.value = next;
  if ([...next.values()].some(isUnsaved)) addEventListener('beforeunload', askBeforeUnload);
  else removeEventListener('beforeunload', askBeforeUnload);
}

function askBeforeUnload(event: Event): void {
  event.preventDefault();
}
