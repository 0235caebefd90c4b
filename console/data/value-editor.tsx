/** The editor of a value. It is loaded on demand, because CodeMirror is large. */
import type { VNode } from 'preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { isJson } from '../../lib/text/is-json.ts';
import type { ApiNode } from '../../subtree/api/api-types.ts';
import { useQuery } from '../api/use-query.ts';
import { visible } from '../text/visible.ts';
import { download } from '../ui/command.tsx';
import { Button } from '../ui/controls.tsx';
import { Notice } from '../ui/notices.tsx';
import { Action } from './action.tsx';
import { type CodeEditor, openCodeEditor } from './code-editor.ts';
import { continueDraft, type Draft, drafts, isUnsaved, replaceDraft, setDraft } from './drafts.ts';
import { formatJson } from './json-format.ts';
import { unpacked } from './open-gzip.ts';
import { nameOf } from './paths.ts';
import { SaveDialog } from './save-dialog.tsx';
import { fromEditable } from './value-codec.ts';

type ValueEditorProps = {
  readonly draft: Draft;
  /** The znode as it is now; null if it is gone, undefined if that is not known. */
  readonly present: ApiNode | null | undefined;
  readonly onSaved: () => void;
};

export function ValueEditor({ draft, present, onSaved }: ValueEditorProps): VNode {
  const { base, text, isPacked } = draft;
  const content = useQuery(
    async () => (isPacked && present ? unpacked(present) : present),
    [present],
  );
  const { path } = base;
  const host = useRef<HTMLDivElement>(null);
  const editor = useRef<CodeEditor | null>(null);
  const [isSaving, setSaving] = useState(false);
  const wasJson = useMemo(() => isJson(draft.baseText), [draft.baseText]);
  useLayoutEffect(() => {
    const opened = openCodeEditor(host.current!, {
      text,
      label: `Value of ${visible(path)}`,
      isJson: wasJson,
      onChange: (changed) => setDraft(path, { ...drafts.peek().get(path)!, text: changed }),
      onSave: () => setSaving(isUnsaved(drafts.peek().get(path))),
    });
    editor.current = opened;
    // A key that moves through the tree keeps the focus there.
    if (document.activeElement?.role !== 'tree') opened.focus();
    return () => opened.destroy();
  }, []);
  // What is saved is the draft, so the editor must show it also if it was replaced from outside.
  useLayoutEffect(() => editor.current?.setText(text), [text]);
  const isOneLine = wasJson && !text.trimEnd().includes('\n');
  return (
    <section class="value card editing" aria-label="Editor">
      <div class="toolbar">
        <span class="grow muted small">
          {isUnsaved(draft) ? 'Unsaved changes' : 'Editing'} · version {base.stat.version}
          {draft.encoding !== 'UTF-8' && ` · ${draft.encoding}`}
          {isPacked && ' · gzip'}
          {draft.lineEnd === 'crlf' && ' · CR LF'}
        </span>
        {isOneLine && isJson(text) && (
          <Action
            label="Indent"
            isQuiet
            onClick={() => editor.current?.setText(formatJson(text))}
          />
        )}
        <Action
          icon="download"
          label="Download your text"
          isIcon
          onClick={() => download(nameOf(path), [fromEditable(draft)])}
        />
        <Action label="Discard" onClick={() => replaceDraft(path, undefined)} />
        <Button look="primary" disabled={!isUnsaved(draft)} onClick={() => setSaving(true)}>
          Save…
        </Button>
      </div>
      <div role="status">
        {present !== undefined && present?.stat.mzxid !== base.stat.mzxid && (
          <Notice tone="warn">
            Another client has {present === null ? 'deleted' : 'changed'} this znode. Your text is
            kept, and “Save” shows your choices.
          </Notice>
        )}
      </div>
      <div ref={host} class="editor mono" />
      {isSaving && (
        <SaveDialog
          base={base}
          bytes={fromEditable(draft)}
          present={isPacked ? content.data : present}
          isPacked={isPacked}
          onClose={() => setSaving(false)}
          onSaved={(cancelled) => {
            const isTypingOn = cancelled.aborted || drafts.peek().get(path)?.text !== text;
            if (isTypingOn) void continueDraft(draft);
            else setDraft(path, undefined);
            onSaved();
          }}
        />
      )}
    </section>
  );
}
