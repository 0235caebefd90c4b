import { diffLines, diffWordsWithSpace } from 'diff';
import type { ComponentChildren, VNode } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { formatCount } from '../text/format.ts';
import { PartialList } from './notices.tsx';
import { marked } from './text.tsx';

/** Unchanged lines around a change. */
const CONTEXT = 3;
const PAGE_LINES = 500;
/** After this time, the texts count as different throughout. */
const TIMEOUT_MS = 200;

type Line = {
  readonly kind: 'same' | 'removed' | 'added' | 'skipped';
  readonly text: string;
  readonly number?: number;
  /** The line that this line replaces, or is replaced by. */
  readonly other?: string | undefined;
};

/** The lines in which two texts differ, with changed words marked. `toText` makes the texts. */
export function Difference({ before, after }: { before: string; after: string }): VNode {
  const all = useMemo(() => compare(before, after), [before, after]);
  const [limit, setLimit] = useState(PAGE_LINES);
  if (before === after) return <p class="muted">The values are identical.</p>;
  return (
    <div class="difference" dir="ltr">
      {all.slice(0, limit).map((line) => (
        <div class={`line ${line.kind}`}>
          <span class="line-number">{line.number}</span>
          <span class="line-sign">{{ removed: '−', added: '+' }[line.kind as string]}</span>
          <span class="line-text">{showLine(line)}</span>
        </div>
      ))}
      {all.length > limit && (
        <PartialList onMore={() => setLimit(limit + 4 * PAGE_LINES)}>
          {formatCount(all.length - limit, 'more line')}
        </PartialList>
      )}
    </div>
  );
}

function compare(before: string, after: string): Line[] {
  const parts = diffLines(before, after, { timeout: TIMEOUT_MS }) ?? [
    { value: before, removed: true, added: false },
    { value: after, removed: false, added: true },
  ];
  const texts = parts.map((part) => part.value.match(/[^\n]*\n|[^\n]+/g) ?? []);
  let oldCount = 0;
  let newCount = 0;
  return parts.flatMap(({ added, removed }, index): Line[] => {
    const own = texts[index]!;
    const kind = added ? 'added' : removed ? 'removed' : 'same';
    const isPaired = added ? parts[index - 1]?.removed : removed && parts[index + 1]?.added;
    const others = isPaired ? texts[index + (added ? -1 : 1)] : undefined;
    const first = (removed ? oldCount : newCount) + 1;
    if (!added) oldCount += own.length;
    if (!removed) newCount += own.length;
    const lines = own.map(
      (text, at): Line => ({ kind, text, number: first + at, other: others?.[at] }),
    );
    const head = index === 0 ? 0 : CONTEXT;
    const skipped = own.length - head - (index === parts.length - 1 ? 0 : CONTEXT);
    if (kind === 'same' && skipped > 1) {
      lines.splice(head, skipped, {
        kind: 'skipped',
        text: formatCount(skipped, 'unchanged line'),
      });
    }
    return lines;
  });
}

function showLine({ kind, text, other }: Line): ComponentChildren {
  const body = (line: string): string => line.replace(/\r?\n$/, '');
  if (other === undefined) return marked(body(text), { isMultiline: true });
  // Line ends are shown only where they differ.
  const hasSameEnd = text.slice(body(text).length) === other.slice(body(other).length);
  const [own, theirs] = hasSameEnd ? [body(text), body(other)] : [text, other];
  const [from, to] = kind === 'added' ? [theirs, own] : [own, theirs];
  const words = diffWordsWithSpace(from, to, { maxEditLength: 40 });
  if (words === undefined) return marked(own);
  const Changed = kind === 'added' ? 'ins' : 'del';
  return words
    .filter((word) => (kind === 'added' ? !word.removed : !word.added))
    .map(({ value, added, removed }) =>
      added || removed ? <Changed>{marked(value)}</Changed> : marked(value, { isMultiline: true }),
    );
}
