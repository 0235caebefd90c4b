/** What the dialogs for copy, rename and import share: a dry run, and the choice about counters. */

import type { VNode } from 'preact';
import { useMemo, useRef, useState } from 'preact/hooks';
import type { ApiImported } from '../../subtree/api/tree-types.ts';
import { me } from '../api/caller.ts';
import { hasCode } from '../api/client.ts';
import { type Query, useQuery } from '../api/use-query.ts';
import { capitalized, formatNumber } from '../text/format.ts';
import { Checkbox } from '../ui/controls.tsx';
import { Notice, Problem } from '../ui/notices.tsx';
import { marked, Name } from '../ui/text.tsx';
import { toast } from '../ui/toast.tsx';

/** A dry run is not sent for each character of a path. */
const TYPING_PAUSE_MS = 300;
const MAX_LISTED = 5;

type Options = { readonly dryRun: boolean; readonly counters: boolean };
type LostCounters = { readonly count: number; readonly paths: readonly string[] };

export type Transfer<Reply> = {
  /** The dry run, which needs a login. */
  readonly plan: Query<Reply | undefined>;
  /** Its error, warnings and notes, and the question about counters. */
  readonly notices: VNode;
  /** Whether that question is open. */
  readonly isBlocked: boolean;
  /** The option of the command that stands for the answer. */
  readonly option: string | false;
  /** Writes, and reports the result. Resolves with undefined if a notice must be read first. */
  run(describe: (reply: Reply) => string, cancelled: AbortSignal): Promise<Reply | undefined>;
};

/**
 * @param send undefined while the form is incomplete; resolves with undefined if the form asks
 * @param inputs what `send` depends on. The answer about counters is valid only for these.
 */
export function useTransfer<Reply extends Pick<ApiImported, 'notes' | 'warnings'>>(
  send: ((options: Options, abort?: AbortSignal) => Promise<Reply | undefined>) | undefined,
  inputs: readonly unknown[],
): Transfer<Reply> {
  const form = useMemo(() => ({}), inputs);
  const [asked, setAsked] = useState<
    LostCounters & { readonly form: object; readonly message: string }
  >();
  const [acceptedForm, setAcceptedForm] = useState<object>();
  const lost = asked?.form === form ? asked : undefined;
  const counters = acceptedForm !== form;
  // A server holds only one large file at a time, so each request waits for the one before.
  const previous = useRef<Promise<unknown>>(Promise.resolve());
  const sendInTurn = (dryRun: boolean, abort?: AbortSignal): Promise<Reply | undefined> => {
    // A write that has begun is not aborted: its outcome must be shown.
    const reply = previous.current.then(() =>
      !dryRun && abort?.aborted
        ? undefined
        : send?.({ dryRun, counters }, dryRun ? abort : undefined),
    );
    previous.current = reply.catch(() => undefined);
    return reply;
  };
  const attempt = (dryRun: boolean, abort?: AbortSignal): Promise<Reply | undefined> =>
    sendInTurn(dryRun, abort).catch((error: unknown) => {
      if (!hasCode(error, 'COUNTERS')) throw error;
      setAsked({
        ...(error.body as { details: LostCounters }).details,
        form,
        message: error.message,
      });
      return undefined;
    });
  const plan = useQuery(
    async (abort) => {
      if (!me.value?.isLoggedIn) return undefined;
      await new Promise((resolve) => setTimeout(resolve, TYPING_PAUSE_MS));
      return attempt(true, abort);
    },
    [form, counters],
  );
  // After the change is sent, its own outcome counts: a later dry run can find it done.
  const [sentForm, setSentForm] = useState<object>();
  // The dry run of `run`, for a caller who had no login or did not wait for the plan.
  const [late, setLate] = useState<{ readonly form: object; readonly plan: Reply }>();
  const shown = plan.data ?? (late?.form === form ? late.plan : undefined);
  const notices = (
    <>
      {plan.error && sentForm !== form && <Problem error={plan.error} />}
      {lost && (
        <Notice tone="warn">
          <p>
            {marked(capitalized(lost.message))}. An application that gets a sequence number twice
            can lose data.
          </p>
          {lost.paths.slice(0, MAX_LISTED).map((path) => (
            <p key={path}>
              <Name text={path} />
            </p>
          ))}
          {lost.count > MAX_LISTED && <p>and {formatNumber(lost.count - MAX_LISTED)} more</p>}
          <Checkbox
            checked={!counters}
            onChange={() => setAcceptedForm(counters ? form : undefined)}
          >
            Continue without the counters
          </Checkbox>
        </Notice>
      )}
      {shown?.warnings && <Notice tone="warn">{paragraphs(shown.warnings)}</Notice>}
      {plan.data && plan.data.notes.length > 0 && <Notice>{paragraphs(plan.data.notes)}</Notice>}
    </>
  );
  return {
    plan,
    notices,
    isBlocked: lost !== undefined && counters,
    option: !counters && '--without-counters',
    run: async (describe, cancelled) => {
      setSentForm(form);
      if (shown === undefined) {
        const checked = await attempt(true);
        if (checked === undefined || cancelled.aborted) return undefined;
        setLate({ form, plan: checked });
        if (checked.warnings !== undefined) return undefined;
      }
      const reply = await attempt(false, cancelled);
      if (reply === undefined) return undefined;
      toast(paragraphs([describe(reply), ...reply.notes]), {
        tone: reply.notes.length > 0 ? 'warn' : 'ok',
      });
      return reply;
    },
  };
}

function paragraphs(texts: readonly string[]): VNode[] {
  return texts.map((text) => <p key={text}>{marked(capitalized(text))}</p>);
}
