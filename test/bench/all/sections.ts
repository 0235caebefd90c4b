/** One run of a benchmark. */
export type Section = {
  /** As after `npm run bench --`: the name, and its arguments. */
  readonly command: string;
  /** Options with their values, which `--quick` sets in the command. */
  readonly quick: string;
  /** About how long it takes on two idle cores. */
  readonly seconds: number;
  /** Whether it gets `--max-seconds`, and so has fewer rounds if the run is late. */
  readonly isElastic?: boolean;
};

export type SectionName =
  | 'throughput'
  | 'ensemble'
  | 'zones'
  | 'flood'
  | 'flood-threads'
  | 'stale'
  | 'everyday'
  | 'churn'
  | 'start'
  | 'kill'
  | 'growth-small'
  | 'growth-okapi'
  | 'growth-apache'
  | 'freeze'
  | 'slow-disk'
  | 'cut'
  | 'handover'
  | 'repair'
  | 'burst'
  | 'idle'
  | 'steps'
  | 'clickhouse'
  | 'undo'
  | 'tenfold'
  | 'backup'
  | 'cache'
  | 'vip';

/** Numbers of znodes of the sections on growth. */
export const GROWTH_NODES = [1_000_000, 10_000_000] as const;

/** The cases of the sections on floods, each of which has a writer beside the flood. */
export const FLOOD_CASES = {
  flood: ['flood-same', 'flood-other', 'flood-leader', 'flood-same-10k'],
  'flood-threads': ['flood-same', 'flood-other-10k'],
} as const;

function throughput(options: string, benchOptions: string, seconds: number): Section {
  return {
    command: `throughput ${options} -- --seconds 5 ${benchOptions}`,
    quick: '--rounds 1 --seconds 0.1 --warm-up 0',
    seconds,
  };
}

function everyday(options: string, seconds: number): Section {
  const quick = '--nodes 5000 --rounds 1 --seconds 1 --warm-up 0 --idle-seconds 1';
  return { command: `everyday ${options} --rounds 3`, quick, seconds };
}

function growth(nodes: number, options: string, seconds: number): Section {
  const command = `growth --nodes ${nodes} ${options}`;
  return { command, quick: '--nodes 5000 --rounds 1', seconds };
}

/** In the order in which they run: those of the README first, and the longest one last. */
export const SECTIONS: Readonly<Record<SectionName, Section>> = {
  throughput: throughput(
    '--warm-up 300',
    '--rounds 3 --case get-64x1,set,watches,sessions,children,greedy',
    1000,
  ),
  ensemble: throughput(
    '--members 3 --limit --warm-up 300',
    '--rounds 5 --case set-1x1,set-64x1',
    600,
  ),
  zones: throughput(
    '--members 3 --limit --round-trip-ms 1 --placed follower --warm-up 300',
    '--rounds 3 --case set-1x1,set-64x1',
    800,
  ),
  flood: throughput(
    `--members 3 --placed ${FLOOD_CASES.flood.join()} --warm-up 300`,
    '--rounds 3',
    600,
  ),
  'flood-threads': throughput(
    `--members 3 --placed ${FLOOD_CASES['flood-threads'].join()} --config socketThreads=2 --warm-up 300`,
    '--rounds 3',
    400,
  ),
  stale: { command: 'stale', quick: '--rounds 1 --seconds 0.5', seconds: 90 },
  everyday: everyday('--seconds 35', 700),
  churn: { command: 'churn', quick: '--scale 0.01 --settle-seconds 1', seconds: 480 },
  start: { command: 'start --rounds 5', quick: '--rounds 1', seconds: 10 },
  kill: { command: 'failover --rounds 3', quick: '--rounds 1', seconds: 30 },
  'growth-small': growth(GROWTH_NODES[0], '--rounds 2', 200),
  'growth-okapi': growth(GROWTH_NODES[1], '--servers okapi --rounds 2', 250),
  freeze: { command: 'failover --fault freeze --rounds 2', quick: '--rounds 1', seconds: 45 },
  'slow-disk': {
    command: 'failover --fault slow-disk --rounds 2',
    quick: '--rounds 1',
    seconds: 55,
  },
  cut: { command: 'failover --fault cut --rounds 2', quick: '--rounds 1', seconds: 50 },
  handover: { command: 'handover --rounds 2', quick: '--rounds 1', seconds: 70 },
  repair: { command: 'repair --rounds 3', quick: '--nodes 5000 --rounds 1', seconds: 120 },
  burst: { command: 'burst --rounds 1', quick: '--writes 5', seconds: 240 },
  idle: { command: 'idle --rounds 2', quick: '--rounds 1', seconds: 100 },
  steps: { command: 'steps --brief --rounds 3', quick: '--rounds 1', seconds: 90 },
  clickhouse: {
    command: 'clickhouse --rounds 3 --warm-up 2',
    quick: '--rounds 1 --warm-up 0',
    seconds: 100,
  },
  undo: {
    command: 'undo --nodes 50000 --rounds 2 --quiet-seconds 3',
    quick: '--nodes 2000 --rounds 1',
    seconds: 230,
  },
  tenfold: { command: 'tenfold', quick: '--scale 0.02', seconds: 150 },
  backup: { command: 'backup', quick: '--nodes 5000 --rounds 1 --seconds 1', seconds: 360 },
  cache: {
    command: 'recipes --parts cache --clients Okapi,Curator --rounds 3',
    quick: '--rounds 1 --nodes 1000',
    seconds: 25,
  },
  vip: {
    command: 'vip --fault stopped,cable,SIGKILL --rounds 2',
    quick: '--rounds 1',
    seconds: 75,
  },
  'growth-apache': {
    ...growth(GROWTH_NODES[1], '--servers apache --rounds 2', 650),
    isElastic: true,
  },
};

/** Returns the words of a section's command after `npm run bench --`. */
export function commandOf(name: SectionName, size: 'full' | 'quick'): readonly string[] {
  const words = SECTIONS[name].command.split(' ');
  const changes = size === 'quick' ? SECTIONS[name].quick.split(' ') : [];
  for (let i = 0; i < changes.length; i += 2) {
    const at = words.indexOf(changes[i]!);
    words.splice(at < 0 ? words.length : at, 2, changes[i]!, changes[i + 1]!);
  }
  return words;
}
