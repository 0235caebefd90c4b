/** What a screen says about its content: that it is missing, partial, refused or of the past. */
import type { ComponentChildren, VNode } from 'preact';
import type { ApiTimeChoices } from '../../subtree/api/api-types.ts';
import { canLogIn, me, openLogin } from '../api/caller.ts';
import { ApiFailure, hasCode, isRefusal } from '../api/client.ts';
import { capitalized } from '../text/format.ts';
import { Command, type CommandArgs } from './command.tsx';
import { Button } from './controls.tsx';
import { Icon, type IconName } from './icon.tsx';
import { marked } from './text.tsx';
import { Time } from './time.tsx';

/** Green, amber and red mean state and nothing else, and always come with a shape. */
export type Tone = 'ok' | 'warn' | 'bad' | 'info';

type Children = { readonly children?: ComponentChildren };

/** A state in a few words, with its shape. */
export function Status({ tone, children }: Children & { readonly tone: Tone }): VNode {
  return (
    <span class={`status ${tone}`}>
      <Icon name={tone} />
      <span>{children}</span>
    </span>
  );
}

type NoticeProps = Children & { readonly tone?: Tone; readonly action?: ComponentChildren };

/** A box with a sentence or two, and buttons at its end. */
export function Notice({ tone = 'info', action, children }: NoticeProps): VNode {
  return (
    <div class={`notice ${tone}`} role={tone === 'bad' ? 'alert' : undefined}>
      <Icon name={tone} />
      <div class="notice-text">{children}</div>
      {action}
    </div>
  );
}

type ProblemProps = {
  readonly error: unknown;
  readonly retry?: () => void;
  readonly hasLogin?: boolean;
  /** Takes the zxid that is chosen for an ambiguous time. */
  readonly onMoment?: (zxid: string) => void;
};

/** An error with its remedy. Where a login can help, it has a button for it. */
export function Problem({ error, retry, hasLogin = true, onMoment }: ProblemProps): VNode {
  if (onMoment && error instanceof ApiFailure && hasCode(error, 'AMBIGUOUS_TIME')) {
    const { details } = error.body as { details?: ApiTimeChoices };
    if (details) return <TimeChoices {...details} onChoose={onMoment} />;
  }
  const message = error instanceof Error ? error.message : String(error);
  const remedy = error instanceof ApiFailure ? error.remedy : null;
  const offersLogin = hasLogin && canLogIn() && isRefusal(error);
  const hasPassword = me.value?.users.some((it) => it.startsWith('digest:'));
  const onClick = offersLogin ? openLogin : retry;
  const action = onClick && (
    <Button onClick={onClick}>{offersLogin ? 'Log in' : 'Try again'}</Button>
  );
  return (
    <Notice tone="bad" action={action}>
      <p>{marked(capitalized(message))}</p>
      {remedy !== null && <p class="muted">{marked(capitalized(remedy))}</p>}
      {hasPassword && hasCode(error, 'NO_AUTH') && (
        <p class="muted">
          Your password may be wrong: login accepts any password, and only ACLs check it.
        </p>
      )}
      {me.value?.ignoresAddress && hasCode(error, 'NO_AUTH') && (
        <p class="muted">An ACL for your IP address applies here only with http.ipAcls=true.</p>
      )}
    </Notice>
  );
}

function TimeChoices({
  choices,
  count,
  onChoose,
}: ApiTimeChoices & { readonly onChoose: (zxid: string) => void }): VNode {
  return (
    <Notice tone="bad">
      <p>A server’s clock was wrong, so this time matches {count} states. Choose one:</p>
      {choices.map(({ zxid, wallMs, next }) => (
        <p key={zxid}>
          <Button look="small" onClick={() => onChoose(zxid)}>
            {zxid}
          </Button>{' '}
          from {wallMs === null ? 'the start of the logs' : <Time ms={wallMs} />} until{' '}
          {next?.wallMs == null ? 'now' : <Time ms={next.wallMs} />}
        </p>
      ))}
      {count > choices.length && (
        <p class="muted">The others are further from this time, or only administrators see them.</p>
      )}
    </Notice>
  );
}

type EmptyProps = Children & {
  readonly title: ComponentChildren;
  readonly icon?: IconName;
  /** Arguments of an `okapi` command to try. */
  readonly command?: CommandArgs;
};

/** A place without content: why it is empty, and what to try. */
export function Empty({ title, icon, command, children }: EmptyProps): VNode {
  return (
    <div class="empty">
      {icon && <Icon name={icon} />}
      <p class="empty-title">{title}</p>
      {children && <div class="muted">{children}</div>}
      {command && <Command args={command} />}
    </div>
  );
}

type PartialProps = Children & { readonly onMore?: (() => void) | undefined };

/** The end of a list that is not complete. The children say what is missing, and why. */
export function PartialList({ onMore, children }: PartialProps): VNode {
  return (
    <div class="partial">
      <Icon name="more" />
      <span>{children}</span>
      {onMore && (
        <Button look="small" onClick={onMore}>
          Show more
        </Button>
      )}
    </div>
  );
}

/** Becomes visible only if loading takes a while, so that quick replies do not flicker. */
export function Loading(): VNode {
  return (
    <p class="loading" role="status">
      Loading…
    </p>
  );
}

/** The striped band at the top of a screen that shows an earlier moment. It frames the page. */
export function HistoryBand({ onLeave, children }: Children & { onLeave: () => void }): VNode {
  return (
    <section class="past-band" aria-label="Point in time">
      <div class="past-label">
        <Icon name="history" />
        <span>{children}</span>
      </div>
      <Button look="primary" onClick={onLeave}>
        Back to now
      </Button>
    </section>
  );
}
