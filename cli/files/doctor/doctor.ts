import type { Config } from '../../../config/config.ts';
import { expectedServers } from '../../../config/expected-servers.ts';
import { OTHER_REMEDY, remedyFor } from '../../../election/tls-remedy.ts';
import { toBytesText, toCountText, toPlural } from '../../../lib/text/quantities.ts';
import { isWildcard } from '../../../protocol/election-handshake.ts';
import { findingText } from '../../../server/ops/startup/finding.ts';
import { openAccessText, portsOpenToNetwork } from '../../../server/ops/startup/open-access.ts';
import { checkStart } from '../../../server/ops/startup/start-checks.ts';
import { planThreads } from '../../../server/ops/startup/thread-plan.ts';
import { restoreCommand } from '../../../storage/files/replaced-folder.ts';
import { measureReplacedFolders } from '../../../storage/retention/replaced-folders.ts';
import { type Declaration, defineCommand, JSON_OPTION } from '../../command/command.ts';
import type { DiskPorts, ToolMachine } from '../../command/disk-ports.ts';
import { CommandError, Exit } from '../../command/exit.ts';
import { fittedTable } from '../../output/fitted-table.ts';
import { hexText } from '../../output/value-text.ts';
import { DATA_SOURCE_WORD, type DataSource } from '../data-source.ts';
import { dataDirectoriesOf } from '../load-data.ts';
import { originText } from '../origin-text.ts';
import { readReplacedFacts } from '../replaced-facts.ts';
import { Diagnosis } from './diagnosis.ts';
import { examineApache } from './doctor-apache.ts';
import { type ExaminedConfig, examineConfig } from './doctor-config.ts';
import { examineFiles, examineRunning } from './doctor-directories.ts';
import { examineMembers } from './doctor-members.ts';
import { spaceAt } from './doctor-needs.ts';
import { type ExaminedState, examineState } from './doctor-state.ts';

const DAY_MS = 24 * 3_600_000;
const HOUR_MS = 3_600_000;

const HANDSHAKE_TIMEOUT_MS = 2000;

const TEXT = {
  name: 'doctor',
  description:
    'Checks whether a server can start with a configuration and its data. Prints what the ' +
    'server would load, skip, truncate or delete, and how much memory and disk space it needs. ' +
    'The data can be from Okapi or Apache ZooKeeper 3.4 to 3.10, and its server can be running. ' +
    'The command does not change the data. For an ensemble member, it also checks the settings ' +
    'that must match against the running members, and tests TLS connections to them. It lists ' +
    'what is open to everyone. If Apache ZooKeeper runs there, a JVM flag or other setting of ' +
    'it that zoo.cfg lacks is an error, and so are flags that cannot be read.\n\n' +
    'Run it as the server’s user. The exit code is 1 if the start would fail, or if there is ' +
    'an error to fix first.',
  operands: {
    data: {
      describe: `${DATA_SOURCE_WORD}; default: the zoo.cfg that okapi start finds`,
      required: false,
    },
  },
  options: {
    'from-apache': { describe: 'fail unless a running Apache ZooKeeper is compared with zoo.cfg' },
    ...JSON_OPTION,
  },
  examples: [
    ['doctor --from-apache /etc/zookeeper/conf/zoo.cfg', 'before Okapi replaces Apache ZooKeeper'],
    ['doctor /var/lib/zookeeper', 'a data directory, with default settings'],
  ],
} as const satisfies Declaration;

export const doctor = defineCommand(TEXT, async (args, context) => {
  const ports = await context.openDisk();
  const diagnosis = new Diagnosis();
  const config = await examineConfig(args, ports, diagnosis);
  let state: ExaminedState | null = null;
  let apache: string | null = null;
  if (config !== null) {
    const { source } = config;
    const isRunning = await examineRunning(source, ports, diagnosis);
    apache = await examineApache(source, args, ports, diagnosis);
    diagnosis.add(await checkStart({ ...source, isRunning }, ports));
    await examineFiles(source, ports, diagnosis);
    await examineReplaced(source, ports, diagnosis);
    await examineCheckpoints(source, ports, diagnosis);
    await examineMembers(source.config, ports.machine, diagnosis);
    await examinePeers(source.config, ports.machine, diagnosis);
    state = await examineState(source, ports, diagnosis);
  }
  const { out } = ports;
  if (args.json) {
    for (const { severity, topic, what, remedy, preventsStart } of diagnosis.findings) {
      out.json({ severity, topic, what, remedy, preventsStart });
    }
    out.json({ ...totalJson(diagnosis, config, state, ports), apache });
  } else {
    const facts = config === null ? [] : await factRows(config, state, ports);
    if (apache !== null) facts.push(['apache', apache]);
    for (const line of fittedTable(facts)) out.line(line);
    if (facts.length > 0 && diagnosis.findings.length > 0) out.line('');
    for (const finding of diagnosis.findings)
      out.line(`${finding.severity.padEnd(7)}  ${finding.topic}: ${findingText(finding)}`);
    out.line('');
    out.line(verdictText(diagnosis));
  }
  return diagnosis.count('error') > 0 ? Exit.FOUND_PROBLEM : Exit.FINE;
});

