import {
  ConfigError,
  type ConfigProblem,
  parseConfig,
  type SystemProperties,
  withMyid,
} from '../../../config/config.ts';
import { VariableError } from './image-variables.ts';
import type { ZooCfg } from './zoo-cfg.ts';

/** Number of the server for a new `myid`, and the variable that sets it, or could. */
export type ServerId = { readonly value: string; readonly variable: string };

/**
 * Checks a new zoo.cfg before it is written, so that the messages name variables.
 *
 * @param id number of the server for a new `myid`; null if the volume has one
 * @throws VariableError
 */
export function checkZooCfg(
  config: ZooCfg,
  systemProperties: SystemProperties,
  id: ServerId | null,
): void {
  // Its file has the server lines, and is read at the start.
  if (config.lines.some(({ key }) => key === 'dynamicConfigFile')) return;
  try {
    const parsed = parseConfig(config.toString(), { file: 'zoo.cfg', systemProperties });
    if (id !== null) withMyid(parsed.config, id.value);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    throw new VariableError(
      error.problems.map((it) => describe(it, config, id?.variable ?? null)).join('\n'),
    );
  }
}

function describe(
  { key, line, text, message }: ConfigProblem,
  config: ZooCfg,
  idVariable: string | null,
): string {
  const ofLine = line === null ? null : (config.lines[line - 1]?.variable ?? null);
  const variable = key === 'myid' ? idVariable : ofLine;
  return variable === null ? message : `${variable}: ${text}`;
}
