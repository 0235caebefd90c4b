import { type Row, table } from '../at-size/report.ts';
import type { ServerKind } from '../at-size/servers.ts';
import { record } from '../samples.ts';

/** What one round has measured. */
export type Figure = Pick<Row, 'what' | 'unit'> & {
  readonly value: number;
  readonly atMost?: number;
};

/** Collects the rounds of Okapi and Apache ZooKeeper, and prints them. */
export class Comparison {
  readonly #rows = new Map<string, Row>();

  /** @param variant parts of the name of the samples, between the server and the figure */
  add({ name }: ServerKind, figures: readonly Figure[], variant: readonly string[] = []): void {
    const column = name === 'Okapi' ? 'okapi' : 'other';
    for (const { what, unit, value, atMost = null } of figures) {
      const row = this.#rows.get(what) ?? { what, unit, atMost, okapi: [], other: [] };
      this.#rows.set(what, { ...row, [column]: [...row[column], value] });
      record([name, ...variant, what], value);
    }
    const shown = figures.map(({ what, value }) => `${what} ${Number(value.toFixed(1))}`);
    process.stdout.write(`${name}: ${shown.join(', ')}\n`);
  }

  print(title: string): void {
    const rows = [...this.#rows.values()];
    process.stdout.write(`${table(title, ['Okapi', 'Apache ZooKeeper'], rows)}\n`);
  }
}
