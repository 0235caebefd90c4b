import { toCountText } from '../../lib/text/quantities.ts';
import { figuresOf, medianFigures } from './figures.ts';
import { Histogram } from './histogram.ts';
import type { ResultRow } from './report.ts';

const COLUMN_COUNT = 3;
const PANEL = { width: 350, height: 220 };
/** Place of the plot within its panel. */
const PLOT = { left: 44, top: 44, width: 280, height: 142 };
const HEADER_HEIGHT = 40;
/** Distinguishable with every kind of colour vision. */
const COLORS = ['#0072b2', '#d55e00'] as const;
/** The horizontal axis has the same length for each further nine. */
const NINES = ['0', '90', '99', '99.9', '99.99'] as const;
const POINTS_PER_NINE = 12;

/**
 * Draws the distributions of the latencies: a panel for each row, a line for each server. Both axes
 * are logarithmic.
 */
export function resultsSvg(rows: readonly ResultRow[]): string {
  const width = COLUMN_COUNT * PANEL.width;
  const height = HEADER_HEIGHT + Math.ceil(rows.length / COLUMN_COUNT) * PANEL.height;
  const addresses = rows[0]?.servers.map(({ address }) => address) ?? [];
  const legend = addresses.map(
    (address, i) =>
      `<text x="${PLOT.left + i * PANEL.width}" y="26" fill="${COLORS[i]}" font-weight="bold">${escapeXml(address)}</text>`,
  );
  const panels = rows.map((row, i) => {
    const x = (i % COLUMN_COUNT) * PANEL.width;
    const y = HEADER_HEIGHT + Math.floor(i / COLUMN_COUNT) * PANEL.height;
    return `<g transform="translate(${x} ${y})">\n${panel(row).join('\n')}\n</g>`;
  });
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}" font-family="sans-serif" font-size="11">`,
    '<title>Latency in ms by percentile</title>',
    '<rect width="100%" height="100%" fill="#fff"/>',
    ...legend,
    `<text x="${width - 12}" y="26" text-anchor="end">latency in ms by percentile</text>`,
    ...panels,
    '</svg>',
    '',
  ].join('\n');
}

function panel({ name, servers }: ResultRow): string[] {
  const curves = servers.map(({ samples }) => {
    const all = new Histogram();
    for (const { latencies } of samples) all.add(latencies);
    return all;
  });
  const filled = curves.filter(({ count }) => count > 0);
  // Whole powers of ten in µs around all latencies.
  const low = Math.floor(log10(Math.min(...filled.map((it) => it.quantile(0)), 1e6)));
  const high = Math.max(low + 1, Math.ceil(log10(Math.max(...filled.map(({ max }) => max), 1))));
  const yOf = (micros: number): number =>
    PLOT.top + PLOT.height * (1 - (log10(micros) - low) / (high - low));
  const xOf = (nines: number): number => PLOT.left + (PLOT.width * nines) / (NINES.length - 1);
  const lines = [`<text x="${PLOT.left}" y="16" font-weight="bold">${escapeXml(name)}</text>`];
  for (const [i, { samples }] of servers.entries()) {
    const { opsPerSecond } = medianFigures(samples.map(figuresOf));
    const text = opsPerSecond === null ? '-' : toCountText(Math.round(opsPerSecond));
    lines.push(`<text x="${PLOT.left + i * 120}" y="32" fill="${COLORS[i]}">${text} op/s</text>`);
  }
  for (let power = low; power <= high; power++) {
    const y = yOf(10 ** power).toFixed(1);
    lines.push(
      `<path d="M${PLOT.left} ${y}h${PLOT.width}" stroke="#ddd"/>`,
      `<text x="${PLOT.left - 4}" y="${y}" dy="4" text-anchor="end">${10 ** power / 1000}</text>`,
    );
  }
  for (const [i, percent] of NINES.entries()) {
    lines.push(
      `<text x="${xOf(i).toFixed(1)}" y="${PLOT.top + PLOT.height + 16}" text-anchor="middle">${percent} %</text>`,
    );
  }
  for (const [i, curve] of curves.entries()) {
    if (curve.count === 0) continue;
    const points = Array.from({ length: (NINES.length - 1) * POINTS_PER_NINE + 1 }, (_, at) => {
      const nines = at / POINTS_PER_NINE;
      return `${xOf(nines).toFixed(1)},${yOf(curve.quantile(1 - 10 ** -nines)).toFixed(1)}`;
    });
    lines.push(
      `<polyline points="${points.join(' ')}" fill="none" stroke="${COLORS[i]}" stroke-width="1.5"/>`,
    );
  }
  return lines;
}

function log10(micros: number): number {
  return Math.log10(Math.max(micros, 1));
}

function escapeXml(text: string): string {
  return text
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')
    .replaceAll('>', '&gt;')
    .replaceAll('"', '&quot;');
}
