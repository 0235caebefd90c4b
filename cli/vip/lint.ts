import path from 'node:path';
import type { Diagnostic } from '../../vip/config/diagnostics.ts';
import { type LoadedConfig, loadConfig } from '../../vip/config/load-config.ts';
import type { Machine } from '../../vip/forecast/candidates.ts';
import { compareMachines } from '../../vip/forecast/compare-machines.ts';
import { forecast } from '../../vip/forecast/forecast.ts';
import { checkMachine } from '../../vip/machine/check-machine.ts';
import { type Declaration, defineCommand, JSON_OPTION } from '../command/command.ts';
import type { VipPorts } from '../command/vip-ports.ts';
import { diagnosticLines, forecastText, groupDiagnostics, verdictText } from './lint-text.ts';
import { DEFAULT_FILE, ensembleOption } from './site.ts';

/** Name of the machines that a file with the lines of only one machine also serves. */
const OTHER_MACHINE = 'another machine';

const EXIT = { fine: 0, mistakes: 1, cannotStart: 2 } as const;

/** Checks configurations of `okapi vip`. */
const TEXT = {
  name: 'vip lint',
  description:
    'Parses a keepalived.conf as okapi vip and keepalived 2.2 do. It prints each problem with ' +
    'its remedy, and which machine would hold each address, normally and after each failure.\n\n' +
    'Given files from several machines, it also compares them; each machine is named after its ' +
    'file. Given one file, it also inspects this machine: interfaces, scripts and their ' +
    'permissions, kernel settings, and whether nftables accepts the rules. The command changes ' +
    'nothing.\n\n' +
    'The exit code is 0 if there are no problems, 1 if okapi vip would run despite them, and 2 ' +
    'if it would not start.',
  operands: {
    file: {
      describe: `the configuration of each machine; default ${DEFAULT_FILE}`,
      required: false,
      isRepeated: true,
    },
  },
  options: {
    ensemble: {
      value: 'host:port',
      describe: 'the ensemble, if you also pass it to okapi vip on the command line',
    },
    f: { value: 'file', describe: 'configuration file, as for keepalived -t' },
    i: { value: 'id', describe: 'configuration ID, for lines such as @ka1 priority 9' },
    ...JSON_OPTION,
  },
  examples: [
    ['vip lint', 'the configuration of this machine'],
    ['vip lint ka1.conf ka2.conf', 'compare the configurations of two machines'],
  ],
} as const satisfies Declaration;

export const vipLint = defineCommand(TEXT, async (args, context) => {
  const ports = await context.openVip(args);
  const named = [...args.file, ...(args.f === null ? [] : [args.f])];
  const files = named.length === 0 ? [DEFAULT_FILE] : named;
  const loaded = await loadMachines(files, args.i, ports);
  const readable = loaded.filter((it) => it.files.length > 0);
  const machines = readable.map(({ name, config }): Machine => ({ name, config }));
  const diagnostics = unique([
    ...loaded.flatMap((it) => it.diagnostics),
    ...compareMachines(machines),
    ...(files.length === 1 ? await checkHere(loaded[0]!, ports) : []),
    ...(files.length === 1 ? await checkFence(loaded[0]!, ports) : []),
    ...(ensembleOption(args) === null ? findMissingEnsemble(machines) : []),
  ]);
  const forecasts = forecast(machines);
  const has = (severity: Diagnostic['severity']): boolean =>
    diagnostics.some((diagnostic) => diagnostic.severity === severity);
  const { out } = ports;
  if (args.json) {
    for (const { place, ...diagnostic } of diagnostics) {
      out.json({ file: place?.file ?? null, line: place?.line ?? null, ...diagnostic });
    }
    for (const it of forecasts) out.json(it);
    out.json({ total: true, starts: !has('error'), remarks: diagnostics.length });
  } else {
    for (const same of groupDiagnostics(diagnostics)) out.line(diagnosticLines(same).join('\n'));
    for (const it of forecasts) out.line(forecastText(it, machines.length).join('\n'));
    out.line(verdictText(diagnostics));
  }
  if (has('error')) return EXIT.cannotStart;
  return has('warning') ? EXIT.mistakes : EXIT.fine;
});

type LoadedMachine = LoadedConfig & { readonly name: string };

/**
 * Loads the configuration of each machine. A single file can serve several, with lines such as
 * `@ka1 priority 100`.
 */
async function loadMachines(
  files: readonly string[],
  configId: string | null,
  ports: VipPorts,
): Promise<readonly LoadedMachine[]> {
  const load = async (file: string, name: string, id?: string): Promise<LoadedMachine> => {
    const options = { ...ports, hostName: name, configId: id };
    return { name, ...(await loadConfig(file, options)) };
  };
  const names = nameMachines(files);
  if (files.length > 1) {
    return Promise.all(files.map((file, at) => load(file, names[at]!, configId ?? undefined)));
  }
  const [file = ''] = files;
  const here = await load(file, ports.hostName, configId ?? undefined);
  if (configId !== null || here.ids.length === 0) return [here];
  const ids = here.ids.length === 1 ? [...here.ids, OTHER_MACHINE] : here.ids;
  return Promise.all(ids.map((id) => load(file, id, id)));
}

function checkHere(
  { config }: LoadedMachine,
  { machine, environmentVariable }: VipPorts,
): Promise<readonly Diagnostic[]> {
  const searchPath = environmentVariable('PATH') ?? '/usr/sbin:/usr/bin:/sbin:/bin';
  return checkMachine(config, { facts: machine, searchPath });
}

async function checkFence(
  { config }: LoadedMachine,
  ports: VipPorts,
): Promise<readonly Diagnostic[]> {
  const refusal = await ports.tryFence(config);
  if (refusal === null) return [];
  const { kind, what, remedy } = refusal;
  const instead = {
    missing: 'it does not start on this machine',
    permission: 'the kernel has not tried the rules of the fence',
    rules: 'the instance stays in FAULT on this machine',
  }[kind];
  const severity = kind === 'permission' ? 'note' : 'warning';
  return [{ severity, place: null, what, instead, keepalived: null, remedy }];
}

function findMissingEnsemble(machines: readonly Machine[]): readonly Diagnostic[] {
  const lacksIt = ({ okapi, instances }: Machine['config']): boolean =>
    okapi.ensemble === null && instances.length > 0;
  if (!machines.some(({ config }) => lacksIt(config))) return [];
  return [
    {
      severity: 'warning',
      place: null,
      what: 'no ensemble is named',
      instead: 'okapi vip starts only with the option --ensemble',
      keepalived: null,
      remedy: 'add a line @okapi ensemble zk1:2181,zk2:2181,zk3:2181, which keepalived skips',
    },
  ];
}

/** Leaves out what was found for several machines in the same file. */
function unique(diagnostics: readonly Diagnostic[]): readonly Diagnostic[] {
  return [
    ...new Map(diagnostics.map((diagnostic) => [JSON.stringify(diagnostic), diagnostic])).values(),
  ];
}

/**
 * Returns a name for the machine of each configuration file: `ka1` for `ka1.conf` and for
 * `ka1/keepalived.conf`, or the whole path if these names are not unique.
 */
export function nameMachines(files: readonly string[]): readonly string[] {
  const names = files.map((file) => {
    const name = path.basename(file).replace(/\.[^.]*$/, '');
    const folder = path.basename(path.dirname(file));
    return name === 'keepalived' && !['', '.', '..', '/'].includes(folder) ? folder : name;
  });
  return new Set(names).size === names.length ? names : files;
}
