import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { ApiTreeChildren } from '../../subtree/api/tree-types.ts';
import { get } from '../api/client.ts';
import { useQuery } from '../api/use-query.ts';
import { formatCount } from '../text/format.ts';
import { Icon, type IconName } from '../ui/icon.tsx';
import { PartialList } from '../ui/notices.tsx';
import { Name } from '../ui/text.tsx';
import { navigate, param, route } from './router.ts';

const MAX_COMPLETIONS = 8;

type Completion = { readonly path: string; readonly childCount: number };
type Completions = { readonly found: readonly Completion[]; readonly hasMore: boolean };
type Choice = {
  readonly icon: IconName;
  readonly verb?: string;
  readonly text: string;
  readonly completion?: Completion;
  readonly open: () => void;
};

/** The field for paths and search. A text with a leading slash is a path, and Tab completes it. */
export function PathField(): VNode {
  const input = useRef<HTMLInputElement>(null);
  const [text, setText] = useState('');
  const [isOpen, setOpen] = useState(false);
  /** The marked choice. Enter takes the first unless the caller has moved the mark. */
  const [index, setIndex] = useState(0);
  const at = route.value.screen === 'data' ? param('at') : undefined;
  const typed = text.startsWith('/') ? text : `/${text}`;
  const completions = useQuery(
    async (abort) => (isOpen ? complete(typed, at, abort) : undefined),
    [isOpen, typed, at],
  );
  const shown = completions.isLoading ? completions.latest : completions.data;
  const choices = toChoices(text, shown?.found ?? []);

  useEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      const isTyping = event.composedPath().some(takesText);
      const hasControl = event.ctrlKey || event.metaKey;
      const isShortcut = hasControl ? event.key === 'k' : event.key === '/' && !isTyping;
      if (!isShortcut || event.defaultPrevented || document.querySelector('dialog[open]')) return;
      event.preventDefault();
      input.current?.focus();
      input.current?.select();
    };
    addEventListener('keydown', onKey);
    return () => removeEventListener('keydown', onKey);
  }, []);

  const change = (value: string): void => {
    setText(value);
    setIndex(0);
    setOpen(true);
  };
  const choose = (choice: Choice | undefined): void => {
    if (choice === undefined) return;
    setText('');
    setIndex(0);
    document.querySelector('main')?.focus();
    choice.open();
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.isComposing) return;
    const step = { ArrowDown: 1, ArrowUp: choices.length - 1 }[event.key];
    if (step !== undefined) {
      setIndex((index + step) % Math.max(1, choices.length));
      setOpen(true);
    } else if (event.key === 'Enter') choose(choices[index]);
    else if (event.key === 'Escape') {
      if (text === '') document.querySelector('main')?.focus();
      else change('');
    } else if (event.key === 'Tab' && !event.shiftKey) {
      // After a slash, Tab leaves the field as usual.
      // While a reply is awaited, the suggestions for a shorter text are still shown.
      const best =
        completions.data?.found[0] ?? shown?.found.find((it) => it.path.startsWith(typed));
      const first = typed.endsWith('/') ? undefined : best;
      const taken = index > 0 ? choices[index]?.completion : text === typed ? first : undefined;
      const longer = taken && `${taken.path}${taken.childCount > 0 ? '/' : ''}`;
      if (longer === undefined || longer === text) return;
      change(longer);
    } else return;
    event.preventDefault();
  };

  const isExpanded = isOpen && choices.length > 0;
  return (
    <search class="path-field">
      <Icon name="search" />
      <input
        ref={input}
        role="combobox"
        aria-label="Go to a path, or search"
        aria-keyshortcuts="/ Control+K"
        aria-autocomplete="list"
        aria-expanded={isExpanded}
        aria-controls="choices"
        aria-activedescendant={isExpanded && choices[index] ? `choice-${index}` : undefined}
        placeholder="Go to /a/path, or search"
        autocomplete="off"
        autocapitalize="off"
        spellcheck={false}
        enterkeyhint="go"
        value={text}
        onInput={(event) => change(event.currentTarget.value)}
        onFocus={() => setOpen(true)}
        onBlur={() => setOpen(false)}
        onKeyDown={onKeyDown}
      />
      <kbd>/</kbd>
      <div class="menu choices" hidden={!isExpanded}>
        <div id="choices" role="listbox" aria-label="Suggestions">
          {isExpanded &&
            choices.map((choice, position) => (
              <div
                id={`choice-${position}`}
                role="option"
                tabIndex={-1}
                aria-selected={position === index}
                onMouseDown={(event) => {
                  event.preventDefault();
                  choose(choice);
                }}
              >
                <Icon name={choice.icon} />
                <span class="truncate grow">
                  {choice.verb && `${choice.verb} `}
                  <Name text={choice.text} />
                </span>
                {(choice.completion?.childCount ?? 0) > 0 && (
                  <span class="muted small number">
                    {formatCount(choice.completion!.childCount, 'child', 'children')}
                  </span>
                )}
              </div>
            ))}
        </div>
        {shown?.hasMore && <PartialList>More names match; keep typing</PartialList>}
      </div>
    </search>
  );
}

