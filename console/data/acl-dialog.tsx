import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { DIGEST_ID_PATTERN } from '../../lib/text/digest-form.ts';
import { PERMISSIONS } from '../../lib/text/permission-letters.ts';
import type { ApiAclEntry, ApiNode } from '../../znodes/api/api-types.ts';
import { me } from '../api/caller.ts';
import { formatCount } from '../text/format.ts';
import { Confirm } from '../ui/confirm.tsx';
import { Notice } from '../ui/notices.tsx';
import { Name } from '../ui/text.tsx';
import { toast } from '../ui/toast.tsx';
import { ADMIN, certainPermissions, READ, toOperand } from './acl-words.ts';
import { Action } from './action.tsx';
import { sendChanges } from './requests.ts';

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

type AclDialogProps = { readonly node: ApiNode; readonly onClose: () => void };

/** Edits the ACL of a znode or subtree. A caller who may lose access has to accept that first. */
export function AclDialog({ node, onClose }: AclDialogProps): VNode {
  const { path, stat } = node;
  const [acl, setAcl] = useState(node.acl);
  const [accepted, setAccepted] = useState<readonly ApiAclEntry[]>();
  const [recursive, setRecursive] = useState(false);
  const isUnchanged = acl === node.acl && !recursive;
  const caller = me.value!;
  // The login of a caller who has none yet is part of the confirmation.
  const users = caller.isLoggedIn ? caller.users : [...caller.users, 'digest:'];
  const kept = certainPermissions(acl, node.acl, { ...caller, users });
  const lost = [kept & READ ? [] : 'read this znode', kept & ADMIN ? [] : 'change its ACL again'];
  const risk = isUnchanged ? '' : lost.flat().join(' or ');
  const isMasked = acl.some((it) => it.isMasked);
  return (
    <Confirm
      title={
        <>
          Change the ACL of <Name text={path} />
        </>
      }
      isWide
      action="Change ACL"
      isDisabled={isUnchanged || acl.length === 0 || isMasked || (risk !== '' && accepted !== acl)}
      command={['acl', recursive && '-R', path, '--set', toOperand(acl)]}
      onClose={onClose}
      run={async () => {
        const seen = { path, version: stat.aversion, czxid: stat.czxid };
        const { results } = await sendChanges([{ op: 'acl', ...seen, acl, recursive }]);
        toast(`Changed the ACL of ${formatCount(results[0]!.count, 'znode')}`);
      }}
    >
      {acl.map((entry, index) => (
        <EntryFields
          entry={entry}
          number={index + 1}
          isNew={!node.acl.some((it) => it.id === entry.id)}
          onChange={(changed) => setAcl(acl.toSpliced(index, 1, ...(changed ? [changed] : [])))}
        />
      ))}
      <div class="row">
        <Action
          icon="plus"
          label="Add entry"
          onClick={() => setAcl([...acl, { scheme: 'digest', id: '', perms: READ }])}
        />
        <span class="muted">Create and delete apply to children. ACLs are not inherited.</span>
      </div>
      {stat.numChildren > 0 && (
        <label class="check">
          <input
            type="checkbox"
            checked={recursive}
            onChange={() => {
              setRecursive(!recursive);
              setAccepted(undefined);
            }}
          />
          Also replace the ACLs of all descendants{path === '/' && ', except /zookeeper'}
        </label>
      )}
      {recursive && (
        <Notice tone="warn">
          Descendants lose their own entries, even stricter ones. Znodes that clients create later
          do not get this ACL.
        </Notice>
      )}
      {isMasked && (
        <Notice>
          The hashes are hidden because you lack the admin permission. Log in as a user who has it.
        </Notice>
      )}
      {risk !== '' && !isMasked && (
        <Notice tone="warn">
          <p>You may lock yourself out: no entry is known to let you {risk}.</p>
          <label class="check">
            <input
              type="checkbox"
              checked={accepted === acl}
              onChange={() => setAccepted(accepted === acl ? undefined : acl)}
            />
            Change it anyway
          </label>
        </Notice>
      )}
    </Confirm>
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
        <label class="check" key={word}>
          <input
            type="checkbox"
            checked={(perms & bit) !== 0}
            onChange={() => onChange({ ...entry, perms: perms ^ bit })}
          />
          {word}
        </label>
      ))}
      <Action icon="close" label="Remove entry" isIcon onClick={() => onChange(undefined)} />
    </fieldset>
  );
}
