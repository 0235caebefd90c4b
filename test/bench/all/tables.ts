import { median } from '../../../cli/bench/figures.ts';
import { apacheHeapMb } from '../at-size/servers.ts';
import { BACKUP_FIGURES } from '../backup/figures.ts';
import { BURST_CASES } from '../burst/cases.ts';
import { APACHE_HISTORIES, HISTORIES } from '../churn/histories.ts';
import { EVERYDAY_FIGURES, type Figure, okapiWith } from '../everyday/figures.ts';
import { PUBLISHED_STEPS } from '../long-steps/published.ts';
import { LIMIT } from '../throughput/minimal-ensemble.ts';
import { spread } from './markdown.ts';
import type { Results } from './results.ts';
import { FLOOD_CASES, GROWTH_NODES, type SectionName } from './sections.ts';

/** Returns the values of the rounds, by the parts of the name that was given to `record`. */
export type Lookup = (section: SectionName, ...name: readonly string[]) => readonly number[];
type Rows = readonly (readonly string[])[];

/** A table between two markers of a page. */
export type Block = {
  /** The sections whose commands stand above it. */
  readonly sections: readonly SectionName[];
  /** Returns the rows, the head first. A cell whose section is missing says so. */
  readonly rows: (of: Lookup, results: Results) => Rows;
};

const OKAPI = 'Okapi';
const APACHE = 'Apache ZooKeeper';
const SERVERS = [OKAPI, APACHE] as const;
export const NOT_MEASURED = 'not measured';

function cell(values: readonly number[], unit = '', factor = 1): string {
  if (values.length === 0) return NOT_MEASURED;
  return spread(
    values.map((value) => value * factor),
    unit,
  );
}

/** Returns the range of whole numbers. */
function countCell(values: readonly number[]): string {
  if (values.length === 0) return NOT_MEASURED;
  return [...new Set([Math.min(...values), Math.max(...values)])].join('–');
}

/** Returns the cells of Okapi and of Apache ZooKeeper. */
function both(
  of: Lookup,
  section: SectionName,
  name: readonly string[],
  unit = '',
  factor = 1,
): string[] {
  return SERVERS.map((server) => cell(of(section, server, ...name), unit, factor));
}

const CASE_LABELS: Readonly<Record<string, string>> = {
  watches: 'events to 1,000 watchers of a znode',
  sessions: 'sessions opened and closed, 32 at a time',
  children: 'list 10,000 children, 16×1',
  greedy: 'one client with 1,000 setData in flight',
  'greedy: get': 'get 1×1 alongside that client',
  'greedy: set': 'set 1×1 alongside that client',
};

function caseLabel(name: string): string {
  return CASE_LABELS[name] ?? name.replace(/-(\d+)x/, ' $1×');
}

function throughput(section: SectionName, cases: readonly string[]): Block {
  const rows = (of: Lookup): Rows => {
    // What disturbs a round usually disturbs both servers.
    const ratio = (...name: readonly string[]): string => {
      const [own, other] = [of(section, OKAPI, ...name), of(section, APACHE, ...name)];
      return cell(own.map((value, round) => value / other[round]!));
    };
    return [
      [
        'Case',
        'Okapi, op/s',
        'Apache, op/s',
        'Ratio',
        'Okapi, p99 in ms',
        'Apache, p99 in ms',
        'CPU per operation, ratio',
      ],
      ...cases.map((name) => [
        caseLabel(name),
        ...both(of, section, [name, 'opsPerSecond']),
        ratio(name, 'opsPerSecond'),
        ...both(of, section, [name, 'p99Ms']),
        // The server's CPU time is attributed to the first row of a case.
        name.includes(':') ? '–' : ratio(name, 'cpuMicrosPerOp'),
      ]),
    ];
  };
  return { sections: [section], rows };
}

const ENSEMBLE_LOADS: readonly (readonly [label: string, section: SectionName, name: string])[] = [
  ['One writer on a follower, across zones', 'zones', 'follower'],
  ['One writer on each member', 'ensemble', 'set-1x1'],
  ['The same, across zones', 'zones', 'set-1x1'],
  ['64 writers', 'ensemble', 'set-64x1'],
  ['The same, across zones', 'zones', 'set-64x1'],
];

