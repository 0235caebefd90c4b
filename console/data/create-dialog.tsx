import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { childPath } from '../../lib/text/znode-path.ts';
import { identities } from '../api/viewer.ts';
import { Confirm } from '../ui/confirm.tsx';
import { Checkbox } from '../ui/controls.tsx';
import { go } from './data-route.ts';
import { keepNewDraft, takeNewDraft } from './drafts.ts';
import { sendChanges } from './requests.ts';
import { useAccess } from './use-access.tsx';

type CreateDialogProps = {
  readonly path: string;
  /** Proposes `path` itself, and not a child of it. */
  readonly isMissing?: boolean;
  readonly onClose: () => void;
};

/** Creates a persistent znode with its missing parents, and opens it. */
export function CreateDialog({ path: selected, isMissing, onClose }: CreateDialogProps): VNode {
  const [kept] = useState(takeNewDraft);
  const [path, setPath] = useState(kept?.path ?? (isMissing ? selected : childPath(selected, '')));
  const [text, setText] = useState(kept?.text ?? '');
  // The end of the login closes the dialog, and must not lose the value.
  const typed = useRef<Parameters<typeof keepNewDraft> | undefined>(undefined);
  useLayoutEffect(() => {
    typed.current = text === '' ? undefined : [{ path, text }, identities.peek()];
  }, [path, text]);
  useLayoutEffect(() => () => typed.current && keepNewDraft(...typed.current), []);
  const [isSequential, setSequential] = useState(false);
  const access = useAccess({ path, defaults: { parent: 'Same as the parent' } }, []);
  const lacksName = path.endsWith('/') && !isSequential;
  return (
    <Confirm
      title="New znode"
      action="Create"
      isDisabled={lacksName || access.isBlocked}
      command={[
        'create',
        '-p',
        isSequential && '--sequential',
        access.option,
        path,
        text.startsWith('-') && '--',
        text !== '' && (text.length > 100 || text.includes('\n') ? '-' : text),
      ]}
      onClose={() => {
        typed.current = undefined;
        onClose();
      }}
      run={async (cancelled) => {
        const options = { sequential: isSequential, parents: true, ...access.body };
        const done = await access.guard(
          sendChanges([{ op: 'create', path, data: { text }, ...options }]),
        );
        if (done === undefined) return 'stay';
        typed.current = undefined;
        if (!cancelled.aborted)
          go({ path: done.results[0]!.path, filter: undefined, pane: 'node' });
        return done;
      }}
    >
      <label class="field">
        Path
        <input
          class="mono"
          required
          autocapitalize="off"
          spellcheck={false}
          value={path}
          onFocus={(event) => event.currentTarget.setSelectionRange(path.length, path.length)}
          onInput={(event) => setPath(event.currentTarget.value)}
        />
      </label>
      {lacksName && path !== childPath(selected, '') && (
        <p class="muted small">Add a name, or remove the slash at the end.</p>
      )}
      <label class="field">
        Value
        <textarea
          class="mono"
          rows={4}
          spellcheck={false}
          value={text}
          onInput={(event) => setText(event.currentTarget.value)}
        />
      </label>
      {access.fields}
      <Checkbox checked={isSequential} onChange={() => setSequential(!isSequential)}>
        Append a sequence number
      </Checkbox>
    </Confirm>
  );
}
