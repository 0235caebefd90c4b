import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { me } from '../api/caller.ts';
import { toCommand } from '../text/shell.ts';
import { Button } from './controls.tsx';
import { Icon, type IconName } from './icon.tsx';
import { toast } from './toast.tsx';

export type CommandArgs = readonly (string | false | undefined)[];

/** Commands and options that need no servers, or name them already. */
const WITHOUT_SERVERS = { commands: ['doctor', 'help'], options: ['-s', '--server', '--from'] };

/** Returns a command with the servers of this page, so that it cannot reach another ensemble. */
export function commandText([name, ...rest]: CommandArgs): string {
  const words = rest.includes('--') ? rest.slice(0, rest.indexOf('--')) : rest;
  const isComplete =
    WITHOUT_SERVERS.commands.some((it) => it === name) ||
    (name !== 'console' && WITHOUT_SERVERS.options.some((it) => words.includes(it)));
  return toCommand([name, ...(isComplete ? [] : ['-s', serversOfPage()]), ...rest]);
}

/** Returns a placeholder behind a proxy, whose address is not that of a client port. */
function serversOfPage(): string {
  const { servedBy, name } = me.value?.console ?? {};
  if (servedBy === 'command' && typeof name === 'string') return name;
  return location.pathname.startsWith('/ui/') && location.port !== '' ? location.host : 'HOST:PORT';
}

/** The `okapi` command that does the same as an action, as in `args={['get', path]}`. */
export function Command({ args }: { readonly args: CommandArgs }): VNode {
  const text = commandText(args);
  return (
    <div class="command">
      <code dir="ltr">{text}</code>
      <CopyButton text={text} label="Copy command" />
    </div>
  );
}

type CopyProps = { readonly text: string; readonly label: string; readonly icon?: IconName };

export function CopyButton({ text, label, icon = 'copy' }: CopyProps): VNode {
  const [isCopied, setCopied] = useState(false);
  useEffect(() => {
    const timer = isCopied ? setTimeout(() => setCopied(false), 1500) : undefined;
    return () => clearTimeout(timer);
  }, [isCopied]);
  return (
    <Button
      look="quiet square"
      title={label}
      aria-label={label}
      onClick={async () => setCopied(await copyText(text))}
    >
      <Icon name={isCopied ? 'check' : icon} />
      <span class="sr-only" aria-live="polite">
        {isCopied && 'Copied'}
      </span>
    </Button>
  );
}

/** Copies a text during a click or a key press, and returns whether that worked. */
export async function copyText(text: string): Promise<boolean> {
  // Plain HTTP has no `navigator.clipboard`, so the old way comes first.
  let isCopied = false;
  const onCopy = (event: ClipboardEvent): void => {
    event.clipboardData?.setData('text/plain', text);
    event.preventDefault();
    isCopied = true;
  };
  document.addEventListener('copy', onCopy);
  document.execCommand('copy');
  document.removeEventListener('copy', onCopy);
  try {
    if (!isCopied) await navigator.clipboard.writeText(text);
    return true;
  } catch {
    toast('Cannot copy: the browser denied access; select the text instead', { tone: 'bad' });
    return false;
  }
}

/** Saves `content` as a file. The type keeps a browser from showing it as a page. */
export function download(name: string, content: readonly BlobPart[]): void {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob([...content], { type: 'application/octet-stream' }));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
