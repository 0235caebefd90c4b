import type { VNode } from 'preact';
import type { ApiEnsemble, ApiMember } from '../../server/ops/http/api/ensemble-types.ts';
import { me } from '../api/caller.ts';
import { act, canBeAdmin, NeedsAdmin } from '../clients/operator-action.tsx';
import { formatCount } from '../text/format.ts';
import { memberLabel } from '../text/member-label.ts';
import { confirmChange } from '../ui/confirm.tsx';
import { Button } from '../ui/controls.tsx';
import { Notice } from '../ui/notices.tsx';
import { marked } from '../ui/text.tsx';

export type MemberProps = {
  readonly member: ApiMember;
  readonly ensemble: ApiEnsemble;
  /** Called after an action has succeeded. */
  readonly onDone: () => void;
};

/** The buttons that apply to a member at present. Each opens a confirmation. */
export function MemberActions(props: MemberProps): VNode | null {
  const { member, ensemble } = props;
  if (me.value?.console.mode !== 'on' || !member.isOkapi) return null;
  // A standalone server has nobody to take its clients or its leadership, and refuses both.
  if (ensemble.isStandalone) return null;
  const leader = ensemble.members.find((it) => it.role === 'leader');
  const serves = member.state === 'serves';
  const buttons: [string, () => void][] = [];
  if (member.isDrained) buttons.push(['Undrain', () => confirmUndrain(props)]);
  else if (serves && hasClients(member)) buttons.push(['Drain', () => confirmDrain(props)]);
  if (leader?.isOkapi && ensemble.members.some(canLead)) {
    if (member === leader)
      buttons.push(['Transfer leadership', () => confirmHandOver(props, leader)]);
    else if (canLead(member)) buttons.push(['Make leader', () => confirmHandOver(props, leader)]);
  }
  if (buttons.length === 0) return null;
  return (
    <div class="row">
      {buttons.map(([text, onClick]) => (
        <Button key={text} onClick={onClick}>
          {text}
        </Button>
      ))}
    </div>
  );
}

function hasClients({ role }: ApiMember): boolean {
  return role !== 'witness';
}

function canLead({ state, role, id }: ApiMember): boolean {
  return state === 'serves' && role === 'follower' && id !== null;
}

function commandOn(name: string, server: ApiMember, ...options: readonly string[]): string[] {
  return [name, '--server', server.name, ...options, '--token-file', 'TOKEN_FILE'];
}

/** Opens the confirmation of an action, which needs admin credentials. */
function confirmAction({ body, ...options }: Parameters<typeof confirmChange>[0]): void {
  confirmChange({
    ...options,
    needsAdmin: true,
    isDisabled: !canBeAdmin(),
    body: [body, <NeedsAdmin />],
  });
}

function confirmDrain({ member, ensemble, onDone }: MemberProps): void {
  const label = memberLabel(member);
  const isLast = !ensemble.members.some(
    (it) => it !== member && it.state === 'serves' && hasClients(it) && !it.isDrained,
  );
  const { clientCount } = member;
  const clients = clientCount ? formatCount(clientCount, 'client') : 'clients';
  confirmAction({
    title: marked(`Drain ${label}?`),
    action: isLast ? 'Drain anyway' : 'Drain',
    isDanger: isLast,
    command: commandOn('drain', member),
    body: (
      <>
        <p>
          {marked(label)} stops accepting new clients, and disconnects its {clients} within 10
          seconds. This lasts until it is undrained or restarted.
          {member.role === 'leader' && ' It remains the leader.'}
        </p>
        {isLast ? (
          <Notice tone="warn">
            No other member is known to accept clients. Their sessions will expire, with their
            ephemeral znodes and locks.
          </Notice>
        ) : (
          <p>
            The sessions continue on the other members. A client that knows only this member loses
            its connection.
          </p>
        )}
      </>
    ),
    run: () => act('drain', { server: member.name, force: isLast }).then(onDone),
  });
}

function confirmUndrain({ member, onDone }: MemberProps): void {
  const label = memberLabel(member);
  confirmAction({
    title: marked(`Undrain ${label}?`),
    action: 'Undrain',
    command: commandOn('drain', member, '--undo'),
    body: (
      <p>{marked(label)} accepts clients again. Clients that have moved stay where they are.</p>
    ),
    run: () => act('undrain', { server: member.name }).then(onDone),
  });
}

/** With the leader as `member`, any voter may lead next. */
function confirmHandOver({ member, ensemble, onDone }: MemberProps, leader: ApiMember): void {
  const to = member === leader ? null : member.id;
  const hasApache = ensemble.members.some((it) => canLead(it) && !it.isOkapi);
  const next = to === null ? 'another voter' : memberLabel(member);
  confirmAction({
    title: to === null ? 'Transfer leadership?' : `Make ${next} the leader?`,
    action: to === null ? 'Transfer leadership' : 'Make leader',
    command: commandOn('handover', leader, ...(to === null ? [] : ['--to', String(to)])),
    body: (
      <p>
        {marked(memberLabel(leader))} transfers leadership to {next}, and becomes a follower.{' '}
        {hasApache
          ? 'An Apache server is a voter, so the new leader is chosen by election, and ' +
            'clients reconnect.'
          : 'Clients stay connected, and their requests are briefly delayed.'}
      </p>
    ),
    run: () => act('handover', { to: to ?? undefined }).then(onDone),
  });
}
