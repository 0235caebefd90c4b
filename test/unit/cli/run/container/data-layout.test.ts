import assert from 'node:assert/strict';
import { test } from 'node:test';
import { needsPosix } from '../../../../support/platform.ts';
import { planOf, type Texts } from './planned-container.ts';

const skip = needsPosix('container images');

const snapshots = (directory: string): string => `${directory}/version-2/snapshot.0`;
const logs = (directory: string): string => `${directory}/version-2/log.1`;

const BITNAMI = '/bitnami/zookeeper/data';
const DATA = '/var/lib/zookeeper/data';
const LOG = '/var/lib/zookeeper/log';

/** Variables that select each image. */
const ENVIRONMENTS: readonly Texts[] = [
  { ZOO_MY_ID: '1', ALLOW_ANONYMOUS_LOGIN: 'yes' },
  { ZOO_SNAPCOUNT: '9', ALLOW_ANONYMOUS_LOGIN: 'yes' },
  { ZOOKEEPER_SERVERS: 'a:1:2;b:1:2', ZOOKEEPER_SERVER_ID: '1' },
];

test('existing data decides the directories, whatever the variables and the empty volumes are', {
  skip,
}, async () => {
  const layouts = [
    ['/data', '/datalog'],
    ['/data'],
    [BITNAMI],
    [DATA, LOG],
    [DATA],
    [DATA, `${DATA}/log`],
  ];
  for (const dataDirs of layouts) {
    for (const variables of ENVIRONMENTS) {
      const files = [
        'data/',
        'datalog/',
        `${LOG}/`,
        snapshots(dataDirs[0]!),
        logs(dataDirs.at(-1)!),
      ];
      const what = `${dataDirs} ${Object.keys(variables)}`;
      // Bitnami's image would start each of these members alone.
      if (dataDirs[0] === BITNAMI && 'ZOOKEEPER_SERVERS' in variables) {
        await assert.rejects(planOf(variables, files), { name: 'VariableError' }, what);
      } else assert.deepEqual((await planOf(variables, files)).dataDirs, dataDirs, what);
    }
  }
});

test('a server never starts past snapshots or logs in a directory of an image', {
  skip,
}, async () => {
  const places = ['/data', '/datalog', BITNAMI, DATA, LOG];
  for (const variables of ENVIRONMENTS.slice(0, 2)) {
    for (const first of places) {
      for (const second of places) {
        const outcome = await planOf(variables, [snapshots(first), logs(second)]).then(
          ({ dataDirs }) => [dataDirs[0], dataDirs.at(-1)],
          (error: Error) => error,
        );
        if (outcome instanceof Error)
          assert.match(outcome.message, /^\S+ has .*, but dataL?\w+ is \//);
        else assert.deepEqual(outcome, [first, second]);
        if (first >= second) continue;
        for (const kind of [snapshots, logs]) {
          await assert.rejects(
            planOf(variables, [kind(first), kind(second)]),
            ({ message }: Error) =>
              [first, second].every((path) => message.split(/[ :;,]|\n/).includes(path)),
          );
        }
      }
    }
  }
});

test('data outside of the directories that a variable or a file names prevents the start', {
  skip,
}, async () => {
  const official = [snapshots('/data'), logs('/datalog')];
  const cases: readonly [Texts, files: readonly string[], message: RegExp][] = [
    [
      { ZOO_DATA_LOG_DIR: '%/data' },
      official,
      /^\/datalog has transaction logs, but dataLogDir is \/data:/,
    ],
    [{ ZOO_DATA_DIR: '%/srv' }, official, /^\/data has snapshots, but dataDir is \/srv:/],
    [{}, [...official, 'conf/zoo.cfg: dataDir=%/data'], /^\/datalog has transaction logs, but/],
    [{}, [...official, logs('/data')], /^both \/datalog and \/data have transaction logs:/],
    [{}, ['data/version-2/checkpoint/', snapshots(DATA)], /^both \/data and \S+ have snapshots:/],
    [{}, [snapshots('/var/lib/zookeeper')], /^\/var\/lib\/zookeeper has snapshots, but/],
    [{ ZOOKEEPER_CLIENT_PORT: '2181' }, [snapshots(DATA)], /zookeeper\/log is not mounted:/],
  ];
  for (const [variables, files, message] of cases) {
    await assert.rejects(planOf(variables, files), { name: 'VariableError', message });
  }
});

test('one volume that is mounted twice is one directory', { skip }, async () => {
  const files = [snapshots('/data'), logs('/data'), 'datalog -> data', `${DATA} -> %/data`];
  assert.deepEqual((await planOf({}, files)).dataDirs, ['/data']);
});

test('a new server has its data on the volumes of its container', { skip }, async () => {
  const confluent = { ZOOKEEPER_CLIENT_PORT: '2181' };
  const cases: readonly [Texts, volumes: readonly string[], dataDirs: readonly string[]][] = [
    [{}, [], ['/data', '/datalog']],
    [{ ALLOW_ANONYMOUS_LOGIN: 'yes' }, [], ['/data']],
    [{ ALLOW_ANONYMOUS_LOGIN: 'yes' }, ['bitnami/'], [BITNAMI]],
    [confluent, [], ['/data']],
    [confluent, [`${DATA}/`, `${LOG}/`], [DATA, LOG]],
    [confluent, ['var/lib/zookeeper/'], [DATA, LOG]],
    [confluent, [`${DATA}/`], [DATA, `${DATA}/log`]],
    // The same container before its first write.
    [confluent, [snapshots(DATA), `${DATA}/log/`], [DATA, `${DATA}/log`]],
  ];
  for (const [variables, volumes, dataDirs] of cases) {
    const plan = await planOf(variables, ['data/', 'datalog/', ...volumes]);
    assert.deepEqual(plan.dataDirs, dataDirs, `${Object.keys(variables)} ${volumes}`);
  }
});

test('nothing is created in a volume whose directories a mounted zoo.cfg names', {
  skip,
}, async () => {
  const files = [
    'conf/zoo.cfg: dataDir=%/var/lib/zookeeper/zk',
    snapshots('/var/lib/zookeeper/zk'),
  ];
  assert.deepEqual((await planOf({}, files)).dataDirs, ['/data', '/datalog']);
});
