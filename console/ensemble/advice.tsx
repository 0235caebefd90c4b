import type { VNode } from 'preact';
import type { ApiAdvice, ApiFinding } from '../../server/ops/http/api/ensemble-types.ts';
import { get } from '../api/client.ts';
import { isOutdated } from '../api/ensemble.ts';
import { useQuery } from '../api/use-query.ts';
import { Unlock } from '../clients/partial-reply.tsx';
import { Loading, Problem, Status, type Tone } from '../ui/notices.tsx';
import { marked, Name } from '../ui/text.tsx';

const TONES: Record<ApiFinding['severity'], Tone> = { error: 'bad', warning: 'warn', note: 'info' };

/** The findings of `okapi doctor`. They are loaded again at once when `verdict` changes. */
export function Advice({ verdict }: { readonly verdict: string }): VNode {
  const query = useQuery((abort) => get<ApiAdvice>('advice', {}, abort), [verdict], {
    everyMs: 15_000,
  });
  const advice = isOutdated.value ? undefined : (query.data ?? query.latest);
  return (
    <section class="card" aria-label="Advice">
      <div class="card-head">
        <h2>Advice</h2>
        <span class="muted small">
          <code>okapi doctor</code> runs more checks on a member’s machine
        </span>
      </div>
      {query.error && <Problem error={query.error} retry={query.reload} />}
      {isOutdated.value && <p class="muted">None until the server responds.</p>}
      {advice === undefined && query.isLoading && <Loading />}
      {advice?.findings.length === 0 && <Status tone="ok">The checks found no problems.</Status>}
      {advice !== undefined && advice.findings.length > 0 && (
        <ul class="findings">
          {advice.findings.map(({ severity, topic, server, what, remedy }) => (
            <li key={`${server} ${what}`}>
              <Status tone={TONES[severity]}>
                <span class="sr-only">{severity}: </span>
                {marked(topic)}
              </Status>
              <div>
                <p>{marked(what)}</p>
                {remedy !== null && <p class="muted">{marked(remedy)}</p>}
              </div>
              <span class="muted small">
                {server !== null && !what.includes(server) && <Name text={server} />}
              </span>
            </li>
          ))}
        </ul>
      )}
      <Unlock hidden={advice?.hidden ?? null} />
    </section>
  );
}