/** It is no finding, because it holds for most healthy servers. */
function closedAdminText(config: Config | null): string | null {
  if (config?.http?.admin !== null || config.http.isAdminKeySet) return null;
  return 'port 8080 is closed, as in Apache ZooKeeper 3.10; to open it, set admin.enableServer=true';
}

async function factRows(
  { source, myid }: ExaminedConfig,
  state: ExaminedState | null,
  ports: DiskPorts,
): Promise<string[][]> {
  const { snapDir, logDir } = dataDirectoriesOf(source);
  const rows = [['data', await placeText(snapDir, ports)]];
  if (logDir !== snapDir) rows.push(['logs', await placeText(logDir, ports)]);
  if (myid !== null) rows.push(['myid', myid]);
  const { config } = source;
  if (config !== null) {
    const remedy = portsOpenToNetwork(config).length === 0 ? '' : '; to restrict: okapi secure';
    rows.push(['open', openAccessText(config, state?.loaded.database.tree ?? null) + remedy]);
  }
  const admin = closedAdminText(config);
  if (admin !== null) rows.push(['admin', admin]);
  const threads = config && planThreads(config, ports.machine.resources());
  if (threads !== null) {
    rows.push(['threads', `${toPlural(threads.count, 'socket thread')} (${threads.reason})`]);
  }
  if (state === null) return rows;
  const { loaded, loadMs, memoryBytes, diskBytes, usedBytes, epochs } = state;
  const { database } = loaded;
  const { tree } = database;
  const containers = count(tree.containerPaths());
  const ttls = count(tree.ttlPaths());
  rows.push(
    ['start', `${originText(loaded)}; about ${(loadMs / 1000).toFixed(1)} s`],
    [
      'state',
      `zxid ${hexText(database.lastProcessedZxid)}: ${toPlural(tree.nodeCount - 1, 'znode')} ` +
        `(${toPlural(tree.ephemeralCount, 'ephemeral')}, ${toPlural(containers, 'container')}, ${toCountText(ttls)} with a TTL), ` +
        `${toPlural(database.sessions.size, 'session')}, ${toPlural(tree.aclCount, 'ACL list')}, ${toBytesText(tree.approximateDataSize)}`,
    ],
    ['digest', digestText(state)],
  );
  if (epochs !== null && (epochs.accepted !== null || epochs.current !== null)) {
    rows.push(['epochs', `accepted ${epochs.accepted ?? '-'}, current ${epochs.current ?? '-'}`]);
  }
  rows.push(
    ['memory', `about ${toBytesText(memoryBytes)}`],
    [
      'disk',
      `${toBytesText(usedBytes)} in use; about ${toBytesText(diskBytes)} with checkpoint, snapshots and their logs`,
    ],
  );
  if (state.history !== null) rows.push(['reach', `history ${state.history}`]);
  return rows;
}

async function placeText(dir: string, ports: DiskPorts): Promise<string> {
  const space = await spaceAt(dir, ports);
  return space === null
    ? `${dir}, does not exist yet`
    : `${dir}, ${toBytesText(space.freeBytes)} free`;
}

function digestText({ loaded }: ExaminedState): string {
  const { database, digestMismatchCount } = loaded;
  if (!database.tree.digestEnabled) return 'off (digest.enabled=false)';
  const verdict =
    digestMismatchCount === 0
      ? 'no difference from the logged digests'
      : 'differs from the logged digests';
  return `${hexText(database.tree.digest)}; ${verdict}`;
}

function verdictText(diagnosis: Diagnosis): string {
  const [errors, warnings] = [diagnosis.count('error'), diagnosis.count('warning')];
  const counts = [
    ...(errors === 0 ? [] : [toPlural(errors, 'error')]),
    ...(warnings === 0 ? [] : [toPlural(warnings, 'warning')]),
  ];
  if (diagnosis.preventsStart) return `okapi server would not start: ${counts.join(', ')}`;
  if (errors > 0) return `okapi server would start, but fix the errors first: ${counts.join(', ')}`;
  return `okapi server would start: ${counts.join(', ') || 'no problems found'}`;
}

