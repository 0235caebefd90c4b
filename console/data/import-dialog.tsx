import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { MAX_CONSOLE_FILE, OVER_CONSOLE_FILE } from '../../lib/text/console-file.ts';
import type { ApiImported, ImportBody } from '../../subtree/api/tree-types.ts';
import { post } from '../api/client.ts';
import { formatCount, formatNumber } from '../text/format.ts';
import { Confirm } from '../ui/confirm.tsx';
import { go } from './data-route.ts';
import { useAccess } from './use-access.tsx';
import { useTransfer } from './use-transfer.tsx';

type Existing = NonNullable<ImportBody['existing']>;

/** Creates the znodes of a file of `okapi export`. A caller with a login sees the effect first. */
export function ImportDialog({ onClose }: { readonly onClose: () => void }): VNode {
  const [file, setFile] = useState<File>();
  const [path, setPath] = useState('');
  const [existing, setExisting] = useState<Existing>('refuse');
  /** The path in the file, once the server has read it. */
  const [source, setSource] = useState('');
  const defaults = { source: 'As in the file', parent: 'Same as the parent' };
  const access = useAccess({ path: path || source, defaults }, [file, existing]);
  const send = async (
    more: Partial<ImportBody>,
    abort?: AbortSignal,
  ): Promise<ApiImported | undefined> => {
    const data = await encode(file!);
    const acls = access.choice === 'parent' ? { acls: false } : access.body;
    const body: ImportBody = { file: data, existing, ...acls, ...(path && { path }), ...more };
    const reply = await access.guard(post<ApiImported>('import', body, abort));
    if (reply !== undefined) setSource(reply.source);
    return reply;
  };
  const transfer = useTransfer(file && send, [file, path, existing, access.choice, access.option]);
  const { plan } = transfer;
  const run = async (cancelled: AbortSignal): Promise<unknown> => {
    const done = await transfer.run(describeDone, cancelled);
    if (done && !cancelled.aborted) go({ path: done.path, filter: undefined });
    return done ?? 'stay';
  };
  return (
    <Confirm
      title="Import znodes"
      action="Import"
      isDisabled={file === undefined || transfer.isBlocked || access.isBlocked}
      command={[
        'import',
        file?.name ?? 'export.jsonl',
        path !== '' && path,
        { refuse: undefined, keep: '--skip-existing', overwrite: '--overwrite' }[existing],
        access.choice === 'parent' ? '--acl=parent' : access.option,
        transfer.option,
      ]}
      onClose={onClose}
      run={run}
    >
      <label class="field">
        Export file
        <input type="file" onChange={(event) => setFile(event.currentTarget.files?.[0])} />
      </label>
      <label class="field">
        Destination path
        <input
          class="mono"
          placeholder={source || 'original path'}
          spellcheck={false}
          onInput={(event) => setPath(event.currentTarget.value)}
        />
      </label>
      <label class="field">
        If a znode exists
        <select
          value={existing}
          onChange={(event) => setExisting(event.currentTarget.value as Existing)}
        >
          <option value="refuse">Import nothing, unless it is identical</option>
          <option value="keep">Skip it</option>
          <option value="overwrite">
            {access.choice === 'parent' ? 'Replace its value' : 'Replace its value and ACL'}
          </option>
        </select>
      </label>
      {access.fields}
      {transfer.notices}
      {/* The line is always there, so that the buttons do not move under the pointer. */}
      <p class="truncate muted" role="status">
        {plan.data ? describe(plan.data) : '\u00a0'}
      </p>
    </Confirm>
  );
}

/** Resolves with the file in base64, without blocking the page. */
function encode(file: File): Promise<ImportBody['file']> {
  return new Promise((resolve, reject) => {
    if (file.size > MAX_CONSOLE_FILE.bytes)
      throw new Error(
        `cannot import the file in the console: ${OVER_CONSOLE_FILE}; use okapi import`,
      );
    const reader = new FileReader();
    reader.onload = () => resolve({ base64: String(reader.result).split(';base64,')[1] ?? '' });
    reader.onerror = () => reject(reader.error);
    reader.readAsDataURL(file);
  });
}

function describe({ created, existing, overwritten, ephemeral }: ApiImported): string {
  const counts = { new: created, existing, 'to replace': overwritten, 'to skip': ephemeral };
  const parts = Object.entries(counts).filter(([, count]) => count > 0);
  return `Znodes: ${parts.map(([word, count]) => `${formatNumber(count)} ${word}`).join(', ')}`;
}

function describeDone({ created, overwritten, ephemeral }: ApiImported): string {
  const skipped = ephemeral > 0 ? `; skipped ${formatNumber(ephemeral)} ephemeral` : '';
  const replaced = overwritten > 0 ? `, and replaced ${formatNumber(overwritten)}` : '';
  return `Created ${formatCount(created, 'znode')}${replaced}${skipped}`;
}
