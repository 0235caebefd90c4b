/** Runs alert rules with promtool over the metrics of a server before and after an event. */
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { makeTempDir } from '../../support/temp-dir.ts';
import { promtool, RULES } from './prometheus-program.ts';

/** Two texts of /metrics; null if the server could not be scraped. */
export type Scrapes = { readonly before: string | null; readonly after: string | null };

/** Minutes before the event, during which counters grow, and after it. */
const [BEFORE, GROWTH, AFTER] = [20, 15, 60];
const INSTANCE = 'zk1:2181';

/** Returns what is wrong; an empty string if the alert fires after the event, and not before. */
export async function fires(alert: string, { before, after }: Scrapes): Promise<string> {
  const firing = `ALERTS{alertname="${alert}",alertstate="firing"}`;
  const series = await seriesOf(before, after);
  return testRules(
    [series, series.map(asInPrometheus3)].map((input) => ({
      interval: '1m',
      input_series: input,
      promql_expr_test: [
        { expr: `count(${firing})`, eval_time: `${BEFORE - 1}m`, exp_samples: [] },
        {
          expr: `clamp_max(count(count_over_time(${firing}[2h])), 1)`,
          eval_time: `${BEFORE + GROWTH + AFTER - 1}m`,
          exp_samples: [{ labels: '{}', value: 1 }],
        },
      ],
    })),
  );
}

/** The /metrics of each member, by its name; null if it is down. */
export type Round = Readonly<Record<string, string | null>>;

/** Returns what is wrong; an empty string if no alert fires over rounds of scrapes 15 s apart. */
export async function staysQuiet(rounds: readonly Round[]): Promise<string> {
  const rules = await readFile(RULES, 'utf8');
  const input_series = Object.keys(rounds[0]!).flatMap((instance) => {
    const scrapes = rounds.map(({ [instance]: text }) =>
      valuesOf(`up ${text ? 1 : 0}\n${text ?? ''}`),
    );
    return [...new Set(scrapes.flatMap((it) => [...it.keys()]))].flatMap((key) => {
      const [, name = '', labels = ''] = /^(\w+)(?:\{(.*)\})?$/.exec(key) ?? [];
      if (!new RegExp(`\\b${name}\\b`).test(rules)) return [];
      const values = scrapes.map((it) => String(it.get(key) ?? 'stale').replace('Infinity', 'Inf'));
      const padded = [...Array(80).fill(values[0]), ...values, ...Array(80).fill(values.at(-1))];
      return { series: withLabels(name, labels, instance), values: padded.join(' ') };
    });
  });
  const fired = 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[2h]))';
  const check = { expr: fired, eval_time: `${(rounds.length + 159) * 15}s`, exp_samples: [] };
  return testRules([{ interval: '15s', input_series, promql_expr_test: [check] }]);
}

/** Runs test groups of promtool. Returns what is wrong; an empty string if they pass. */
export async function testRules(tests: readonly object[]): Promise<string> {
  const temp = await makeTempDir('rules');
  const file = path.join(temp.path, 'test.yml');
  const test = { rule_files: [RULES], evaluation_interval: '1m', tests };
  // JSON is YAML.
  await writeFile(file, JSON.stringify(test));
  const { status, output } = promtool(['test', 'rules', file]);
  await temp.remove();
  return status === 0 ? '' : output;
}

type InputSeries = { readonly series: string; readonly values: string };

/** Prometheus 3 stores whole numbers in the labels `le` and `quantile` with a fraction. */
function asInPrometheus3({ series, values }: InputSeries): InputSeries {
  return { series: series.replace(/\b(le|quantile)="(\d+)"/g, '$1="$2.0"'), values };
}

async function seriesOf(
  before: string | null,
  after: string | null,
): Promise<readonly InputSeries[]> {
  const rules = await readFile(RULES, 'utf8');
  const [old, now] = [before, after].map((text) => valuesOf(text ?? ''));
  const counters = new Set(
    [...`${before}\n${after}`.matchAll(/^# TYPE (\S+) (?:counter|untyped|histogram)$/gm)].map(
      ([, name]) => name,
    ),
  );
  const up = {
    series: withLabels('up', ''),
    values: `${constant(before === null ? 0 : 1, BEFORE)} ${constant(after === null ? 0 : 1, GROWTH + AFTER)}`,
  };
  const found = [...new Set([...old!.keys(), ...now!.keys()])].flatMap((key) => {
    const [, name = '', labels = ''] = /^(\w+)(?:\{(.*)\})?$/.exec(key) ?? [];
    if (!new RegExp(`\\b${name}\\b`).test(rules)) return [];
    const [from, to] = [old!.get(key), now!.get(key)];
    const isCounter = counters.has(name.replace(/_(bucket|count|sum)$/, ''));
    const growth =
      isCounter && from !== undefined && to !== undefined && to >= from
        ? `${from}+${(to - from) / GROWTH}x${GROWTH - 1}`
        : constant(to, GROWTH);
    const values = [constant(from, BEFORE), growth, constant(to, AFTER)].join(' ');
    return [{ series: withLabels(name, labels), values }];
  });
  return [up, ...found];
}

/** Returns a value for a number of minutes, in the notation of promtool. */
function constant(value: number | undefined, count: number): string {
  return value === undefined ? `_x${count}` : `${value}+0x${count - 1}`;
}

function withLabels(name: string, labels: string, instance: string = INSTANCE): string {
  const own = labels === '' ? '' : `,${labels}`;
  return `${name}{job="okapi",instance="${instance}"${own}}`;
}

function valuesOf(text: string): ReadonlyMap<string, number> {
  const lines = text.split('\n').filter((line) => line !== '' && !line.startsWith('#'));
  return new Map(
    lines.map((line) => {
      const at = line.lastIndexOf(' ');
      return [line.slice(0, at), Number(line.slice(at + 1).replace('Inf', 'Infinity'))];
    }),
  );
}
