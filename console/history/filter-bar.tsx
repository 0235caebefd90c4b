import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { setParams } from '../frame/router.ts';
import { Checkbox, toOptions } from '../ui/controls.tsx';
import { isZxid } from './entry.ts';
import { momentProblem, toMoment, toTyped } from './moment-text.ts';
import type { Filter } from './use-feed.ts';

const KINDS = { '': 'All', delete: 'Deletes', acl: 'ACLs', create: 'Creates', set: 'Sets' };

export function FilterBar({ filter }: { readonly filter: Filter }): VNode {
  const { path, recursive, ephemerals, since, until, session, author, kinds = '', fold } = filter;
  const setPath = (text: string): string | null => {
    setParams({ path: text, row: undefined });
    return null;
  };
  const setMoment = (name: 'since' | 'until') => (text: string) => {
    const moment = text.trim() === '' ? undefined : toMoment(text, Date.now());
    if (moment === null) return momentProblem(text);
    setParams({ [name]: moment, row: undefined });
    return null;
  };
  const setAuthor = (typed: string): null => {
    const text = typed.trim();
    // A session id has the form of a zxid.
    const isSession = isZxid(text);
    setParams({
      session: isSession && text,
      author: (!isSession && text) || undefined,
      row: undefined,
    });
    return null;
  };
  return (
    <div class="history-filter">
      <Field label="Path" class="filter-path" value={path} apply={setPath} />
      <Field
        label="Since"
        placeholder="1h, 14:05, …"
        value={toTyped(since ?? '', Date.now())}
        apply={setMoment('since')}
      />
      <Field
        label="Until"
        placeholder="now"
        value={toTyped(until ?? '', Date.now())}
        apply={setMoment('until')}
      />
      <Field
        label="By"
        placeholder="user, IP, session"
        value={session ?? author ?? ''}
        apply={setAuthor}
      />
      <label class="filter-field">
        <span class="muted">Kind</span>
        <select
          value={kinds}
          onChange={(event) =>
            setParams({ kinds: event.currentTarget.value || undefined, row: undefined })
          }
        >
          {toOptions({ ...KINDS, ...(!(kinds in KINDS) && { [kinds]: kinds }) })}
        </select>
      </label>
      <Checkbox checked={recursive} onChange={() => setParams({ only: recursive, row: undefined })}>
        Include descendants
      </Checkbox>
      <Checkbox checked={ephemerals} onChange={() => setParams({ ephemerals: !ephemerals })}>
        Ephemerals
      </Checkbox>
      <Checkbox checked={fold} onChange={() => setParams({ unfold: fold })}>
        Collapse repeats
      </Checkbox>
    </div>
  );
}

type FieldProps = {
  readonly label: string;
  readonly value: string;
  readonly class?: string;
  readonly placeholder?: string;
  /** Returns why the text is refused; null if it is accepted. */
  readonly apply: (text: string) => string | null;
};

/** A field whose text takes effect with Enter, or when the field is left. */
function Field({ label, value, placeholder, apply, ...rest }: FieldProps): VNode {
  const [draft, setDraft] = useState(value);
  useEffect(() => setDraft(value), [value]);
  return (
    <label class={`filter-field ${rest.class ?? ''}`}>
      <span class="muted">{label}</span>
      <input
        value={draft}
        placeholder={placeholder}
        spellcheck={false}
        autocomplete="off"
        autocapitalize="off"
        onInput={({ currentTarget: input }) => {
          input.setCustomValidity('');
          setDraft(input.value);
        }}
        onChange={({ currentTarget: input }) => {
          input.setCustomValidity(apply(input.value) ?? '');
          input.reportValidity();
        }}
      />
    </label>
  );
}
