/** Real Prometheus scrapes an ensemble, and answers what dashboards ask. */

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { after, before, describe, it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { recordBackup } from '../../../backup/backup-reports.ts';
import { connect } from '../../../client/index.ts';
import { FileDisk } from '../../../storage/io/file-disk.ts';
import { adminToken } from '../../support/admin-token.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { until } from '../../support/until.ts';
import {
  DASHBOARD,
  Prometheus,
  promtool,
  RULES,
  type Series,
  scrape,
  skipWithoutPrometheus as skip,
} from './prometheus-program.ts';
import { PUBLIC_NAMES } from './public-names.ts';

/** Names without data, and why. */
const WITHOUT_DATA: ReadonlyMap<string, string> = new Map([
  ['jvm_classes_loaded', 'Node.js has no classes that are loaded'],
]);

type Dashboard = {
  readonly panels: readonly {
    readonly title: string;
    readonly gridPos: { readonly y: number };
    readonly targets: readonly { readonly expr: string }[];
  }[];
};

const { panels } = JSON.parse(await readFile(DASHBOARD, 'utf8')) as Dashboard;

/** Replaces the variables of Grafana. */
function toQuery(expr: string): string {
  return expr
    .replaceAll('$__rate_interval', '10s')
    .replaceAll('$job', '.*')
    .replaceAll('$instance', '.*');
}

describe('Prometheus scrapes three members', { skip }, () => {
  let ensemble: Ensemble;
  let prometheus: Prometheus;

  before(async () => {
    ensemble = await Ensemble.make({
      1: { kind: 'okapi' },
      2: { kind: 'okapi' },
      3: { kind: 'okapi' },
    });
    await ensemble.startAll();
    const targets = [...ensemble.members.values()].map(({ address }) => address);
    prometheus = await Prometheus.start(
      targets,
      RULES,
      await adminToken(ensemble.member(1).ports.client),
    );
    const client = await connect({ servers: ensemble.connectString });
    await client.create('/app', Buffer.from('x'));
    // The busiest clients are known after ten seconds.
    const isScraped = async (): Promise<boolean> =>
      (await prometheus.query('count_over_time(up[1m]) > 5 and up == 1')).length === 3 &&
      (await prometheus.query('okapi_top_client_requests_per_second')).length > 0;
    await until(
      async () => {
        await client.setData('/app', Buffer.from('y'));
        await client.getData('/app');
        return isScraped();
      },
      () => 'not all members are scraped',
    );
    await client.close();
  });

  after(async () => {
    await prometheus?.stop();
    await ensemble?.remove();
  });

  /** Waits until panels of the first row show these values; `Leader` shows an instance. */
  async function untilFirstRow(expected: Readonly<Record<string, string>>): Promise<void> {
    const shown: Record<string, string> = {};
    await until(
      async () => {
        for (const { title, targets, gridPos } of panels) {
          if (gridPos.y !== 0 || !(title in expected)) continue;
          const found = await prometheus.query(toQuery(targets[0]!.expr));
          shown[title] = found.map(({ metric, value }) => metric['instance'] ?? value[1]).join();
        }
        return isDeepStrictEqual(shown, expected);
      },
      () => `the first row shows ${JSON.stringify(shown)}`,
    );
  }

  it('and promtool finds nothing wrong with the names that are Okapi’s own', async () => {
    const { status, output } = promtool(
      ['check', 'metrics'],
      await scrape(ensemble.member(1).ports.client),
    );
    // 3: remarks about names, which are those of Apache ZooKeeper.
    assert.ok(status === 0 || status === 3, output);
    assert.deepEqual(
      output.split('\n').filter((line) => line.startsWith('okapi_')),
      [],
    );
  });

  it('and has data for every name that published dashboards and rules ask for', async () => {
    // After a scrape that took too long, a member has no series until the next one.
    let missing: string[] = [];
    await until(
      async () => {
        const all = await prometheus.query('{job="okapi"}');
        const names = new Set(all.map(({ metric }: Series) => metric['__name__']));
        const wanted = Object.values(PUBLIC_NAMES).flat();
        missing = [...new Set(wanted)].filter((name) => !names.has(name)).sort();
        return isDeepStrictEqual(missing, [...WITHOUT_DATA.keys()]);
      },
      () => `without data: ${missing}`,
    );
  });

  it('and has data for every panel of Okapi’s dashboard', async () => {
    assert.equal(panels.length, 16);
    const report = { destination: '/backup', ageMs: 0, maxAgeMs: 0 };
    const snapDir = `${ensemble.member(1).dataDir}/version-2`;
    await recordBackup(snapDir, report, { disk: new FileDisk(), nowMs: Date.now() });
    for (const { title, targets } of panels) {
      for (const { expr } of targets) {
        const query = toQuery(expr);
        // It needs readings of ten minutes.
        const isLate = query.startsWith('okapi_disk_seconds_left');
        const hasData = async (): Promise<boolean> => (await prometheus.query(query)).length > 0;
        if (isLate) assert.equal(await hasData(), false, `${title}: ${query}`);
        else await until(hasData, () => `${title} has no data: ${query}`);
      }
    }
  });

  it('and the first row shows health, leader and size', async () => {
    const { address } = await ensemble.leader();
    await untilFirstRow({ Health: '2', Leader: address, Servers: '3', Znodes: '6', Sessions: '0' });
  });

  it('and reports a member that has stopped, and the missing voter', async () => {
    const leader = await ensemble.leader();
    const follower = ensemble.running.find((member) => member !== leader);
    await follower?.end('SIGKILL');
    for (const alert of ['OkapiServerDown', 'OkapiVoterMissing']) {
      await until(
        async () => (await prometheus.query(`ALERTS{alertname="${alert}"}`)).length > 0,
        () => `${alert} is not pending`,
      );
    }
    await untilFirstRow({ Health: '1', Leader: leader.address, Servers: '2' });
  });

  it('and the first row shows an ensemble without quorum, and without servers, as down', async () => {
    await (await ensemble.leader()).end('SIGKILL');
    await untilFirstRow({ Health: '0', Leader: '', Servers: '0' });
    await ensemble.running[0]?.end('SIGKILL');
    await untilFirstRow({ Health: '0', Leader: '', Servers: '0', Znodes: '' });
  });
});