function ensembleRows(of: Lookup): Rows {
  const servers = { Okapi: OKAPI, Apache: APACHE, limit: LIMIT };
  return [
    ['Load', 'Server', 'Writes per second', 'Okapi ÷ this', 'Median, ms', 'p99, ms', 'CPU, µs'],
    ...ENSEMBLE_LOADS.flatMap(([label, section, name]) =>
      Object.entries(servers).map(([title, server]) => {
        const figure = (it: string): readonly number[] => of(section, server, name, it);
        const rates = figure('opsPerSecond');
        const ratios = of(section, OKAPI, name, 'opsPerSecond').map((it, i) => it / rates[i]!);
        return [
          server === OKAPI ? label : '',
          title,
          cell(rates),
          server === OKAPI ? '' : cell(ratios),
          ...['p50Ms', 'p99Ms', 'cpuMicrosPerOp'].map((it) => cell(figure(it))),
        ];
      }),
    ),
  ];
}

const FLOOD_PLACES: Readonly<Record<string, string>> = {
  same: "the writer's follower",
  other: 'the other follower',
  leader: 'the leader',
};

function floodRows(of: Lookup): Rows {
  const sections = ['flood', 'flood-threads'] as const;
  return [
    [
      'Flood',
      'Server',
      'Flood, writes per second',
      'Okapi ÷ this',
      'Writer, median',
      'Writer, p99',
    ],
    ...sections.flatMap((section) =>
      FLOOD_CASES[section].flatMap((name) => {
        const [, place = '', size] = name.split('-');
        const label = `${size === undefined ? '100 B' : '10 kB'} on ${FLOOD_PLACES[place]}`;
        const [own = [], other = []] = SERVERS.map((it) => of(section, it, name, 'opsPerSecond'));
        const waits = (server: string): string[] =>
          ['p50Ms', 'p99Ms'].map((it) => cell(of(section, server, `${name}: set`, it), 'ms'));
        const title = section === 'flood' ? 'Okapi' : 'Okapi, `socketThreads=2`';
        return [
          [label, title, cell(own), '', ...waits(OKAPI)],
          ['', 'Apache', cell(other), cell(own.map((it, i) => it / other[i]!)), ...waits(APACHE)],
        ];
      }),
    ),
  ];
}

function staleRows(of: Lookup): Rows {
  return [
    ['Write and read', 'Application', 'Okapi', 'Apache'],
    ...['follower to leader', 'follower to follower', 'leader to follower'].flatMap((pair) =>
      ['near writer', 'near reader'].map((place) => [
        pair,
        place,
        ...both(of, 'stale', [pair, place, 'without sync'], '%'),
      ]),
    ),
  ];
}

/** A table with Apache's figures, and with those of each of `servers` and their ratios. */
function everyday(section: SectionName, servers: readonly string[]): Block {
  const figures: readonly Figure[] = ['cpu', 'idle', 'device', 'p50', 'p99', 'p99.9'];
  const rows = (of: Lookup): Rows => [
    ['', 'Apache', ...servers.flatMap((server) => [server, 'Ratio'])],
    ...figures.map((figure) => {
      const { label, unit } = EVERYDAY_FIGURES[figure];
      const other = of(section, APACHE, figure);
      return [
        label,
        cell(other, unit),
        ...servers
          .map((server) => of(section, server, figure))
          .flatMap((own) => [cell(own, unit), cell(own.map((it, round) => it / other[round]!))]),
      ];
    }),
  ];
  return { sections: [section], rows };
}

/** Rows of a table of growth: label, name of the samples, unit. */
function growth(figures: readonly (readonly [string, string, string])[]): Block {
  const sizes = GROWTH_NODES.map((nodes) => `${nodes / 1e6} million`);
  const rows = (of: Lookup): Rows => [
    [
      '',
      ...['Okapi', 'Apache'].flatMap((server) => [
        ...sizes.map((it) => `${server}, ${it}`),
        'Factor',
      ]),
    ],
    ...figures.map(([label, name, unit]) => [
      label,
      ...SERVERS.flatMap((server) => {
        const [small, large] = [
          of('growth-small', server, name),
          of(server === OKAPI ? 'growth-okapi' : 'growth-apache', server, name),
        ];
        const factor = median(large) / median(small);
        return [
          cell(small, unit),
          cell(large, unit),
          Number.isNaN(factor) ? '–' : factor.toFixed(1),
        ];
      }),
    ]),
  ];
  return { sections: ['growth-small', 'growth-okapi', 'growth-apache'], rows };
}

