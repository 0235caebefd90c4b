import type { LeaseState } from '../lease/lease-events.ts';
import { type NotifySubject, STATE_WORDS } from './notification.ts';

export type Mail = {
  readonly subject: string;
  /** Lines of the text. */
  readonly lines: readonly string[];
  /** Time of the event in ms since 1970. */
  readonly wallMs: number;
};

/** Returns the mail about a change, with the subject that keepalived has for it. */
export function changeMail(
  { name, kind }: Pick<NotifySubject, 'name' | 'kind'>,
  change: LeaseState,
  facts: {
    readonly routerId: string;
    readonly wallMs: number;
    /** Further lines, such as the addresses. */
    readonly lines: readonly string[];
  },
): Mail {
  const { state, why, previous, epoch } = change;
  const what = state === 'stopped' ? 'Stopping' : `Entering ${STATE_WORDS[state]} state`;
  const title = kind === 'GROUP' ? 'VRRP Group' : 'VRRP Instance';
  return {
    subject: `[${facts.routerId}] ${title} ${name} - ${what}`,
    lines: [
      `Reason: ${why}`,
      ...(previous === '' ? [] : [`Previous holder: ${previous}`]),
      `Epoch: ${epoch}`,
      ...facts.lines,
    ],
    wallMs: facts.wallMs,
  };
}
