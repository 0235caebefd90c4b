/** Znodes, sessions and a past as real applications leave them, for screenshots. */
import { gzipSync } from 'node:zlib';
import { CreateMode, digestId, type OkapiClient, Permission } from '../../../client/index.ts';
import type { ConsoleServers } from './servers.ts';

const EPHEMERAL = { mode: CreateMode.EPHEMERAL };
const json = (value: object): string => `${JSON.stringify(value, null, 2)}\n`;

/** Fills an ensemble. Resolves with a function that makes one round of traffic. */
export async function fillDemo(servers: ConsoleServers): Promise<() => Promise<void>> {
  const [solr, hbase, patroni, alice, bob] = (await Promise.all(
    ['solr', 'hbase', 'patroni', 'alice', 'bob'].map((it) => servers.connect(`${it}:secret`)),
  )) as [OkapiClient, OkapiClient, OkapiClient, OkapiClient, OkapiClient];
  await Promise.all([fillSolr(solr), fillHbase(hbase), fillPatroni(patroni)]);
  await fillApplication(alice, bob);
  for (const worker of [1, 2, 3, 4]) {
    const client = await servers.connect(`billing-${worker}:secret`);
    const name = `_c_5f1c0a9${worker}-7d3e-4b8a-9c21-0e6b4d7f8a3${worker}-lock-`;
    const mode = CreateMode.EPHEMERAL_SEQUENTIAL;
    await client.create(`/app/locks/invoices/${name}`, `10.0.3.${20 + worker}`, { mode });
    await client.getData('/app/config', { watch: () => {} });
  }
  let round = 0;
  return async () => {
    round += 1;
    const readCount = Math.round(12 + 8 * Math.sin(round / 15));
    await Promise.all([
      ...Array.from({ length: readCount }, () =>
        solr.getData('/solr/collections/products/state.json'),
      ),
      hbase.getChildren('/hbase/rs'),
      alice.getData('/app/config'),
      round % 10 === 0 && patroni.setData('/service/orders-db/status', `{"optime":${round << 12}}`),
    ]);
  };
}

/** Creates znodes in their order, with missing parents. */
async function put(client: OkapiClient, nodes: Record<string, string | Buffer>): Promise<void> {
  for (const [path, data] of Object.entries(nodes)) {
    for (let end = path.indexOf('/', 1); end > 0; end = path.indexOf('/', end + 1)) {
      if ((await client.exists(path.slice(0, end))) === null)
        await client.create(path.slice(0, end));
    }
    await client.create(path, data);
  }
}

async function fillSolr(solr: OkapiClient): Promise<void> {
  const hosts = ['10.0.0.5', '10.0.0.6', '10.0.0.7'];
  for (const name of ['products', 'reviews', 'suggestions']) {
    const replicas = hosts.map((host, index) => [
      `core_node${index + 1}`,
      { base_url: `http://${host}:8983/solr`, state: 'active', type: 'NRT', leader: index === 0 },
    ]);
    const shard1 = { range: '80000000-7fffffff', replicas: Object.fromEntries(replicas) };
    await put(solr, {
      [`/solr/collections/${name}/state.json`]: json({ [name]: { shards: { shard1 } } }),
      [`/solr/configs/${name}/solrconfig.xml`]:
        '<?xml version="1.0"?>\n<config>\n  <luceneMatchVersion>9.8</luceneMatchVersion>\n</config>\n',
      [`/solr/configs/${name}/synonyms.txt.gz`]: gzipSync('tv, television\nsofa, couch\n'),
    });
  }
  await put(solr, { '/solr/live_nodes': '', '/solr/aliases.json': '{"collection":{}}' });
  for (const host of hosts)
    await solr.create(`/solr/live_nodes/${host}:8983_solr`, null, EPHEMERAL);
}

async function fillHbase(hbase: OkapiClient): Promise<void> {
  const binary = (text: string): Buffer =>
    Buffer.from(`\xff\0\0\0\x1aPBUF\n\x18${text}\x10\x80}`, 'latin1');
  await put(hbase, { '/hbase/hbaseid': binary('7c1e44d2'), '/hbase/rs': '' });
  await hbase.create('/hbase/master', binary('hmaster-1'), EPHEMERAL);
  await Promise.all(
    Array.from({ length: 120 }, (_, index) =>
      hbase.create(`/hbase/rs/region-${index + 1},16020,1772370000000`, binary('rs'), EPHEMERAL),
    ),
  );
}

async function fillPatroni(patroni: OkapiClient): Promise<void> {
  const root = '/service/orders-db';
  await put(patroni, {
    [`${root}/config`]: '{"ttl":30,"loop_wait":10,"postgresql":{"use_pg_rewind":true}}',
    [`${root}/initialize`]: '7345120987654321987',
    [`${root}/status`]: '{"optime":0}',
    [`${root}/members`]: '',
  });
  await patroni.create(`${root}/leader`, 'pg-1', EPHEMERAL);
  for (const id of [1, 2]) {
    const member = { conn_url: `postgres://10.0.1.${id}:5432/postgres`, state: 'running' };
    await patroni.create(`${root}/members/pg-${id}`, JSON.stringify(member), EPHEMERAL);
  }
}

/** Alice sets the application up. Bob changes its configuration, and deletes `/app/tenants`. */
async function fillApplication(alice: OkapiClient, bob: OkapiClient): Promise<void> {
  const config = (poolSize: number, host: string): string =>
    json({
      database: { host, port: 5432, poolSize },
      cache: { ttlSeconds: 300, servers: ['10.0.2.11:6379', '10.0.2.12:6379'] },
      features: { newCheckout: true, recommendations: false },
    });
  const tenants = ['acme', 'globex', 'initech', 'umbrella'].flatMap((name) => [
    `/app/tenants/${name}/limits`,
    `/app/tenants/${name}/routing`,
  ]);
  await put(alice, {
    '/app/config': config(20, '10.0.0.5'),
    '/app/locks/invoices': '',
    '/app/logging.properties': 'level=INFO\r\nformat=json\r\n',
    ...Object.fromEntries(tenants.map((path) => [path, json({ region: 'eu-west', rate: 500 })])),
  });
  const acl = [
    { perms: Permission.ALL, id: { scheme: 'digest', id: digestId('alice', 'secret') } },
  ];
  await alice.create('/app/secrets', 'api-key=demo', { acl });
  await alice.setData('/app/config', config(40, '10.0.0.5'));
  await bob.setData('/app/config', config(40, '10.0.1.1'));
  const parents = new Set(tenants.map((path) => path.slice(0, path.lastIndexOf('/'))));
  for (const path of [...tenants, ...parents, '/app/tenants']) await bob.delete(path);
}