function vipCell(of: Lookup, program: string, fault: string): string {
  const roundsWith = (what: string): number =>
    of('vip', program, fault, what).filter((it) => it === 1).length;
  const silent = of('vip', program, fault, 'silent');
  const [stuck, doubled] = [silent.length - roundsWith('moves'), roundsWith('both answer')];
  if (stuck > 0) return `the address did not move in ${stuck} of ${silent.length} rounds`;
  const after =
    doubled > 0 ? `; then both machines answer, in ${doubled} of ${silent.length} rounds` : '';
  return cell(silent, 'ms') + after;
}

/** The tables of docs/reference/performance.md, by the names of their markers. */
export const PERFORMANCE_BLOCKS: Readonly<Record<string, Block>> = {
  setting: {
    sections: [],
    rows: (_, { setting }) => [
      ['Commit', `\`${setting.commit.slice(0, 8)}\``],
      ['Node.js', setting.node],
      ['Apache ZooKeeper', setting.apache],
      ['Java', setting.java],
      [
        'Java heap',
        `\`-Xmx${apacheHeapMb(0)}m\`; with ${GROWTH_NODES[1] / 1e6} million znodes \`-Xmx${apacheHeapMb(GROWTH_NODES[1])}m\``,
      ],
      ['Machine', setting.processor],
      ['File system', setting.fileSystem],
    ],
  },
  throughput: throughput('throughput', [
    ...['get-64x1', 'set-1x1', 'set-64x1', 'set-16x32'],
    ...Object.keys(CASE_LABELS),
  ]),
  everyday: everyday('everyday', ['0', '2'].map(okapiWith)),
  churn: {
    sections: ['churn'],
    rows: (of) => [
      ['Workload', 'Okapi', 'After a restart', 'Longest read in that minute', 'Apache'],
      ...Object.keys(HISTORIES).map((name) => [
        name,
        cell(of('churn', OKAPI, name, 'settled'), 'MB'),
        cell(of('churn', OKAPI, name, 'restarted'), 'MB'),
        cell(of('churn', OKAPI, name, 'longest read'), 'ms'),
        APACHE_HISTORIES.includes(name) ? cell(of('churn', APACHE, name, 'settled'), 'MB') : '–',
      ]),
    ],
  },
  ensemble: { sections: ['ensemble', 'zones'], rows: ensembleRows },
  flood: { sections: ['flood', 'flood-threads'], rows: floodRows },
  stale: { sections: ['stale'], rows: staleRows },
  start: {
    sections: ['start', 'idle'],
    rows: (of) => [
      ['', 'Okapi', 'Apache'],
      ['Process start to first read, without data', ...both(of, 'start', [], 's', 1e-3)],
      [
        'Memory per idle session (10,000 sessions), including uncollected garbage',
        ...both(of, 'idle', [], 'kB', 1e-3),
      ],
    ],
  },
  growth: growth([
    ['Start after a graceful stop', 'start', 's'],
    ['Memory after that start', 'memory', 'MB'],
    ['Start after the fill and SIGKILL', 'start after the fill', 's'],
    ['Start after scattered updates and SIGKILL', 'start after updates', 's'],
    ['Catch-up of an empty member', 'catch-up', 's'],
    ['Time to fill the tree', 'fill', 's'],
    ['Longest read while the tree is filled', 'fill, longest read', 'ms'],
    ['Longest write while the tree is filled', 'fill, longest write', 'ms'],
    ['Longest read while the tree is saved', 'save, longest read', 'ms'],
    ['Longest write while the tree is saved', 'save, longest write', 'ms'],
    ['Longest read during the catch-up', 'catch-up, longest read', 'ms'],
    ['Longest write during the catch-up', 'catch-up, longest write', 'ms'],
  ]),
  leader: {
    sections: ['kill', 'freeze', 'handover'],
    rows: (of) => [
      ['', 'Okapi', 'Apache'],
      ['SIGKILL of the leader', ...both(of, 'kill', ['first write'], 'ms')],
      ['SIGSTOP of the leader', ...both(of, 'freeze', ['first write'], 's', 1e-3)],
      [
        "`okapi handover`; Apache's leader must be restarted",
        ...both(of, 'handover', ['another leader'], 'ms'),
      ],
      ['Restart of the leader', ...both(of, 'handover', ['restart of the leader'], 'ms')],
      ['Rolling restart of all servers', ...both(of, 'handover', ['restart of all three'], 'ms')],
    ],
  },
  cut: {
    sections: ['cut'],
    rows: (of) => {
      const row = (label: string, name: string, show: typeof countCell): string[] => [
        label,
        ...[of('cut', OKAPI, name), of('cut', APACHE, name)].map(show),
      ];
      return [
        ['All links are cut for 3 s', 'Okapi', 'Apache'],
        row('Time without a write', 'first write', (values) => cell(values, 's', 1e-3)),
        row('Elections', 'elections', countCell),
        row('Disconnected clients, of 3', 'disconnected clients', countCell),
      ];
    },
  },
  'slow-disk': {
    sections: ['slow-disk'],
    rows: (of) => [
      ['Each fsync takes 500 ms', 'Okapi', 'Apache'],
      ['SIGKILL of the leader', ...both(of, 'slow-disk', ['first write'], 's', 1e-3)],
    ],
  },
  repair: {
    sections: ['repair'],
    rows: (of) => {
      const [empty, repair] = [of('repair', 'empty', 'time'), of('repair', 'repair', 'time')];
      return [
        ['1 million znodes', 'Empty member', 'Damaged member', 'Ratio'],
        [
          'Process start to first read',
          cell(empty, 's', 1e-3),
          cell(repair, 's', 1e-3),
          cell(repair.map((ms, round) => ms / empty[round]!)),
        ],
        [
          'Disconnects of the 10 clients of the others',
          ...['empty', 'repair'].map((name) => countCell(of('repair', name, 'disconnects'))),
          '–',
        ],
      ];
    },
  },
  burst: {
    sections: ['burst'],
    rows: (of) => [
      [
        'Sent by',
        'Server',
        'Time',
        'Failed writes',
        'Failed other clients',
        'Elections',
        'Peak memory',
        'Longest small write',
        'Longest read',
      ],
      ...Object.entries(BURST_CASES).flatMap(([name, label]) =>
        SERVERS.map((server) => {
          const figure = (what: string): readonly number[] => of('burst', server, name, what);
          return [
            ...(server === OKAPI ? [label, 'Okapi'] : ['', 'Apache']),
            cell(figure('duration'), 's'),
            ...['failed writes', 'failed bystanders', 'elections'].map(figure).map(countCell),
            cell(figure('peak memory'), 'MB'),
            cell(figure('longest small write'), 'ms'),
            cell(figure('longest read'), 'ms'),
          ];
        }),
      ),
    ],
  },
  steps: {
    sections: ['steps'],
    rows: (of) => [
      ['Work', 'Longest read of another client'],
      ...Object.entries(PUBLISHED_STEPS).map(([name, label]) => [
        label,
        cell(of('steps', name), 'ms'),
      ]),
    ],
  },
  clickhouse: {
    sections: ['clickhouse'],
    rows: (of) => {
      const servers = ['Okapi with the key', 'Okapi without it'];
      const row = (label: string, query: string): string[] => [
        label,
        ...servers.map((server) => cell(of('clickhouse', server, query), 'ms')),
      ];
      return [
        ['Query', 'Okapi, `clickhouse.enabled=true`', 'Okapi, default'],
        row('insert 12,000 rows into a KeeperMap', 'insert'),
        row('scan them', 'scan'),
        row('drop a KeeperMap of 10,000 rows', 'drop'),
        row('drop a replicated table with 10,000 znodes', 'dropReplicated'),
      ];
    },
  },
  undo: {
    sections: ['undo'],
    rows: (of) => {
      const row = (label: string, name: string): string[] => [
        label,
        cell(of('undo', name, 'time'), 's'),
        cell(of('undo', name, 'memory'), 'MB'),
        cell(of('undo', name, 'wait'), 'ms'),
      ];
      return [
        ['Command', 'Time', 'Peak memory of the command', 'Longest wait of another client'],
        ['none', '', '', cell(of('undo', 'none', 'wait'), 'ms')],
        row('`cp -r`', 'cp -r'),
        row('`rm -r`', 'rm -r'),
        row('the `undo` that `rm -r` prints', 'printed undo'),
        row('a plain `undo`, which first searches the history', 'plain undo'),
      ];
    },
  },
  tenfold: {
    sections: ['tenfold'],
    rows: (of) => {
      const row = (label: string, shape: string, feature: string): string[] => [
        label,
        ...['usual', 'tenfold'].map((size) => cell(of('tenfold', shape, feature, size), 's')),
      ];
      return [
        ['Work', 'At this size', 'At ten times the size in bold'],
        row('`undo` of 3,000 znodes at depth **100**', 'deep', 'undo'),
        row('`undo` of 1,500 names of **2,000** characters', 'names', 'undo'),
        row('`cp -r` of 30 ACLs with **500** entries', 'acls', 'cp -r'),
        row('Console import of **20,000** siblings', 'wide', 'console import'),
      ];
    },
  },
  backup: {
    sections: ['backup'],
    rows: (of) => [
      ['Measure', 'Result'],
      ...Object.entries(BACKUP_FIGURES).map(([name, [label, unit]]) => [
        label,
        cell(of('backup', name), unit),
      ]),
    ],
  },
  cache: {
    sections: ['cache'],
    rows: (of) => {
      const row = (label: string, name: string, unit: string): string[] => [
        label,
        ...['Okapi', 'Curator'].map((client) => cell(of('cache', client, 'cache', name), unit)),
      ];
      return [
        ['A cache of 100,000 znodes of 100 B', '`TreeCache`', '`CuratorCache`'],
        row('Time to fill it', 'time (ms)', 'ms'),
        row('Heap after GC', 'growth of the heap after a collection (MB)', 'MB'),
        row('RSS growth', 'growth of RSS (MB)', 'MB'),
      ];
    },
  },
  vip: {
    sections: ['vip'],
    rows: (of) => {
      const row = (label: string, fault: string): string[] => [
        label,
        ...['okapi vip', 'keepalived'].map((it) => vipCell(of, it, `${fault}: nobody answers`)),
      ];
      return [
        ['Event on the MASTER', '`okapi vip`', 'keepalived'],
        row('graceful shutdown', 'stopped in order'),
        row('cable disconnected', 'cable disconnected'),
        row('SIGKILL of the process', 'SIGKILL'),
      ];
    },
  },
};

