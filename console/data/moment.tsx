/** The choice of an earlier moment for the tree. */
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { ApiHistory } from '../../subtree/api/api-types.ts';
import type { ApiTreeNode } from '../../subtree/api/tree-types.ts';
import { get } from '../api/client.ts';
import { useQuery } from '../api/use-query.ts';
import { formatLocal, momentProblem, toMoment } from '../history/moment-text.ts';
import { Button } from '../ui/controls.tsx';
import { Dialog } from '../ui/dialog.tsx';
import { HistoryBand } from '../ui/notices.tsx';
import { Name } from '../ui/text.tsx';
import { Time } from '../ui/time.tsx';
import { Action } from './action.tsx';
import { go, readDataRoute } from './data-route.ts';

const MINUTE_MS = 60_000;
const PRESETS = [
  ['1 minute ago', '1m'],
  ['15 minutes ago', '15m'],
  ['1 hour ago', '1h'],
  ['Yesterday', '1d'],
] as const;

/** The striped band, with the time of the moment `at`. */
export function MomentBand({ at }: { readonly at: string }): VNode {
  const [isChoosing, setChoosing] = useState(false);
  const isZxid = /^0x/i.test(at);
  const point = useQuery(
    async (abort) => isZxid && (await get<ApiTreeNode>('node', { path: '/', at }, abort)).at.wallMs,
    [at],
  );
  const ms = isZxid ? point.data : Date.parse(toMoment(at, Date.now()) ?? '');
  return (
    <>
      <HistoryBand onLeave={() => go({ at: undefined })}>
        <span class="moment">
          <span>The tree at {ms ? <Time ms={ms} /> : <Name text={at} />}</span>
          <Button look="small" onClick={() => setChoosing(true)}>
            Change
          </Button>
        </span>
      </HistoryBand>
      {isChoosing && <MomentDialog ms={ms || undefined} onClose={() => setChoosing(false)} />}
    </>
  );
}

type MomentDialogProps = { readonly ms?: number | undefined; readonly onClose: () => void };

export function MomentDialog({ ms, onClose }: MomentDialogProps): VNode {
  const [local, setLocal] = useState(() => formatLocal(ms ?? Date.now() - MINUTE_MS));
  const reach = useQuery(async (abort) => {
    const { path } = readDataRoute();
    return (await get<ApiHistory>('history', { path, limit: 1 }, abort)).reach;
  }, []).data;
  const oldestMs = reach?.from?.wallMs ?? reach?.changesFrom?.wallMs ?? undefined;
  const show = (typed: string): void => {
    go({ at: toMoment(typed, Date.now())! });
    onClose();
  };
  return (
    <Dialog title="Go back in time" onClose={onClose}>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          show(local);
        }}
      >
        <div class="dialog-body">
          <div class="row">
            {PRESETS.map(([label, age]) => (
              <Action key={label} label={label} onClick={() => show(age)} />
            ))}
          </div>
          <label class="field">
            Local time, age (1h30m) or zxid
            <input
              required
              spellcheck={false}
              value={local}
              onInput={({ currentTarget: input }) => {
                input.setCustomValidity(momentProblem(input.value));
                setLocal(input.value);
              }}
            />
          </label>
          <p class="muted">
            {oldestMs === undefined ? (
              'Earlier states are read-only.'
            ) : (
              <>
                The history reaches back to <Time ms={oldestMs} />.
              </>
            )}
          </p>
        </div>
        <div class="dialog-foot">
          <Action label="Cancel" onClick={onClose} />
          <Button type="submit" look="primary">
            Show the tree at that time
          </Button>
        </div>
      </form>
    </Dialog>
  );
}