function takesText(target: EventTarget): boolean {
  const selector = 'input:not([type=checkbox], [type=radio], [type=range]), textarea, select';
  return target instanceof HTMLElement && (target.isContentEditable || target.matches(selector));
}

function toChoices(text: string, found: readonly Completion[]): Choice[] {
  const paths = found.map(
    (completion): Choice => ({
      icon: completion.childCount > 0 ? 'folder' : 'file',
      text: completion.path,
      completion,
      open: () => openPath(completion.path),
    }),
  );
  const search: Choice = {
    icon: 'search',
    verb: 'Search names and values for',
    text,
    open: () => navigate('search', { path: '/', q: text }),
  };
  // Pasted text often has spaces around it. A name that ends with one is among the completions.
  const trimmed = text.trim();
  if (trimmed.startsWith(`${location.href.split('#')[0]}#/`)) {
    const open = (): void => location.assign(trimmed);
    return [{ icon: 'link', verb: 'Open', text: trimmed, open }, search];
  }
  if (text === '' || trimmed.startsWith('/')) {
    const path = trimmed.replace(/\/+$/, '') || '/';
    const go: Choice = { icon: 'right', verb: 'Go to', text: path, open: () => openPath(path) };
    return [go, ...paths.filter((it) => it.text !== path), ...(path === '/' ? [] : [search])];
  }
  if (!/^0x[\da-f]{1,16}$/i.test(trimmed)) return [search, ...paths];
  const open = (): void => navigate('clients', { session: trimmed.toLowerCase() });
  return [search, { icon: 'plug', verb: 'Show session', text, open }];
}

/** Opens a path, and keeps the kind of view: its history, or the moment that is shown. */
function openPath(path: string): void {
  const { screen } = route.peek();
  if (screen === 'history') navigate('history', { path });
  else navigate('data', { path, at: screen === 'data' && param('at') });
}

/** Returns the siblings that begin with the last name of `typed`, or else those that contain it. */
async function complete(
  typed: string,
  at: string | undefined,
  abort: AbortSignal,
): Promise<Completions> {
  const cut = typed.lastIndexOf('/');
  const parent = typed.slice(0, cut);
  const start = typed.slice(cut + 1);
  const query = { path: parent || '/', at, limit: MAX_COMPLETIONS + 1 };
  const list = async (more: object) =>
    (await get<ApiTreeChildren>('children', { ...query, ...more }, abort)).children;
  let children = (await list({ from: start })).filter((it) => it.name.startsWith(start));
  if (children.length === 0 && start !== '') children = [...(await list({ filter: start }))];
  const found = children.slice(0, MAX_COMPLETIONS).map(({ name, stat }) => ({
    path: `${parent}/${name}`,
    childCount: stat?.numChildren ?? 0,
  }));
  return { found, hasMore: children.length > MAX_COMPLETIONS };
}
