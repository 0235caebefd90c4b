/** Open editors. They outlive the view of their znode, so that no click loses unsaved text. */
import { signal } from '@preact/signals';
import type { ApiNode } from '../../znodes/api/api-types.ts';
import { toBytes } from '../text/bytes.ts';
import { toast } from '../ui/toast.tsx';
import { unpacked } from './open-gzip.ts';
import { type EditableText, isGzip, toEditable } from './value-codec.ts';

export type Draft = EditableText & {
  /** The znode when editing began, and its text. */
  readonly base: ApiNode;
  readonly baseText: string;
  /** Whether the znode has gzip. The data of `base` is then its content. */
  readonly isPacked: boolean;
};

/** By path. */
export const drafts = signal<ReadonlyMap<string, Draft>>(new Map());

export function isUnsaved(draft: Draft | undefined): boolean {
  return draft !== undefined && draft.text !== draft.baseText;
}

export async function startDraft(node: ApiNode): Promise<void> {
  const isPacked = isGzip(toBytes(node.data));
  const base = isPacked ? await unpacked(node) : node;
  if (isPacked && base === node) {
    const problem = 'Cannot edit the value: its gzip data is corrupt or too large';
    return toast(`${problem}; replace it with a file`, { tone: 'bad' });
  }
  const editable = toEditable(toBytes(base.data));
  setDraft(base.path, { ...editable, base, baseText: editable.text, isPacked });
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
