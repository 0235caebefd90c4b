import type { VNode } from 'preact';
import type { ApiEnsemble, ApiVerdict } from '../../server/ops/http/api/ensemble-types.ts';
import { isOutdated, loadEnsemble } from '../api/ensemble.ts';
import { useQuery } from '../api/use-query.ts';
import { Busiest } from '../clients/busiest.tsx';
import { Unlock } from '../clients/partial-reply.tsx';
import { formatList } from '../clients/wording.ts';
import { memberLabel } from '../text/member-label.ts';
import { Command } from '../ui/command.tsx';
import { Loading, Notice, Problem, type Tone } from '../ui/notices.tsx';
import { marked } from '../ui/text.tsx';
import { Advice } from './advice.tsx';
import { isWaiting, MemberCard } from './member-card.tsx';
import { Traffic } from './traffic.tsx';

const EVERY_MS = 1000;
const WITHDRAWN = {
  state: 'unknown',
  text: 'The state of the ensemble is unknown. The figures below are from the last reply.',
} as const;

const TONES: Record<ApiVerdict['state'], Tone> = {
  healthy: 'ok',
  degraded: 'warn',
  refusing: 'bad',
  noQuorum: 'bad',
  unknown: 'warn',
};

/** The members and their load. Nothing here reads the tree, so it works without a quorum. */
export function EnsembleScreen(): VNode {
  const query = useQuery((abort) => loadEnsemble(abort, EVERY_MS), [], { everyMs: EVERY_MS });
  const { data: ensemble, error, reload } = query;
  return (
    <div class="page ensemble">
      <h1 class="sr-only">Ensemble</h1>
      {error && <Problem error={error} retry={reload} />}
      {query.isLoading && <Loading />}
      {ensemble && (
        <>
          <Verdict ensemble={ensemble} />
          <ul class="members" aria-label="Members">
            {ensemble.members.map((it) => (
              <MemberCard key={it.id ?? it.name} member={it} ensemble={ensemble} onDone={reload} />
            ))}
          </ul>
          <Unlock hidden={ensemble.hidden} />
          <Traffic />
          <Busiest rankings={['clients', 'subtrees']} limit={8} />
          <Advice verdict={ensemble.verdict.text} />
        </>
      )}
    </div>
  );
}

function Verdict({ ensemble }: { readonly ensemble: ApiEnsemble }): VNode {
  const { state, text } = isOutdated.value ? WITHDRAWN : ensemble.verdict;
  return (
    <section class="ensemble-verdict" aria-label="Verdict" aria-live="polite">
      <Notice tone={TONES[state]}>
        <p class="verdict-text">{marked(text)}</p>
        {state === 'noQuorum' && <QuorumRemedy ensemble={ensemble} />}
      </Notice>
    </section>
  );
}

function QuorumRemedy({ ensemble }: { readonly ensemble: ApiEnsemble }): VNode {
  const silent = ensemble.members
    .filter((it) => it.kind !== 'observer' && it.state !== 'serves' && !isWaiting(it))
    .map(memberLabel);
  if (ensemble.members.some(({ isStalled }) => isStalled)) {
    const start = silent.length > 0 ? `, or start ${formatList(silent)}` : '';
    return <p>{marked(`Fix the problem shown below${start}. Writes then continue.`)}</p>;
  }
  return (
    <ol class="quorum-remedy">
      <li>
        {silent.length > 0
          ? marked(`Start ${formatList(silent)}, or repair the network between the members.`)
          : 'Check that the members reach each other on their quorum and election ports.'}{' '}
        Leave the running members alone: they resume serving as soon as they have a quorum.
      </li>
      <li>
        If a member does not start or join, run this on its machine to find out why:
        <Command args={['doctor', 'zoo.cfg']} />
      </li>
      <li>
        Only if the quorum is permanently lost, form a new ensemble from the surviving members. This
        can lose the most recent writes:
        <Command args={['help', 'recover']} />
      </li>
    </ol>
  );
}
