/** What monitors and load balancers send: words, HTTP, and connections that say nothing. */

import { openSocket } from '../../../support/wire-client.ts';
import { Violation } from '../checks/violation.ts';
import type { Target } from '../raw-connection.ts';
import { actors, repeat, type Stage, targetOf } from '../stage.ts';

const FROM = '127.0.3.1';
const PATIENCE_MS = 10_000;
const NOT_SERVING = /^This ZooKeeper instance is not currently serving requests\n$/;
const get = (path: string): string =>
  `GET ${path} HTTP/1.1\r\nHost: localhost\r\nUser-Agent: soak\r\nConnection: close\r\n\r\n`;

/** Each request, with the beginnings that its answer can have. A kill can cut an answer short. */
const PROBES: readonly (readonly [request: string, ...starts: string[]])[] = [
  ['ruok', 'imok'],
  ['isro', 'rw', 'null'],
  ['srvr', 'Zookeeper version: '],
  ['mntr', 'zk_version\t'],
  [get('/readyz'), 'HTTP/1.1 200 ', 'HTTP/1.1 503 '],
  [get('/livez'), 'HTTP/1.1 200 ', 'HTTP/1.1 503 '],
  [get('/metrics'), 'HTTP/1.1 200 ', 'HTTP/1.1 503 '],
  [''],
];

export function probes(stage: Stage): Promise<void> {
  const { addresses, random, tally } = stage;
  return actors(addresses.ports.length, (index) =>
    repeat(stage, 300, async () => {
      const [request, ...starts] = random.pick(PROBES);
      const target = targetOf(addresses, { index, isSecure: random.chance(20), from: FROM });
      const answer = await ask(target, request);
      if (answer === '') return;
      if (!NOT_SERVING.test(answer) && !starts.some((start) => answer.startsWith(start))) {
        const [asked, got] = [request, answer.slice(0, 200)].map((text) => JSON.stringify(text));
        throw new Violation('Probe', `port ${target.port} answers ${asked} with ${got}`);
      }
      tally.replies += 1;
      tally.rounds += 1;
    }),
  );
}

/** Resolves with what has arrived when the connection ends, for whatever reason. */
function ask(target: Target, request: string): Promise<string> {
  return new Promise((resolve) => {
    let answer = '';
    const socket = openSocket(target).setEncoding('latin1');
    socket.setTimeout(PATIENCE_MS, () => socket.destroy());
    socket.on('data', (text: string) => {
      answer += text;
    });
    socket.on('error', () => socket.destroy()).on('close', () => resolve(answer));
    if (request === '') socket.end();
    else socket.write(request);
  });
}
