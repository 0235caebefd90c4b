/** Slow and broken links between the processes in a namespace of `enterLoopbackOnly`. */
import { execFileSync } from 'node:child_process';
import { assertLoopbackOnly } from '../compat/apps/loopback-only.ts';

/**
 * Limits the connections to `ports`. All share `megabits` a second in each direction, as those of a
 * leader share its cable. Returns a function that ends the limit.
 */
export function limitLinks(ports: readonly number[], megabits: number): () => void {
  run('tc qdisc add dev lo root handle 1: htb');
  for (const [id, side] of [
    ['1:1', 'sport'],
    ['1:2', 'dport'],
  ]) {
    const rate = `rate ${megabits}mbit burst 256k cburst 256k quantum 65536`;
    run(`tc class add dev lo parent 1: classid ${id} htb ${rate}`);
    for (const port of ports) {
      const match = `protocol ip u32 match ip ${side} ${port} 0xffff`;
      run(`tc filter add dev lo parent 1: ${match} flowid ${id}`);
    }
  }
  return () => run('tc qdisc del dev lo root');
}

/** Silently loses all packets from and to `ports`. Returns a function that ends the cut. */
export function cutLinks(ports: readonly number[]): () => void {
  // A sender would be told of a packet that is dropped on output.
  const rules = ['sport', 'dport'].map((side) => `tcp ${side} { ${ports.join()} } drop;`);
  const chain = `chain lost { type filter hook input priority 0; ${rules.join(' ')} };`;
  run(`nft table inet cut { ${chain} }`);
  return () => run('nft delete table inet cut');
}

/** Stands for 127.0.0.1 as seen from another zone, after {@link redirectLinks}. */
export const FAR_HOST = '127.0.0.2';

/**
 * Sends new connections to `ports`, and to any port of {@link FAR_HOST}, to a relay instead, except
 * for the relay's own.
 */
export function redirectLinks(
  ports: readonly number[],
  { toPort, exceptMark }: { readonly toPort: number; readonly exceptMark: number },
): void {
  const rules = [`tcp dport { ${ports.join()} }`, `ip daddr ${FAR_HOST} ip protocol tcp`]
    .map((match) => `meta mark != ${exceptMark} ${match} redirect to :${toPort};`)
    .join(' ');
  run(`nft table ip relayed { chain out { type nat hook output priority 0; ${rules} }; }`);
}

function run(command: string): void {
  assertLoopbackOnly();
  const [program = '', ...args] = command.split(' ');
  execFileSync(program, args, { env: { PATH: `${process.env['PATH']}:/usr/sbin:/sbin` } });
}
