/** A broker of Kafka in ZooKeeper mode, and Kafka's Java clients behind a port for HTTP. */
import { freePort } from '../../support/free-port.ts';
import { AppProcess, javaCommand, post } from './app-process.ts';

export type KafkaBroker = AppProcess & { readonly id: number; readonly address: string };

export type KafkaClients = AppProcess & {
  /** Runs a command of `KafkaClients.java`, and resolves with its output. */
  run(...words: readonly (string | number)[]): Promise<string>;
};

/** Starts a broker. The test file must have called `enterLoopbackOnly`. */
export async function startBroker(connectString: string, id: number): Promise<KafkaBroker> {
  const address = `127.0.0.1:${await freePort()}`;
  const propertiesFor = (servers: string): string[] => [
    `broker.id=${id}`,
    `listeners=PLAINTEXT://${address}`,
    `zookeeper.connect=${servers}/kafka`,
    'zookeeper.connection.timeout.ms=120000',
    'log.dirs=data',
    'auto.create.topics.enable=false',
    // Its buffer alone takes 128 MB of the heap.
    'log.cleaner.enable=false',
  ];
  const started = await new AppProcess(`kafka-${id}`, (servers) => ({
    command: javaCommand('kafka', ['kafka.Kafka', 'server.properties']),
    files: { 'server.properties': propertiesFor(servers).join('\n') },
    ready: /\[KafkaServer id=\d+\] started/,
  })).start(connectString);
  return Object.assign(started, { id, address });
}

/** Starts a process with a producer, a consumer and an admin client for the brokers. */
export async function startClients(brokers: readonly KafkaBroker[]): Promise<KafkaClients> {
  const port = await freePort();
  const addresses = brokers.map(({ address }) => address).join();
  const started = await new AppProcess('kafka-clients', (servers) => ({
    command: javaCommand('kafka', [
      '-Dorg.slf4j.simpleLogger.defaultLogLevel=warn',
      ...['KafkaClients', String(port), servers],
    ]),
    files: {},
    ready: /^ready$/m,
  })).start(addresses);
  return Object.assign(started, {
    run: (...words: readonly (string | number)[]) => post(port, `/${words.join('/')}`),
  });
}
