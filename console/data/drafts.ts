/**
 * Open editors. They outlive the view of their znode, so that no click loses unsaved text. They
 * outlive their login too, which a restart of the server ends, but only that login sees them.
 */
import { computed, signal } from '@preact/signals';
import { equalData } from '../../lib/text/equal-data.ts';
import { isBelow } from '../../lib/text/znode-path.ts';
import type { ApiNode } from '../../subtree/api/api-types.ts';
import { identities, includesAll, unsavedCount, viewer } from '../api/viewer.ts';
import { toBytes } from '../text/bytes.ts';
import { toast } from '../ui/toast.tsx';
import { unpacked } from './open-gzip.ts';
import { readNode } from './requests.ts';
import { type EditableText, fromEditable, isGzip, toEditable } from './value-codec.ts';

export type Draft = EditableText & {
  /** The znode when editing began, and its text. */
  readonly base: ApiNode;
  readonly baseText: string;
  /** Whether the znode has gzip. The data of `base` is then its content. */
  readonly isPacked: boolean;
};

/** What was typed into the dialog for a new znode, if that ended without the caller's doing. */
export type NewDraft = { readonly path: string; readonly text: string };

type Entry = { readonly owner: readonly string[] } & (
  | { readonly kind: 'edit'; readonly draft: Draft }
  | { readonly kind: 'new'; readonly draft: NewDraft }
);

const entries = signal<readonly Entry[]>([]);

/** The editors that the present login may see, by path. */
export const drafts = computed(
  (): ReadonlyMap<string, Draft> =>
    new Map(
      entries.value.flatMap((it) =>
        it.kind === 'edit' && isShown(it) ? [[it.draft.base.path, it.draft]] : [],
      ),
    ),
);

/** Whether an earlier login has left unsaved text. */
export const hasHiddenText = computed(() =>
  entries.value.some((it) => hasText(it) && !isShown(it)),
);

export function isUnsaved(draft: Draft | undefined): boolean {
  return draft !== undefined && draft.text !== draft.baseText;
}

export async function startDraft(node: ApiNode): Promise<void> {
  const owner = viewer.peek();
  const isPacked = isGzip(toBytes(node.data));
  const base = isPacked ? await unpacked(node) : node;
  if (isPacked && base === node) {
    const problem = 'Cannot edit the value: its gzip data is corrupt or too large';
    return toast(`${problem}; replace it with a file`, { tone: 'bad' });
  }
  if (drafts.peek().has(base.path) || !includesAll(viewer.peek(), owner)) return;
  const editable = toEditable(toBytes(base.data));
  setDraft(base.path, { ...editable, base, baseText: editable.text, isPacked });
}

/** Stores the draft of a path, or ends it. */
export function setDraft(path: string, draft: Draft | undefined): void {
  const shown = drafts.peek().get(path);
  const others = entries.peek().filter((it) => it.draft !== shown);
  store(draft ? [...others, { kind: 'edit', draft, owner: identities.peek() }] : others);
}

/** Like {@link setDraft}, but offers the way back to unsaved text that it displaces. */
export function replaceDraft(path: string, draft: Draft | undefined): void {
  const displaced = drafts.peek().get(path);
  setDraft(path, draft);
  if (!isUnsaved(displaced)) return;
  const action = { label: 'Keep editing', run: () => replaceDraft(path, displaced) };
  toast('Discarded your text', { action });
}

/** Lets an editor that stays open continue from `saved`, if the znode now has that text. */
export async function continueDraft(saved: Draft): Promise<void> {
  const { path } = saved.base;
  const node = await readNode({ path }).catch(() => null);
  const base = node !== null && saved.isPacked ? await unpacked(node) : node;
  const draft = drafts.peek().get(path);
  if (base === null || draft === undefined) return;
  if (!equalData(toBytes(base.data), fromEditable(saved))) return;
  setDraft(path, { ...draft, base, baseText: saved.text });
}

/** Lets the editors of a renamed subtree follow their znodes. */
export async function moveDrafts(from: string, to: string): Promise<void> {
  for (const oldPath of [...drafts.peek().keys()].filter((it) => isBelow(it, from))) {
    const draft = drafts.peek().get(oldPath);
    if (draft === undefined) continue;
    const moved = { ...draft, base: { ...draft.base, path: to + oldPath.slice(from.length) } };
    setDraft(oldPath, undefined);
    replaceDraft(moved.base.path, moved);
    await continueDraft({ ...moved, text: moved.baseText });
  }
}

export function keepNewDraft(draft: NewDraft, owner: readonly string[]): void {
  store([...entries.peek(), { kind: 'new', draft, owner }]);
}

/** Removes and returns what {@link keepNewDraft} has kept for this login. */
export function takeNewDraft(): NewDraft | undefined {
  const entry = entries.peek().find((it) => it.kind === 'new' && isShown(it));
  store(entries.peek().filter((it) => it !== entry));
  return entry?.kind === 'new' ? entry.draft : undefined;
}

/**
 * Lets the login that has replaced `before`, as after a mistyped password, take over the editors of
 * the znodes that it may read.
 */
export async function handOverDrafts(before: readonly string[]): Promise<void> {
  const owner = identities.peek();
  const isLeft = (it: Entry): boolean =>
    includesAll(before, it.owner) && !includesAll(owner, it.owner);
  for (const entry of entries.peek().filter(isLeft)) {
    if (entry.kind === 'new') continue;
    const { path, stat } = entry.draft.base;
    const node = await readNode({ path }).catch(() => null);
    if (node?.stat.czxid !== stat.czxid || !includesAll(identities.peek(), owner)) continue;
    store(entries.peek().map((it) => (it === entry ? { ...it, owner } : it)));
  }
}

export function dropDrafts(): void {
  store([]);
}

function isShown({ owner }: Entry): boolean {
  return includesAll(viewer.value, owner);
}

function hasText(entry: Entry): boolean {
  return entry.kind === 'new' || isUnsaved(entry.draft);
}

/** The browser asks before it drops unsaved text. */
function store(next: readonly Entry[]): void {
  entries.value = next;
  unsavedCount.value = next.filter(hasText).length;
  if (next.some(hasText)) addEventListener('beforeunload', askBeforeUnload);
  else removeEventListener('beforeunload', askBeforeUnload);
}

function askBeforeUnload(event: Event): void {
  event.preventDefault();
}
