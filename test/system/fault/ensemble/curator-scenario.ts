import assert from 'node:assert/strict';
import { after, describe, type TestContext, test } from 'node:test';
import { skipWithoutJavaSide } from '../../../compat/java-side.ts';
import { skipWithoutOkapi } from '../../../support/okapi-server.ts';
import { EVENTS, type SiteEvent } from './curator-events.ts';
import {
  CLIENT_COUNT,
  disconnectedCount,
  figuresOf,
  type Impact,
  measureImpact,
} from './curator-impact.ts';
import { CuratorSite, type SiteOptions } from './curator-site.ts';

export type Target = SiteOptions & { readonly kind: 'Okapi' | 'Apache' | 'mixed' };
type TableRow = Readonly<Record<string, number | string>>;

/** Lines of each member's log that a failure shows. */
const LOG_LINES = 60;

/** The site of consecutive tests. It starts with the first that the name pattern selects. */
class SharedSite {
  readonly #options: SiteOptions;
  readonly #cleanUps: (() => unknown)[] = [];
  #site: CuratorSite | null = null;

  constructor(options: SiteOptions) {
    this.#options = options;
  }

  /** Runs `body` unless the test is skipped. After a failure, the next test gets a new site. */
  async use(t: TestContext, body: (site: CuratorSite) => Promise<void>): Promise<void> {
    const scope = {
      skip: (reason?: string) => t.skip(reason),
      after: (cleanUp: () => unknown) => void this.#cleanUps.push(cleanUp),
    };
    try {
      this.#site ??= await CuratorSite.start(scope, this.#options);
      if (this.#site === null) await this.end();
      else await body(this.#site);
    } catch (error) {
      for (const { sid, log } of this.#site?.ensemble.all ?? []) {
        t.diagnostic(`server ${sid}:\n${log.split('\n').slice(-LOG_LINES).join('\n')}`);
      }
      await this.end();
      throw error;
    }
  }

  async end(): Promise<void> {
    this.#site = null;
    for (const cleanUp of this.#cleanUps.splice(0).reverse()) await cleanUp();
  }
}

/** Registers a test for each event on each target, and one that prints all figures. */
export function describeFailovers(targets: readonly Target[]): void {
  const skip = skipWithoutOkapi() || skipWithoutJavaSide();
  const rowsByEvent = new Map(EVENTS.map((event): [SiteEvent, TableRow[]] => [event, []]));

  for (const target of targets) {
    const ensemble = `${target.kind}, ${target.size} members`;
    describe(ensemble, { skip }, () => {
      const shared = new SharedSite(target);
      after(() => shared.end());
      for (const event of EVENTS.filter((it) => appliesTo(it, target))) {
        test(`${ensemble}: ${event.name}`, (t) =>
          shared.use(t, async (site) => {
            const leader = site.leader.isApache ? 'Apache' : 'Okapi';
            const impact = await measureImpact(site, event);
            const figures = { leader, ...figuresOf(impact) };
            rowsByEvent.get(event)?.push({ event: event.name, ensemble, ...figures });
            t.diagnostic(
              Object.entries(figures)
                .map((it) => it.join(': '))
                .join(', '),
            );
            checkGuarantees(impact);
            checkDisconnects(impact, event, target);
          }));
      }
    });
  }

  test('the table of all figures', { skip }, (t) => {
    for (const line of toTable([...rowsByEvent.values()].flat())) t.diagnostic(line);
  });
}

/**
 * Five members with JVMs take long to restart. They omit the events that three have covered and in
 * which Apache disconnects all clients, so that no result could be worse.
 */
function appliesTo({ minSize = 3, apacheDisconnects }: SiteEvent, target: Target): boolean {
  if (target.size <= minSize) return target.size === minSize;
  return target.kind === 'Okapi' || !apacheDisconnects;
}

function checkGuarantees({ audit, experiences }: Impact): void {
  const flawless = { missingWrites: [], duplicatedWrites: [], lockOverlaps: 0, staleCaches: 0 };
  assert.deepEqual(audit, flawless);
  const expired = experiences.filter((it) => it.lostSessions > 0);
  assert.deepEqual(expired, [], 'clients have lost their sessions');
  const harmed = experiences.filter(
    (it) => it.disconnects === 0 && it.failedWrites + it.lostLatches > 0,
  );
  assert.deepEqual(harmed, [], 'clients that stayed connected have lost writes or latches');
}

/** Apache's result is asserted too, so that each target can be compared with it in a run alone. */
function checkDisconnects(impact: Impact, event: SiteEvent, { kind }: Target): void {
  const disconnected = disconnectedCount(impact);
  const onApache = event.apacheDisconnects ? CLIENT_COUNT : 0;
  if (kind === 'Okapi') {
    const bystanders = impact.experiences
      .filter((it) => it.disconnects > 0 && !it.mayDisconnect)
      .map(({ client, from }) => `client ${client} of ${from}`);
    assert.deepEqual(bystanders, [], 'clients of surviving servers were disconnected');
  }
  const comparison = `${disconnected} clients were disconnected; expected on Apache: ${onApache}`;
  assert.ok(kind === 'Apache' ? disconnected === onApache : disconnected <= onApache, comparison);
}

/** Returns the lines of a Markdown table whose headings are the keys of the rows. */
function toTable(rows: readonly TableRow[]): readonly string[] {
  const headings = Object.keys(rows[0] ?? {});
  const cells = rows.map((row) => Object.values(row).map(String));
  const widths = headings.map((heading, column) =>
    Math.max(heading.length, ...cells.map((row) => row[column]!.length)),
  );
  return [headings, widths.map((width) => '-'.repeat(width)), ...cells].map(
    (row) => `| ${row.map((cell, column) => cell.padEnd(widths[column]!)).join(' | ')} |`,
  );
}
