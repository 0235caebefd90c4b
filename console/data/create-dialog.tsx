import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { childPath } from '../../lib/text/znode-path.ts';
import type { ApiAclEntry } from '../../znodes/api/api-types.ts';
import { useQuery } from '../api/use-query.ts';
import { Confirm } from '../ui/confirm.tsx';
import { Notice } from '../ui/notices.tsx';
import { ALL, READ, toOperand } from './acl-words.ts';
import { go } from './data-route.ts';
import { readNode, sendChanges } from './requests.ts';

const OPEN: ApiAclEntry = { scheme: 'world', id: 'anyone', perms: ALL };
const OWN: ApiAclEntry = { scheme: 'auth', id: '', perms: ALL };
const ACCESS: Readonly<Record<string, readonly ApiAclEntry[]>> = {
  'Everyone has full access': [OPEN],
  'Everyone can read; only my login can write': [OWN, { ...OPEN, perms: READ }],
  'Only my login': [OWN],
};

type CreateDialogProps = {
  readonly path: string;
  /** Proposes `path` itself, and not a child of it. */
  readonly isMissing?: boolean;
  readonly onClose: () => void;
};

/** Creates a persistent znode with its missing parents, and opens it. */
export function CreateDialog({ path: selected, isMissing, onClose }: CreateDialogProps): VNode {
  const [path, setPath] = useState(isMissing ? selected : childPath(selected, ''));
  const [text, setText] = useState('');
  const [chosen, setChosen] = useState<string>();
  const [isSequential, setSequential] = useState(false);
  const parentAcl = useQuery((abort) => readNode({ path: selected }, abort), []).data?.acl ?? [
    OPEN,
  ];
  const isProtected = toOperand(parentAcl) !== toOperand([OPEN]);
  const canCopy = isProtected && !parentAcl.some((it) => it.isMasked);
  const choices = { ...ACCESS, ...(canCopy && { 'Same as the selected znode': parentAcl }) };
  const access = chosen ?? Object.keys(ACCESS)[0]!;
  const acl = (choices as typeof ACCESS)[access] ?? [OWN];
  const isOpen = acl[0] === OPEN;
  const lacksName = path.endsWith('/') && !isSequential;
  return (
    <Confirm
      title="New znode"
      action="Create"
      isDisabled={lacksName}
      command={[
        'create',
        '-p',
        isSequential && '--sequential',
        ...(isOpen ? [] : ['--acl', toOperand(acl)]),
        path,
        text.startsWith('-') && '--',
        text !== '' && (text.length > 100 || text.includes('\n') ? '-' : text),
      ]}
      onClose={onClose}
      run={async () => {
        const options = { acl, sequential: isSequential, parents: true };
        const { results } = await sendChanges([{ op: 'create', path, data: { text }, ...options }]);
        go({ path: results[0]!.path, filter: undefined, pane: 'node' });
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
      <label class="field">
        Access
        <select value={access} onChange={(event) => setChosen(event.currentTarget.value)}>
          {Object.keys(choices).map((label) => (
            <option key={label}>{label}</option>
          ))}
        </select>
      </label>
      {isProtected && isOpen && (
        <Notice tone="warn">The parent’s ACL does not protect the new znode.</Notice>
      )}
      <label class="check">
        <input
          type="checkbox"
          checked={isSequential}
          onChange={() => setSequential(!isSequential)}
        />
        Append a sequence number
      </label>
    </Confirm>
  );
}
