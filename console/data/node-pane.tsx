import type { ComponentChildren, VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { equalData } from '../../lib/text/equal-data.ts';
import { readablePath } from '../../lib/text/readable-name.ts';
import type { ApiNode, ApiStat } from '../../subtree/api/api-types.ts';
import { me } from '../api/caller.ts';
import { lostSinceMs } from '../api/client.ts';
import { useQuery } from '../api/use-query.ts';
import { href } from '../frame/router.ts';
import { toBytes } from '../text/bytes.ts';
import { formatBytes } from '../text/format.ts';
import { Command, CopyButton } from '../ui/command.tsx';
import { Button } from '../ui/controls.tsx';
import { Empty, Loading, Notice, Problem } from '../ui/notices.tsx';
import { Name, NodeName } from '../ui/text.tsx';
import { toast } from '../ui/toast.tsx';
import { AclDialog } from './acl-dialog.tsx';
import { Action } from './action.tsx';
import { ChildTable } from './child-table.tsx';
import { CopyDialog } from './copy-dialog.tsx';
import { CreateDialog } from './create-dialog.tsx';
import { atOption, go, hasHistory, isWritable, linkTo } from './data-route.ts';
import { DeleteDialog } from './delete-dialog.tsx';
import { drafts, startDraft } from './drafts.ts';
import { exportSubtrees } from './export-subtrees.ts';
import { AclList, StatFacts } from './node-facts.tsx';
import { OnDemand } from './on-demand.tsx';
import { tree, treeVersion } from './open-tree.ts';
import { lineageOf, nameOf } from './paths.ts';
import { putBack } from './put-back.tsx';
import { readNode } from './requests.ts';
import { SaveDialog } from './save-dialog.tsx';
import { ValueView } from './value-view.tsx';

/** A znode with more children is not examined as a lock at each visit. */
const MAX_LOCK_CHILDREN = 5000;

type NodePaneProps = { readonly path: string; readonly at: string | undefined };

/** All about one znode, and what can be done with it. */
export function NodePane({ path, at }: NodePaneProps): VNode {
  const query = useQuery((abort) => readNode({ path, at }, abort), []);
  const node = query.data;
  const [dialog, setDialog] = useState<VNode>();
  const onClose = (): void => setDialog(undefined);
  void treeVersion.value;
  const live = at === undefined ? tree.live.get(path) : undefined;
  const liveVersion = typeof live === 'object' ? versionOf(live) : live;
  useEffect(() => {
    const shown = node ? versionOf(node.stat) : node === null ? 'missing' : 'denied';
    if (!query.isLoading && liveVersion !== undefined && liveVersion !== shown) query.reload();
  }, [liveVersion, query.isLoading]);
  // The children change without a new read of the value.
  const stat =
    node && typeof live === 'object' && liveVersion === versionOf(node.stat) ? live : node?.stat;
  const draft = at === undefined ? drafts.value.get(path) : undefined;

  // Until it is read again, a saved value must not be shown or edited in its old state.
  const [outdated, setOutdated] = useState<ApiNode | null>();
  const onSaved = (): void => {
    setOutdated(node);
    query.reload();
  };
  const pane = useRef<HTMLElement>(null);
  const wasEditing = useRef(false);
  useEffect(() => {
    if (wasEditing.current && document.activeElement === document.body) pane.current?.focus();
    wasEditing.current = draft !== undefined;
  }, [draft === undefined]);

  const upload = async (base: ApiNode, file: File): Promise<void> => {
    const limit = me.value!.console.maxRequestBytes;
    if (file.size > limit) {
      toast(
        `Cannot use the file: a value is limited to ${formatBytes(limit)}; choose a smaller one`,
        { tone: 'bad' },
      );
      return;
    }
    const bytes = new Uint8Array(await file.arrayBuffer());
    setDialog(
      <SaveDialog base={base} bytes={bytes} present={base} onClose={onClose} onSaved={onSaved} />,
    );
  };
  const restoreValue = ({ data }: ApiNode, now: ApiNode): void =>
    setDialog(
      <SaveDialog
        base={now}
        bytes={toBytes(data)}
        isNull={data === null}
        present={now}
        onClose={onClose}
        onSaved={(cancelled) => cancelled.aborted || go({ at: undefined })}
      />,
    );
  return (
    <section ref={pane} tabIndex={-1} class="node-pane" aria-label="Znode">
      <div class="node-head">
        <span class="to-tree">
          <Action
            icon="left"
            label="Back to the tree"
            isIcon
            onClick={() => go({ pane: 'tree' })}
          />
        </span>
        <Breadcrumbs path={path} />
        <div class="row">
          <CopyButton text={path} label="Copy path" />
          <CopyButton
            text={new URL(linkTo(path), location.href).href}
            label="Copy link"
            icon="link"
          />
          {node && (
            <Action icon="download" label="Export" onClick={() => exportSubtrees([path], at)} />
          )}
          {stat?.ephemeralOwner === '0x0' &&
            isWritable() &&
            path !== '/' &&
            [false, true].map((isMove) => (
              <Action
                label={isMove ? 'Rename' : 'Copy to…'}
                onClick={() =>
                  setDialog(
                    <CopyDialog
                      path={path}
                      isMove={isMove}
                      hasChildren={stat.numChildren > 0}
                      onClose={onClose}
                    />,
                  )
                }
              />
            ))}
          {node && isWritable() && path !== '/' && (
            <Action
              icon="trash"
              label="Delete"
              onClick={() => setDialog(<DeleteDialog paths={[path]} onClose={onClose} />)}
            />
          )}
        </div>
      </div>
      {readablePath(path) !== path && (
        <p class="muted small">
          Stored as <Name text={path} />
        </p>
      )}
      {query.isLoading && draft === undefined && <Loading />}
      {query.error && (
        <Problem error={query.error} onMoment={(at) => go({ at })} retry={query.reload} />
      )}
      {node && at !== undefined && (
        <SinceThen node={node} at={at} onRestoreValue={(now) => restoreValue(node, now)} />
      )}
      {draft && (
        <OnDemand
          load={async () => (await import('./value-editor.tsx')).ValueEditor}
          props={{ draft, present: node, onSaved }}
        />
      )}
      {node === null && draft === undefined && (
        <div class="card">
          <Empty
            icon="file"
            title={
              at === undefined
                ? 'There is no znode at this path'
                : 'There was no znode at this path at that time'
            }
          >
            {isWritable() && (
              <Action
                icon="plus"
                label="Create it"
                onClick={() => setDialog(<CreateDialog path={path} isMissing onClose={onClose} />)}
              />
            )}
          </Empty>
        </div>
      )}
      {node && node !== outdated && draft === undefined && (
        <ValueView node={node}>
          {isWritable() && <UploadButton onFile={(file) => void upload(node, file)} />}
          {isWritable() && (
            <Action icon="edit" label="Edit" isPrimary onClick={() => startDraft(node)} />
          )}
        </ValueView>
      )}
      {stat && stat.numChildren > 0 && <ChildTable path={path} at={at} stat={stat} />}
      {node && stat && at === undefined && stat.numChildren <= MAX_LOCK_CHILDREN && (
        <OnDemand
          load={async () => (await import('../clients/node-clients.tsx')).NodeClients}
          props={{ path, hasChildren: stat.numChildren > 0 }}
        />
      )}
      {node && stat && (
        <div class="grid">
          <Card title="Stat">
            <StatFacts stat={stat} lifetime={node.lifetime} />
          </Card>
          <Card
            title="Access"
            action={
              isWritable() && (
                <Button
                  look="small"
                  onClick={() =>
                    setDialog(<AclDialog node={{ ...node, stat }} onClose={onClose} />)
                  }
                >
                  Change ACL
                </Button>
              )
            }
          >
            <AclList acl={node.acl} />
          </Card>
        </div>
      )}
      {node !== undefined && hasHistory() && (
        <Card title="Last changes">
          <OnDemand
            key={node === null}
            load={async () => (await import('../history/last-changes.tsx')).LastChanges}
            props={{ path, at, isMissing: node === null, version: node && versionOf(node.stat) }}
          />
        </Card>
      )}
      {node && <Command args={['get', path, ...atOption()]} />}
      {dialog}
    </section>
  );
}

function versionOf({ mzxid, aversion }: ApiStat): string {
  return `${mzxid} ${aversion}`;
}

function Breadcrumbs({ path }: { readonly path: string }): VNode {
  const ancestors = lineageOf(path).slice(1, -1);
  return (
    <h1 class="crumbs" dir="ltr">
      {path !== '/' && '/'}
      {ancestors.map((it) => [
        <a href={linkTo(it)}>
          <NodeName name={nameOf(it)} />
        </a>,
        '/',
      ])}
      <strong>
        <NodeName name={nameOf(path)} />
      </strong>
    </h1>
  );
}

type CardProps = {
  readonly title: string;
  readonly action?: ComponentChildren;
  readonly children: ComponentChildren;
};

function Card({ title, action, children }: CardProps): VNode {
  return (
    <section class="card" aria-label={title}>
      <div class="card-head">
        <h2>{title}</h2>
        {action}
      </div>
      {children}
    </section>
  );
}

function UploadButton({ onFile }: { readonly onFile: (file: File) => void }): VNode {
  const input = useRef<HTMLInputElement>(null);
  return (
    <>
      <Action
        icon="upload"
        label="Replace with a file"
        isIcon
        onClick={() => input.current?.click()}
      />
      <input
        ref={input}
        type="file"
        hidden
        onChange={({ currentTarget }) => {
          const file = currentTarget.files?.[0];
          currentTarget.value = '';
          if (file !== undefined) onFile(file);
        }}
      />
    </>
  );
}

type SinceThenProps = {
  readonly node: ApiNode;
  readonly at: string;
  readonly onRestoreValue: (now: ApiNode) => void;
};

/** Says what has become of a znode of the past, and offers to put it back. */
function SinceThen({ node, at, onRestoreValue }: SinceThenProps): VNode | null {
  const { path, stat } = node;
  const now = useQuery((abort) => readNode({ path }, abort), [], { everyMs: 3000 }).data;
  if (now === undefined || lostSinceMs.value !== undefined) return null;
  const hasSameValue = now !== null && equalData(toBytes(now.data), toBytes(node.data));
  const isSame =
    hasSameValue &&
    now.stat.aversion === stat.aversion &&
    now.stat.numChildren === 0 &&
    stat.numChildren === 0;
  const action = !isSame && me.value?.console.mode === 'on' && (
    <div class="row">
      {now !== null && !hasSameValue && (
        <Action icon="undo" label="Restore only the value" onClick={() => onRestoreValue(now)} />
      )}
      {stat.numChildren > 0 && (
        <Action
          icon="undo"
          label="Restore what is missing"
          onClick={() => putBack({ path, missingSince: at })}
        />
      )}
      <Action icon="undo" label="Restore" onClick={() => putBack({ path, to: at })} />
    </div>
  );
  return (
    <Notice tone={hasSameValue ? 'info' : 'warn'} action={action}>
      {now === null
        ? 'This znode has since been deleted.'
        : hasSameValue
          ? 'This znode has the same value now.'
          : 'This znode has a different value now.'}{' '}
      <a href={href('history', { path, since: at })}>Changes since then</a>
    </Notice>
  );
}
