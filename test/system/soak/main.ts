/** `npm run soak`; see USAGE and docs/internals/testing.md. */
import { existsSync } from 'node:fs';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { SoakFailure } from './busy-ensemble.ts';
import { INCIDENTS, type IncidentName } from './incidents/table.ts';
import { PLANTED } from './planted-faults.ts';
import { type SoakOptions, soak } from './soak.ts';

const USAGE = `usage: npm run soak -- [options]
  --minutes N, --seconds N  time of the load; default: a minute
  --seed N                  default: random
  --socket-threads N        of each server; default: 4
  --load N                  strength of the load, from 0.01 to 1; default: 1
  --incidents LIST          some of ${Object.keys(INCIDENTS).join()}, or none; default: all
  --normal-compaction       servers compact as in production; default: constantly, unless --main
  --plant NAME              plants ${Object.keys(PLANTED).join(', ')}; the run must fail
  --main FILE               dist/cli/main.js of another build`;

const print = (line: string): void => void process.stdout.write(`${line}\n`);

function readOptions(): SoakOptions {
  const text = { type: 'string' } as const;
  const { values } = parseArgs({
    options: {
      minutes: text,
      seconds: text,
      seed: text,
      'socket-threads': text,
      load: text,
      incidents: text,
      main: text,
      plant: text,
      'normal-compaction': { type: 'boolean' },
      help: { type: 'boolean' },
    },
  });
  if (values.help === true) {
    print(USAGE);
    process.exit(0);
  }
  const numberOf = (
    name: Exclude<keyof typeof values, 'help' | 'normal-compaction'>,
    min: number,
    max: number,
  ): number | undefined => {
    if (values[name] === undefined) return undefined;
    const number = Number(values[name] || Number.NaN);
    if (number >= min && number <= max && (Number.isInteger(number) || name === 'load'))
      return number;
    throw new Error(`--${name} must be a number from ${min} to ${max}, not '${values[name]}'`);
  };
  if (process.platform !== 'linux') throw new Error('the soak needs Linux');
  if (values.minutes !== undefined && values.seconds !== undefined) {
    throw new Error('--minutes and --seconds exclude each other');
  }
  const incidents = values.incidents === 'none' ? [] : values.incidents?.split(',');
  const unknown = incidents?.find((name) => !Object.hasOwn(INCIDENTS, name));
  if (unknown !== undefined) throw new Error(`there is no incident '${unknown}'`);
  const main = values.main && path.resolve(process.env['INIT_CWD'] ?? '.', values.main);
  if (main !== undefined && !existsSync(main))
    throw new Error(`--main: there is no file '${main}'`);
  const { plant } = values;
  if (plant !== undefined && !Object.hasOwn(PLANTED, plant))
    throw new Error(`there is no planted fault '${plant}'`);
  if (plant !== undefined && main !== undefined)
    throw new Error('--plant and --main exclude each other');
  const given = {
    seed: numberOf('seed', 0, 2 ** 31 - 1),
    socketThreads: numberOf('socket-threads', 0, 64),
    load: numberOf('load', 0.01, 1),
    incidents: incidents as IncidentName[] | undefined,
    program: main && [main],
    plant,
    compactsConstantly: main === undefined && values['normal-compaction'] !== true,
    // An earlier build lacks these requests.
    config: main === undefined ? undefined : { 'clickhouse.enabled': 'false' },
  };
  return {
    ...Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined)),
    seconds: numberOf('seconds', 1, 6_000_000) ?? 60 * (numberOf('minutes', 1, 100_000) ?? 1),
    print,
  };
}

let options: SoakOptions;
try {
  options = readOptions();
} catch (error) {
  process.stderr.write(`${(error as Error).message}\n${USAGE}\n`);
  process.exit(2);
}
// Without a handler, the signal would leave the directories behind.
process.on('SIGINT', () => {
  print('interrupted: no check has failed so far, but those at the end were not made');
  process.exit(130);
});
try {
  await soak(options);
} catch (error) {
  if (!(error instanceof SoakFailure)) throw error;
  print(`FAILED ${error.message}`);
  process.exit(1);
}
