/** A server of Debian's `clickhouse-server`, with a configuration and a directory of its own. */
import { existsSync } from 'node:fs';
import { freePort } from '../../support/free-port.ts';
import { skipUnless } from '../../support/program.ts';
import { AppProcess, numbersIn, post } from './app-process.ts';
import type { RecordStore } from './numbered-records.ts';

const PROGRAM = '/usr/sbin/clickhouse-server';

export type ClickHouseOptions = {
  readonly connectString: string;
  /** Value of the macro `{replica}`. Each server of a replicated table needs its own. */
  readonly replica: string;
};

export type ClickHouseServer = AppProcess & {
  /** Resolves with the rows, as lines of values that tabs separate. Rejects with the error. */
  query(sql: string): Promise<string>;
};

/** Returns the `skip` option of a test that needs ClickHouse. */
export function skipWithoutClickHouse(): string | false {
  return skipUnless(existsSync(PROGRAM), "Debian's clickhouse-server is not installed");
}

/** Starts a server. The test file must have called `enterLoopbackOnly`. */
export async function startClickHouse(options: ClickHouseOptions): Promise<ClickHouseServer> {
  const ports = { http: await freePort(), tcp: await freePort(), interserver: await freePort() };
  const started = await new AppProcess(`clickhouse-${options.replica}`, (servers) => ({
    command: [PROGRAM, '--config-file=config.xml'],
    files: {
      'config.xml': configOf({ ...options, connectString: servers }, ports),
      'users.xml': USERS,
    },
    ready: /Ready for connections/,
  })).start(options.connectString);
  return Object.assign(started, { query: (sql: string) => post(ports.http, '/', sql) });
}

/** Creates a replicated table. An insert takes a block number, and commits its part by a multi. */
export async function createTable(
  servers: readonly ClickHouseServer[],
  name: string,
): Promise<RecordStore> {
  const engine = `ReplicatedMergeTree('/clickhouse/${name}', '{replica}')`;
  const sql = `CREATE TABLE ${name} (n UInt32) ENGINE = ${engine} ORDER BY n`;
  for (const server of servers) await server.query(sql);
  return {
    name,
    write: (record, replica) => servers[replica]!.query(`INSERT INTO ${name} VALUES (${record})`),
    read: async (replica) => numbersIn(await servers[replica]!.query(`SELECT n FROM ${name}`)),
  };
}

const USERS = `<yandex>
  <profiles><default><background_pool_size>4</background_pool_size></default></profiles>
  <quotas><default/></quotas>
  <users>
    <default>
      <password/>
      <networks><ip>127.0.0.1</ip></networks>
      <profile>default</profile>
      <quota>default</quota>
    </default>
  </users>
</yandex>
`;

function configOf(
  { connectString, replica }: ClickHouseOptions,
  ports: Readonly<Record<'http' | 'tcp' | 'interserver', number>>,
): string {
  const nodes = connectString.split(',').map((address) => {
    const [host, port] = address.split(':');
    return `<node><host>${host}</host><port>${port}</port></node>`;
  });
  return `<yandex>
  <logger><level>information</level><console>1</console></logger>
  <listen_host>127.0.0.1</listen_host>
  <http_port>${ports.http}</http_port>
  <tcp_port>${ports.tcp}</tcp_port>
  <interserver_http_host>127.0.0.1</interserver_http_host>
  <interserver_http_port>${ports.interserver}</interserver_http_port>
  <path>./data/</path>
  <tmp_path>./tmp/</tmp_path>
  <users_config>users.xml</users_config>
  <timezone>UTC</timezone>
  <mark_cache_size>67108864</mark_cache_size>
  <macros><replica>${replica}</replica></macros>
  <zookeeper>
    ${nodes.join('')}
    <!-- The client abandons its session with each connection. That one lasts for this time. -->
    <session_timeout_ms>10000</session_timeout_ms>
  </zookeeper>
  <merge_tree>
    <!-- By default, a table that has lost its session can be read-only for a minute. -->
    <zookeeper_session_expiration_check_period>1</zookeeper_session_expiration_check_period>
    <!-- By default, the sources of a merged part stay for eight minutes. -->
    <old_parts_lifetime>0</old_parts_lifetime>
    <cleanup_delay_period>1</cleanup_delay_period>
    <cleanup_delay_period_random_add>0</cleanup_delay_period_random_add>
  </merge_tree>
</yandex>
`;
}
