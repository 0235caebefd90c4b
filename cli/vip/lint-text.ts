import { toPlural } from '../../lib/text/quantities.ts';
import { type Diagnostic, locationText } from '../../vip/config/diagnostics.ts';
import type { Forecast, Outcome } from '../../vip/forecast/forecast.ts';
import { fittedTable } from '../output/fitted-table.ts';

/** Returns diagnostics that differ only in their place together. */
export function groupDiagnostics(
  diagnostics: readonly Diagnostic[],
): readonly (readonly Diagnostic[])[] {
  const groups = new Map<string, Diagnostic[]>();
  for (const diagnostic of diagnostics) {
    const key = JSON.stringify({ ...diagnostic, place: null });
    groups.set(key, [...(groups.get(key) ?? []), diagnostic]);
  }
  return [...groups.values()];
}

/**
 * Returns the lines that describe diagnostics with the same text: one for each place, in the form
 * of compilers, and the explanation.
 */
export function diagnosticLines(diagnostics: readonly Diagnostic[]): readonly string[] {
  const { severity, what, instead, keepalived, remedy } = diagnostics[0]!;
  return [
    ...diagnostics.map(({ place }) => {
      return `${place === null ? '' : `${locationText(place)}: `}${severity}: ${what}`;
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
export function verdictText(diagnostics: readonly Diagnostic[]): string {
  const count = (severity: Diagnostic['severity']): number =>
    diagnostics.filter((diagnostic) => diagnostic.severity === severity).length;
  const [errors, warnings] = [count('error'), count('warning')];
  if (errors > 0) return `\nokapi vip would not start: ${toPlural(errors, 'error')}`;
  return `\nokapi vip would run: ${warnings === 0 ? 'no mistakes' : toPlural(warnings, 'mistake')}`;
}
