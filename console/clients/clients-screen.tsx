import type { ComponentChildren, VNode } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { me } from '../api/caller.ts';
import { href, param, setParams } from '../frame/router.ts';
import { Command } from '../ui/command.tsx';
import { Button, IconButton } from '../ui/controls.tsx';
import { Icon } from '../ui/icon.tsx';
import { Name, NameLink } from '../ui/text.tsx';
import { Busiest } from './busiest.tsx';
import { LockQueue } from './lock-queue.tsx';
import { SessionDetail } from './session-detail.tsx';
import { SessionList } from './session-list.tsx';

/** The address has `filter`, `server` and `sort` of the list, and an open `session` or `lock`. */
export function ClientsScreen(): VNode {
  const session = param('session');
  const lock = session === undefined ? param('lock') : undefined;
  const hasLoad = me.value?.hasProof === true && session === undefined && lock === undefined;
  return (
    <div class="clients">
      <h1 class="sr-only">Clients</h1>
      <SessionList above={hasLoad && <Load />}>
        <LockField />
      </SessionList>
      {session !== undefined && (
        <Panel key={session} kind="Session" title={<Name text={session} />}>
          <SessionDetail session={session} />
        </Panel>
      )}
      {lock !== undefined && (
        <Panel
          key={lock}
          kind="Lock"
          title={<NameLink href={href('data', { path: lock })} text={lock} />}
        >
          <LockQueue path={lock} />
          <Command args={['blame', lock]} />
        </Panel>
      )}
    </div>
  );
}

function Load(): VNode {
  return (
    <details class="client-load" open>
      <summary>Load by subtree, user and address</summary>
      <Busiest rankings={['subtrees', 'users', 'addresses']} limit={4} />
    </details>
  );
}

function LockField(): VNode {
  const field = useRef<HTMLInputElement>(null);
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    const typed = field.current!.value;
    if (typed !== '') setParams({ lock: typed, session: null });
  };
  return (
    <form class="lock-field" onSubmit={onSubmit}>
      <input
        ref={field}
        aria-label="Path of a lock"
        placeholder="Path of a lock"
        autocapitalize="off"
        spellcheck={false}
      />
      <Button type="submit">
        <Icon name="lock" />
        Who holds it?
      </Button>
    </form>
  );
}

type PanelProps = {
  readonly kind: string;
  readonly title: ComponentChildren;
  readonly children: ComponentChildren;
};

/** Stands beside the list, and in its place on a narrow screen. It takes the focus while open. */
function Panel({ kind, title, children }: PanelProps): VNode {
  const ref = useRef<HTMLElement>(null);
  useLayoutEffect(() => {
    const opener = document.activeElement;
    ref.current!.focus();
    // The list can still be hidden.
    return () =>
      void requestAnimationFrame(() => {
        if (opener instanceof HTMLElement && document.activeElement === document.body)
          opener.focus();
      });
  }, []);
  const close = (): void => setParams({ session: null, lock: null });
  const onKeyDown = ({ key, target }: KeyboardEvent): void => {
    if (key === 'Escape' && !(target as Element).closest('dialog')) close();
  };
  return (
    <section ref={ref} class="clients-panel" aria-label={kind} tabIndex={-1} onKeyDown={onKeyDown}>
      <div class="panel-head">
        <h2 class="grow">
          <span class="muted">{kind}</span> {title}
        </h2>
        <IconButton icon="close" label="Close" onClick={close} />
      </div>
      {children}
    </section>
  );
}
