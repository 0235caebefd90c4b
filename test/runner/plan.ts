/** Decides which files run when, and beside which others. */
import { CONTROLS } from '../support/controls.ts';
import { filesOf, LAYERS, type Layer, type TestFile } from './layers.ts';

export type Stage = {
  readonly files: readonly TestFile[];
  /** Number of processes that run at once. */
  readonly concurrency: number;
  /** Further files. Of each list, only one runs at a time. They count for `concurrency`. */
  readonly lanes?: readonly (readonly TestFile[])[];
  /** Files that mostly wait. When the lanes have ended, one runs in addition to `concurrency`. */
  readonly waiting?: readonly TestFile[];
};

export type Plan = {
  /** These run one after the other. */
  readonly stages: readonly Stage[];
  /** Files whose results do not depend on time. They run beside the stages, at lowest priority. */
  readonly background: readonly TestFile[];
  /** Files that mostly compute, and have long timeouts. One at a time runs at a lower priority. */
  readonly beside?: readonly TestFile[];
};

/**
 * Files that `all` runs a second time, without socket threads, as on a small machine. Tests with
 * `OTHER_WAY` of test/support/socket-threads.ts run both ways by themselves.
 */
const WITHOUT_THREADS = {
  differential: ['reaping'],
  console: ['serving'],
  e2e: ['revocation', 'socket-threads', 'tree-api'],
  interop: [
    'admin-commands',
    'c-client',
    'ensemble-sessions',
    'handover',
    'http-api',
    'long-nodes',
    'resumed-session',
  ],
  fault: [
    'bad-input',
    'bad-input-fuzz',
    'crowded-leader',
    'ensemble/sessions',
    'idle-sockets',
    'loading',
    'open-files',
    'slow-reader',
    'stale-leader',
    'two-servers',
  ],
} as const;

/**
 * Files that get the socket threads of their layer in `all`: those above, and those whose names
 * show that it matters which thread has a connection. The others start many servers, and each
 * thread costs a third of a start, so they get one.
 */
const NEEDS_SEVERAL_THREADS =
  /thread|client|session|curator|kazoo|go-zookeeper|recipes|memory-limit|\/differential\.test/;

/**
 * Files that `all` runs only without socket threads. They start hundreds of servers, to test data
 * directories, the chart, logins of members, alerts, and the differential tester itself.
 */
const NEEDS_NO_THREADS = [
  /\/(member-directories|recover|exchange|backup|takeover(-\w+)?|replaced-history)\.test/,
  /\/(apache-opens-okapi|snapshot-export|helm-changes)\.test/,
  /\/(sasl-ensemble|kerberos-ensemble|prometheus-alerts|teeth)\.test/,
];

/** Files that use a third of a core or less, because they wait for sessions and timeouts. */
const MOSTLY_WAITS =
  /(e2e|interop)\/(apache-suite|client-sessions|console-members|kazoo|vip-lease)\.test/;

/** Files of the layer `slow` that start no processes and read no real clock. */
const ONLY_COMPUTES = [
  /unit\/(lib\/(der|kerberos|sasl)|protocol|znodes\/past)\b/,
  /unit\/cli\/(files\/backup|run\/container\/variable-table)\b/,
  /unit\/server\/(blame|config|role|session|quorum-peer)\b/,
  /unit\/server\/request\/(keeper-model|large-sessions|write\/pending-changes)\b/,
  /unit\/storage\/(log|snapshot|timeline|recovery\/(load|replace|truncate)|tree\/(data-tree|tree-cut|tree-moment))\b/,
  /unit\/storage\/checkpoint\/checkpoint(-crash)?\./,
];

const SOME_SEEDS_WITHOUT_THREADS: TestFile = {
  layer: 'differential',
  source: 'test/differential/differential.test.ts',
  socketThreads: 0,
  env: { OKAPI_DIFFERENTIAL_SEEDS: '4' },
};

/** The other files of the layer run the same seeds. This one adds only the command. */
const SIM_COMMAND: TestFile = { ...fileOf('sim', 'main'), env: { OKAPI_SIM_SEEDS: '1' } };

const SHORT_SOAK: TestFile = { ...fileOf('soak', 'soak'), env: { OKAPI_SOAK_SECONDS: '30' } };

