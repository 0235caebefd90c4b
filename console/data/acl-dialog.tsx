import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { ApiAclEntry, ApiNode } from '../../subtree/api/api-types.ts';
import { me } from '../api/caller.ts';
import { hasCode } from '../api/client.ts';
import { formatCount } from '../text/format.ts';
import { Confirm } from '../ui/confirm.tsx';
import { Checkbox } from '../ui/controls.tsx';
import { Notice } from '../ui/notices.tsx';
import { toast } from '../ui/toast.tsx';
import { AclFields } from './acl-fields.tsx';
import { ADMIN, certainPermissions, mergeAcls, READ, toOperand } from './acl-words.ts';
import { AclList } from './node-facts.tsx';
import { readNode, sendChanges } from './requests.ts';

type AclDialogProps = { readonly node: ApiNode; readonly onClose: () => void };

/** Edits the ACL of a znode or subtree. A caller who may lose access has to accept that first. */
export function AclDialog({ node: opened, onClose }: AclDialogProps): VNode {
  const [node, setNode] = useState(opened);
  const { path, stat } = node;
  const [acl, setAcl] = useState(node.acl);
  const [accepted, setAccepted] = useState<readonly ApiAclEntry[]>();
  const [recursive, setRecursive] = useState(false);
  const isUnchanged = acl === node.acl && !recursive;
  const caller = me.value!;
  // The login of a caller who has none yet is part of the confirmation.
  const users = caller.isLoggedIn ? caller.users : [...caller.users, 'digest:'];
  const kept = certainPermissions(acl, { ...caller, users });
  const lost = [kept & READ ? [] : 'read this znode', kept & ADMIN ? [] : 'change its ACL again'];
  const risk = isUnchanged ? '' : lost.flat().join(' or ');
  const isOwnName = ({ scheme, id }: ApiAclEntry): boolean =>
    scheme === 'digest' && caller.users.includes(`digest:${id?.split(':')[0]}`);
  const hasOtherPassword = acl.some((it) => isOwnName(it) && !caller.digestIds.includes(it.id!));
  const isMasked = acl.some((it) => it.isMasked);
  return (
    <Confirm
      title="Change the ACL of"
      path={path}
      isWide
      action="Change ACL"
      isDisabled={isUnchanged || acl.length === 0 || isMasked || (risk !== '' && accepted !== acl)}
      command={['acl', recursive && '-R', path, '--set', toOperand(acl)]}
      onClose={onClose}
      run={async () => {
        const seen = { path, version: stat.aversion, czxid: stat.czxid };
        try {
          const { results } = await sendChanges([{ op: 'acl', ...seen, acl, recursive }]);
          return toast(`Changed the ACL of ${formatCount(results[0]!.count, 'znode')}`);
        } catch (error) {
          const now = hasCode(error, 'CONFLICT') ? await readNode({ path }) : null;
          if (now === null) throw error;
          setNode(now);
          setAcl(mergeAcls(node.acl, acl, now.acl));
          setAccepted(undefined);
          return 'stay';
        }
      }}
    >
      {node !== opened && (
        <Notice tone="bad">
          <p>Not changed yet: another client has set this ACL meanwhile.</p>
          <AclList acl={node.acl} />
          <p>The fields now have that ACL with your edits. Check them, and confirm again.</p>
        </Notice>
      )}
      <AclFields acl={acl} stored={node.acl} onChange={setAcl} />
      {stat.numChildren > 0 && (
        <Checkbox
          checked={recursive}
          onChange={() => {
            setRecursive(!recursive);
            setAccepted(undefined);
          }}
        >
          Also replace the ACLs of all descendants{path === '/' && ', except /zookeeper'}
        </Checkbox>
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
          {hasOtherPassword && (
            <p>An entry has your user name, but not the password of this login.</p>
          )}
          <Checkbox
            checked={accepted === acl}
            onChange={() => setAccepted(accepted === acl ? undefined : acl)}
          >
            Change it anyway
          </Checkbox>
        </Notice>
      )}
    </Confirm>
  );
}