/** The table of README.md. */
export const README_BLOCKS: Readonly<Record<string, Block>> = {
  figures: {
    sections: [],
    rows: (of) => [
      ['Median (lowest–highest)', ...SERVERS],
      [
        'Reads per second: one server, 64 clients with one request in flight each',
        ...both(of, 'throughput', ['get-64x1', 'opsPerSecond']),
      ],
      ['Writes per second: same setup', ...both(of, 'throughput', ['set-64x1', 'opsPerSecond'])],
      [
        'Writes per second: three servers on one machine, 64 clients',
        ...both(of, 'ensemble', ['set-64x1', 'opsPerSecond']),
      ],
      [
        'Writes per second: the same, with one client on each server',
        ...both(of, 'ensemble', ['set-1x1', 'opsPerSecond']),
      ],
      [
        'Writes per second: one client on a follower, with 1 ms between the servers',
        ...both(of, 'zones', ['follower', 'opsPerSecond']),
      ],
      [
        'Latency, p99.9: one server, 6,000 requests per second, half of them writes of 200 B',
        ...[okapiWith('0'), APACHE].map((server) => cell(of('everyday', server, 'p99.9'), 'ms')),
      ],
      ['Start without data', ...both(of, 'start', [], 's', 1e-3)],
      ['Start with 1,000,000 znodes', ...both(of, 'growth-small', ['start'], 's')],
      ['Memory with 1,000,000 znodes', ...both(of, 'growth-small', ['memory'], 'MB')],
      [
        'Memory with 90 MB of data, a minute after it was overwritten with mixed sizes',
        ...both(of, 'churn', ['mixed', 'settled'], 'MB'),
      ],
      [
        'Failover: killed leader to next acknowledged write',
        ...both(of, 'kill', ['first write'], 'ms'),
      ],
      [
        'Clients of the other servers, with writes in flight, when the leader is killed',
        'stay connected',
        'are disconnected',
      ],
    ],
  },
};
