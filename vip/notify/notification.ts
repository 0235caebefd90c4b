import type { Command, NotifyCommands } from '../config/model.ts';
import type { LeaseState } from '../lease/lease-events.ts';

/** Programs to run because of one change, in this order. */
export type Notification = {
  readonly steps: readonly NotifyStep[];
  readonly environment: Readonly<Record<string, string>>;
};

export type NotifyStep = { readonly command: Command; readonly args: readonly string[] };

/** An instance or a sync group, as it is passed to `notify` scripts. */
export type NotifySubject = {
  readonly kind: 'INSTANCE' | 'GROUP';
  readonly name: string;
  readonly notify: NotifyCommands;
  /** 0 for a group. */
  readonly priority: number;
};

/** Words that keepalived has for the states. */
export const STATE_WORDS: Readonly<Record<LeaseState['state'], string>> = {
  master: 'MASTER',
  backup: 'BACKUP',
  fault: 'FAULT',
  stopped: 'STOP',
};

/**
 * Returns what to run when these subjects have changed their state. As in keepalived, `notify` has
 * four more arguments: kind, name, state, priority.
 */
export function notificationOf(
  { state, epoch, previous }: LeaseState,
  subjects: readonly NotifySubject[],
): Notification {
  const steps = subjects.flatMap(({ kind, name, notify, priority }): readonly NotifyStep[] => {
    const own = notify[state === 'stopped' ? 'stop' : state];
    return [
      ...(own === null ? [] : [{ command: own, args: [] }]),
      ...(notify.any === null
        ? []
        : [withArguments(notify.any, [kind, name, STATE_WORDS[state], `${priority}`])]),
    ];
  });
  return { steps, environment: { OKAPI_EPOCH: `${epoch}`, OKAPI_PREVIOUS: previous } };
}

/**
 * A shell gives further arguments to its command as `$1`, `$2`, …; a single program would not see
 * them, so they are added to it.
 */
function withArguments(command: Command, args: readonly string[]): NotifyStep {
  const [shell = '', option = '', text = ''] = command.argv;
  if (!/^\/bin\/(?:ba)?sh$/.test(shell) || option !== '-c') return { command, args };
  const isOneProgram = !/[|;\n]|&&|&\s*$|\$[@*\d]/.test(text);
  const argv = [shell, option, isOneProgram ? `${text} "$@"` : text, 'notify'];
  return { command: { ...command, argv }, args };
}
