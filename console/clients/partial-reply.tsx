/** The lines that say what a reply about members or clients lacks. */
import type { VNode } from 'preact';
import type { ApiHidden, ApiPartial } from '../../server/ops/http/api/ensemble-types.ts';
import { me, openLogin } from '../api/caller.ts';
import { memberLabel } from '../text/member-label.ts';
import { Button } from '../ui/controls.tsx';
import { Icon } from '../ui/icon.tsx';
import { marked } from '../ui/text.tsx';
import { canBeAdmin } from './operator-action.tsx';
import { formatList } from './wording.ts';

/** One line: what the caller may not see, and what unlocks it. */
export function Unlock({ hidden }: { readonly hidden: ApiHidden | null }): VNode | null {
  if (hidden === null) return null;
  return (
    <p class="reply-note unlock">
      <Icon name="lock" />
      <span>{marked(`To see ${formatList(hidden.what.split(', '))}, ${hidden.remedy}.`)}</span>
      {canBeAdmin() && !me.value?.hasProof && (
        <Button look="small" onClick={openLogin}>
          Log in
        </Button>
      )}
    </p>
  );
}

/** One line that names the members whose part is missing. */
export function Absent({ absent }: Pick<ApiPartial, 'absent'>): VNode | null {
  if (absent.length === 0) return null;
  const reasons = absent.map((it) => `${memberLabel(it)} (${it.problem})`);
  return (
    <p class="reply-note warn">
      <Icon name="warn" />
      <span>{marked(`Not included: ${formatList(reasons)}.`)}</span>
    </p>
  );
}
