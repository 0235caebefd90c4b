import { placeText } from '../../failover/config/place.ts';
import type { Remark } from '../../failover/config/remark.ts';
import type { Forecast, Outcome } from '../../failover/forecast/forecast.ts';
import { toPlural } from '../../lib/text/quantities.ts';
import { fittedTable } from '../output/fitted-table.ts';

/** Returns remarks that differ only in their place together. */
export function groupRemarks(remarks: readonly Remark[]): readonly (readonly Remark[])[] {
  const groups = new Map<string, Remark[]>();
  for (const remark of remarks) {
    const key = JSON.stringify({ ...remark, place: null });
    groups.set(key, [...(groups.get(key) ?? []), remark]);
  }
  return [...groups.values()];
}

/**
 * Returns the lines that describe remarks with the same text: one for each place, in the form of
 * compilers, and the explanation.
 */
export function remarkLines(remarks: readonly Remark[]): readonly string[] {
  const { severity, what, instead, keepalived, remedy } = remarks[0]!;
  return [
    ...remarks.map(({ place }) => {
      return `${place === null ? '' : `${placeText(place)}: `}${severity}: ${what}`;
    }),
    ...fittedTable(
      [
        ['okapi vip', instead],
        ...(keepalived === null ? [] : [['keepalived', keepalived]]),
        ...(remedy === null ? [] : [['remedy', remedy]]),
      ],
      { indent: '    ' },
    ),
  ];
}

/** Returns the lines that tell who holds addresses, after an empty one. */
export function forecastText(
  { addresses, instance, outcomes }: Forecast,
  machineCount: number,
): readonly string[] {
  const title = addresses.length === 0 ? `${instance}, without an address` : addresses.join(', ');
  const rows = outcomes.map((outcome) => [
    outcome.situation,
    machineCount === 1 ? pointsText(outcome) : holderText(outcome),
  ]);
  return ['', title, ...fittedTable(rows, { indent: '  ' })];
}

function holderText({ holders, afterwards }: Outcome): string {
  const text = holders.length === 0 ? 'nobody' : holders.join(' or ');
  return afterwards === null ? text : `${text}; ${afterwards}`;
}

/** Describes an outcome if the other machines are unknown. */
function pointsText({ holders, priority }: Outcome): string {
  if (priority === null) return 'another machine, if it has the address';
  return `${holders.join(' or ')}, unless another machine has a priority above ${priority}`;
}

/** Returns the last lines: whether `okapi vip` runs with the configuration. */
export function verdictText(remarks: readonly Remark[]): string {
  const count = (severity: Remark['severity']): number =>
    remarks.filter((remark) => remark.severity === severity).length;
  const [errors, warnings] = [count('error'), count('warning')];
  if (errors > 0) return `\nokapi vip would not start: ${toPlural(errors, 'error')}`;
  return `\nokapi vip would run: ${warnings === 0 ? 'no mistakes' : toPlural(warnings, 'mistake')}`;
}
