import type { VNode } from 'preact';
import { DIGEST_ID_PATTERN } from '../../lib/text/digest-form.ts';
import { PERMISSIONS } from '../../lib/text/permission-letters.ts';
import type { ApiAclEntry } from '../../subtree/api/api-types.ts';
import { Checkbox } from '../ui/controls.tsx';
import { READ } from './acl-words.ts';
import { Action } from './action.tsx';

/** For each scheme, what it means and an example of an id. */
const SCHEMES: Readonly<Record<string, readonly [label: string, example?: string]>> = {
  world: ['Everyone'],
  auth: ['My login'],
  digest: ['digest', 'user:hash'],
  ip: ['ip', '10.0.0.0/8'],
  sasl: ['sasl', 'user'],
  x509: ['x509', 'CN=app'],
};

/** A password in the place of its hash would match no login, and be readable in the ACL. */
const DIGEST_ID = {
  pattern: DIGEST_ID_PATTERN,
  title: 'A user name and password hash, as shown in another ACL; not the password itself',
};

type AclFieldsProps = {
  readonly acl: readonly ApiAclEntry[];
  /** Entries that the caller has not typed. */
  readonly stored: readonly ApiAclEntry[];
  readonly onChange: (acl: readonly ApiAclEntry[]) => void;
};

/** The fields of an ACL, for a form. */
export function AclFields({ acl, stored, onChange }: AclFieldsProps): VNode {
  return (
    <>
      {acl.map((entry, index) => (
        <EntryFields
          entry={entry}
          number={index + 1}
          isNew={!stored.some((it) => it.id === entry.id)}
          onChange={(changed) => onChange(acl.toSpliced(index, 1, ...(changed ? [changed] : [])))}
        />
      ))}
      <div class="row">
        <Action
          icon="plus"
          label="Add entry"
          onClick={() => onChange([...acl, { scheme: 'digest', id: '', perms: READ }])}
        />
        <span class="muted">Create and delete apply to children. ACLs are not inherited.</span>
      </div>
    </>
  );
}

type EntryProps = {
  readonly entry: ApiAclEntry;
  readonly number: number;
  /** Whether the caller has typed the id. */
  readonly isNew: boolean;
  /** Is given undefined to remove the entry. */
  readonly onChange: (entry: ApiAclEntry | undefined) => void;
};

function EntryFields({ entry, number, isNew, onChange }: EntryProps): VNode {
  const { perms } = entry;
  const scheme = entry.scheme ?? '';
  const schemes = { [scheme]: [scheme], ...SCHEMES };
  const hasId = scheme !== 'world' && scheme !== 'auth';
  return (
    <fieldset class="acl-entry row" aria-label={`Entry ${number}`}>
      <select
        aria-label="Scheme"
        value={scheme}
        onChange={({ currentTarget: { value } }) =>
          onChange({ scheme: value, id: value === 'world' ? 'anyone' : '', perms })
        }
      >
        {Object.entries(schemes).map(([value, [label]]) => (
          <option key={value} value={value}>
            {label}
          </option>
        ))}
      </select>
      <input
        class="mono grow"
        aria-label="Id"
        required
        disabled={!hasId}
        {...(scheme === 'digest' && isNew && DIGEST_ID)}
        spellcheck={false}
        placeholder={SCHEMES[scheme]?.[1] ?? ''}
        value={entry.id ?? ''}
        onInput={(event) => onChange({ scheme, id: event.currentTarget.value, perms })}
      />
      {PERMISSIONS.map(({ bit, word }) => (
        <Checkbox
          key={word}
          checked={(perms & bit) !== 0}
          onChange={() => onChange({ ...entry, perms: perms ^ bit })}
        >
          {word}
        </Checkbox>
      ))}
      <Action icon="close" label="Remove entry" isIcon onClick={() => onChange(undefined)} />
    </fieldset>
  );
}
