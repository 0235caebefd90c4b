/** Everything that users or clients wrote goes through these components. */
import type { ComponentChild, VNode } from 'preact';
import { readableName } from '../../lib/text/readable-name.ts';
import { formatBytes, formatCount } from '../text/format.ts';
import { toPieces, visible } from '../text/visible.ts';

/** Escapes beyond this number are plain text, because each mark is an element. */
const MAX_MARKS = 2000;

/** A name, path, user or other text of one line: monospace, isolated, hidden characters marked. */
export function Name({ text }: { readonly text: string }): VNode {
  return (
    <bdi class="name" dir="ltr">
      {marked(text)}
    </bdi>
  );
}

/** A link whose text is a {@link Name}. */
export function NameLink({ text, ...link }: { text: string; href: string; title?: string }): VNode {
  return (
    <a {...link}>
      <Name text={text} />
    </a>
  );
}

/** The name of a znode. A URL-encoded one is decoded, marked, and shown as stored on hover. */
export function NodeName({ name }: { readonly name: string }): VNode {
  const text = readableName(name);
  if (text === name) return <Name text={name} />;
  return (
    <span class="decoded" title={`Stored as ${visible(name)}`}>
      <Name text={text} />
    </span>
  );
}

/** A user as `scheme:name`. No server verifies a name of `digest`, so it is marked as a claim. */
export function User({ id }: { readonly id: string }): VNode {
  if (!id.startsWith('digest:')) return <Name text={id} />;
  return (
    <span class="claim" title="The client chose this name; it has not been verified">
      <Name text={id.slice('digest:'.length)} />
      <span class="sr-only"> claimed</span>
    </span>
  );
}

/** Explains how `User` marks a claim. The styles show it only in a screen that has one. */
export function ClaimLegend(): VNode {
  return (
    <span class="claim-legend muted small">
      A <span>dotted</span> name is claimed by the client, not verified.
    </span>
  );
}

/** A value with several lines. `toText` makes the text of any value. */
export function TextBlock({ text }: { readonly text: string }): VNode {
  return (
    <pre class="text-block" dir="ltr">
      {marked(text, { isMultiline: true })}
    </pre>
  );
}

/** Returns a text with its hidden characters as marked escapes, to put inside any element. */
export function marked(text: string, options?: { isMultiline?: boolean }): ComponentChild[] {
  const pieces = toPieces(text, options);
  const rest = pieces.splice(MAX_MARKS).map((piece) => piece.text);
  const shown = pieces.map((it) => (it.isEscape ? <span class="escape">{it.text}</span> : it.text));
  return rest.length === 0 ? shown : [...shown, rest.join('')];
}

/** A size, with the exact number of bytes on hover. */
export function Size({ bytes }: { readonly bytes: number }): VNode {
  return (
    <span class="number" title={formatCount(bytes, 'byte')}>
      {formatBytes(bytes)}
    </span>
  );
}