function totalJson(
  diagnosis: Diagnosis,
  config: ExaminedConfig | null,
  state: ExaminedState | null,
  ports: DiskPorts,
): Record<string, unknown> {
  const settings = config?.source.config ?? null;
  const threads = settings && planThreads(settings, ports.machine.resources());
  const loaded = state?.loaded ?? null;
  const tree = loaded?.database.tree ?? null;
  return {
    total: true,
    starts: !diagnosis.preventsStart,
    errors: diagnosis.count('error'),
    warnings: diagnosis.count('warning'),
    dataDir: config?.source.dataDir ?? null,
    dataLogDir: config?.source.dataLogDir ?? null,
    myid: config?.myid ?? null,
    adminServer: closedAdminText(settings),
    openToEverybody: settings && openAccessText(settings, tree),
    runningServer: loaded?.user ?? null,
    from: loaded === null ? null : originText(loaded),
    zxid: loaded === null ? null : hexText(loaded.database.lastProcessedZxid),
    loadMs: state === null ? null : Math.round(state.loadMs),
    znodes: tree === null ? null : tree.nodeCount - 1,
    ephemerals: tree?.ephemeralCount ?? null,
    containers: tree === null ? null : count(tree.containerPaths()),
    ttls: tree === null ? null : count(tree.ttlPaths()),
    sessions: loaded?.database.sessions.size ?? null,
    digest: tree?.digestEnabled === true ? hexText(tree.digest) : null,
    digestMismatches: loaded?.digestMismatchCount ?? null,
    memoryBytes: state?.memoryBytes ?? null,
    socketThreads: threads?.count ?? null,
    socketThreadsReason: threads?.reason ?? null,
    diskBytes: state?.diskBytes ?? null,
    usedBytes: state?.usedBytes ?? null,
    acceptedEpoch: state?.epochs?.accepted ?? null,
    currentEpoch: state?.epochs?.current ?? null,
  };
}

function count(items: Iterable<unknown>): number {
  let number = 0;
  for (const _ of items) number++;
  return number;
}

/** Checks whether a server can make checkpoints. */
async function examineCheckpoints(
  source: DataSource,
  ports: DiskPorts,
  diagnosis: Diagnosis,
): Promise<void> {
  const { snapDir } = dataDirectoriesOf(source);
  const refusal = await ports.machine.checkpointRefusal(snapDir);
  if (refusal === null) return;
  const { path, problem, remedy } = refusal;
  diagnosis.warn({
    topic: 'checkpoints',
    what: `${path}: checkpoints are unavailable, so starts are slower: ${problem}`,
    remedy,
  });
}

/**
 * Makes a TLS handshake with the election port of each other member that runs, as this server
 * would, and reports those that fail. Nothing is sent after the handshake.
 */
async function examinePeers(
  config: Config | null,
  machine: Pick<ToolMachine, 'electionNetworks'>,
  diagnosis: Diagnosis,
): Promise<void> {
  const ensemble = config?.ensemble;
  if (ensemble?.tls?.dialsTls !== true) return;
  const warn = ({ peer, reason }: { peer?: string; reason?: string }): void => {
    if (peer === undefined || reason === undefined) return;
    const what = `this server would not connect to the member at ${peer}: ${reason}`;
    const remedy = remedyFor(reason);
    if (remedy === OTHER_REMEDY) diagnosis.warn({ topic: 'TLS', what, remedy });
    else diagnosis.error({ topic: 'TLS', what, remedy });
  };
  const log = { debug: ignore, info: ignore, warn, error: ignore };
  const networks = await machine
    .electionNetworks({ ...ensemble, sasl: null }, log)
    .catch((error) => {
      // The checks of the start report files that cannot be used.
      if (error instanceof CommandError) return null;
      throw error;
    });
  if (networks === null) return;
  const { servers } = expectedServers(ensemble, { serverId: null });
  const others = [...servers.values()].filter(({ id }) => id !== config?.serverId);
  const handshakes = others
    .flatMap(({ addresses }) => addresses)
    .filter(({ host }) => !isWildcard(host))
    .map(
      ({ host, electionPort: port }) =>
        new Promise<void>((resolve) => {
          const link = networks.secured.dial({ host, port }, HANDSHAKE_TIMEOUT_MS, {
            onOpen: () => {
              link.destroy();
              resolve();
            },
            onData: ignore,
            onClosed: () => resolve(),
          });
        }),
    );
  await Promise.all(handshakes);
}

function ignore(): void {}

/** Reports the folders of replaced files, with their age and size. */
async function examineReplaced(
  source: DataSource,
  ports: DiskPorts,
  diagnosis: Diagnosis,
): Promise<void> {
  const folders = await measureReplacedFolders(dataDirectoriesOf(source), ports.disk);
  for (const folder of folders) {
    const facts = await readReplacedFacts(folder.path, ports);
    const age = ageText(ports.time.nowMs() - folder.madeMs);
    const size = folder.bytes === 0 ? 'uses no additional space' : toBytesText(folder.bytes);
    const why = facts?.reason === undefined ? '' : `: ${facts.reason}`;
    const fate = folder.isRedundant
      ? 'it is removed after replacedRetainDays'
      : 'it may be the only copy of committed writes, and stays until you remove it';
    diagnosis.note({
      topic: 'replaced files',
      what: `${folder.path} (${age} old, ${size}) is unused${why}`,
      remedy: `${fate}; to restore it, run ${restoreCommand(folder)}`,
    });
  }
}

function ageText(ms: number): string {
  const days = Math.floor(Math.max(0, ms) / DAY_MS);
  return days > 0 ? toPlural(days, 'day') : toPlural(Math.floor(Math.max(0, ms) / HOUR_MS), 'hour');
}