/** The longest is first. */
const CLICKHOUSE = ['clickhouse', 'clickhouse-migration', 'clickhouse-keeper'].map((name) =>
  fileOf('apps', name),
);

/** A file for each stock client, and for Okapi's own. */
const CLIENTS = ['curator', 'zkcli', 'kazoo', 'go-zookeeper', 'c-client', 'client-operations'];

/** Returns a plan that runs the files layer by layer. */
export function planOf(files: readonly TestFile[]): Plan {
  const stages = [...new Set(files.map(({ layer }) => layer))].map((layer) => ({
    files: files.filter((file) => file.layer === layer),
    concurrency: LAYERS[layer].concurrency,
  }));
  return { stages, background: [] };
}

/**
 * Returns a plan for all layers except `unit` that keeps two cores busy. A test of servers waits
 * for about half of its time, so three run at once.
 */
export function planOfAll(): Plan {
  const waits = ({ source }: TestFile): boolean => MOSTLY_WAITS.test(source);
  const computes = ({ source }: TestFile): boolean => ONLY_COMPUTES.some((it) => it.test(source));
  const servers = [...withThreads('interop'), ...withThreads('e2e')];
  // The layer with the shortest files is last, so that no long file runs alone at the end.
  const files = [
    ...withThreads('differential'),
    ...withThreads('console'),
    ...servers.filter((file) => !waits(file)),
    SOME_SEEDS_WITHOUT_THREADS,
    ...withoutThreads('differential'),
    ...withoutThreads('console'),
    ...withoutThreads('interop'),
    ...withoutThreads('e2e'),
    ...filesOf('slow').filter((file) => !computes(file)),
  ];
  const lanes = [
    // These load servers to their limits.
    [...withThreads('fault', '!vip/'), ...withoutThreads('fault')],
    // Changes of namespaces and packet filters wait for each other in the kernel.
    withThreads('fault', 'vip/'),
  ];
  return {
    stages: [
      {
        files: withoutControls(files),
        lanes: lanes.map(withoutControls),
        waiting: withoutControls(servers.filter(waits)),
        concurrency: 3,
      },
      // These have a light load, and mostly wait. The full load needs both cores.
      { files: [...filesOf('soak', '!soak.test'), ...CLICKHOUSE], concurrency: 3 },
      { files: [SHORT_SOAK], concurrency: 1 },
    ],
    // One of these writes the client again, which another one packs.
    beside: filesOf('package'),
    background: [
      ...filesOf('cost'),
      ...filesOf('sim', '!main.test'),
      SIM_COMMAND,
      ...filesOf('slow').filter(computes),
    ],
  };
}

/** Returns the plan of `npm run gate`: the unit tests, and a little of what they cannot show. */
export function planOfGate(): Plan {
  const clients = CLIENTS.map((name) => fileOf('interop', name));
  return {
    stages: [
      ...planOf(filesOf('unit')).stages,
      { files: [fileOf('sim', 'main'), ...clients], concurrency: 3 },
      { files: [SHORT_SOAK], concurrency: 1 },
    ],
    background: [],
  };
}

function withThreads(layer: keyof typeof WITHOUT_THREADS, filter = ''): TestFile[] {
  const twice = new Set(withoutThreads(layer).map(({ source }) => source));
  return filesOf(layer, filter).map((file) => {
    if (twice.has(file.source) || NEEDS_SEVERAL_THREADS.test(file.source)) return file;
    const needsNone = NEEDS_NO_THREADS.some((it) => it.test(file.source));
    return { ...file, socketThreads: needsNone ? 0 : 1 };
  });
}

function withoutControls(files: readonly TestFile[]): TestFile[] {
  return files.map((file) => ({ ...file, env: { ...file.env, [CONTROLS]: '0' } }));
}

function withoutThreads(layer: keyof typeof WITHOUT_THREADS): TestFile[] {
  return WITHOUT_THREADS[layer].map((name) => ({ ...fileOf(layer, name), socketThreads: 0 }));
}

function fileOf(layer: Layer, name: string): TestFile {
  return { layer, source: `test/${layer}/${name}.test.ts` };
}
