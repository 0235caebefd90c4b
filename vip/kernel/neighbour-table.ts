import type { MonotonicClock } from '../../lib/clock.ts';
import { parseIp, withZone } from '../config/ip-address.ts';
import type { VirtualAddress } from '../config/model.ts';
import { ipError } from './address-commands.ts';
import { type CommandShell, runLine } from './command-shell.ts';
import type { Network } from './network.ts';

/** Number of addresses up to which an agent announces each with a process of `arping`. */
export const SINGLE_ANNOUNCEMENTS = 16;

/** Time within which a neighbour answers. */
const ANSWER_MS = 200;

/** Number of entries that the agent has in the kernel's table, which holds 1,024 by default. */
const MAX_ENTRIES = 200;
/** Number of addresses up to which their entries are listed one by one, and left to expire. */
const FEW = 16;

type Neighbour = Pick<VirtualAddress, 'ip' | 'device'>;

type Question = {
  readonly address: Neighbour;
  readonly isWanted: () => boolean;
  readonly resolve: (hardwareAddress: string | null) => void;
};

export type NeighbourPorts = {
  readonly clock: MonotonicClock;
  readonly network: Pick<Network, 'sendDatagram'>;
  /** A process of `ip` of its own: it ends when the kernel rejects a command for a neighbour. */
  readonly neighbours: CommandShell;
};

/** Makes the kernel send ARP requests and neighbour solicitations, for any number of addresses. */
export class NeighbourTable {
  readonly #ports: NeighbourPorts;
  readonly #questions: Question[] = [];
  #askingCount = 0;
  /** The chains of `solicit`, each of which has one entry at a time. */
  readonly #solicitations: Promise<unknown>[] = Array(FEW).fill(Promise.resolve());
  #canAsk: Promise<boolean> | undefined;

  constructor(ports: NeighbourPorts) {
    this.#ports = ports;
  }

  /**
   * Resolves with the hardware address of another machine that answers for an address; with null
   * if there is none, or if the answer is not wanted any more when its turn comes.
   */
  find(address: Neighbour, isWanted: () => boolean = () => true): Promise<string | null> {
    return new Promise((resolve) => {
      this.#questions.push({ address, isWanted, resolve });
      queueMicrotask(() => this.#askNext());
    });
  }

  /** Resolves with whether `ask` works. Older versions of `ip` end at its command. */
  canAsk(): Promise<boolean> {
    this.#canAsk ??= runLine(this.#ports.neighbours, 'neighbour replace 0.0.0.0 use dev /').then(
      // It has understood the words if it cannot find the interface.
      (reply) => reply?.includes('Command failed') === true,
    );
    return this.#canAsk;
  }

  /** Sends one ARP request for an address, also for an own one. Resolves with the error, or null. */
  async ask(address: Neighbour): Promise<string | null> {
    const entry = entryOf(address);
    const lines = [reset(address), `neighbour replace ${entry} use`, `neighbour del ${entry}`];
    const reply = await runLine(this.#ports.neighbours, lines.join('\n'));
    return reply === null ? 'ip cannot change the neighbour table' : ipError(reply);
  }

  /** Sends one solicitation from an address. Resolves with the error, or null. */
  solicit(from: Neighbour, target: string): Promise<string | null> {
    const to = { ip: target, device: from.device };
    const done = this.#solicitations.shift()!.then(async () => {
      const error = await this.#ports.network.sendDatagram(withZone(from), withZone(to));
      if (error === null) await this.#forget([to]);
      return error;
    });
    this.#solicitations.push(done);
    return done;
  }

  #askNext(): void {
    const round: Question[] = [];
    while (this.#askingCount + round.length < MAX_ENTRIES && this.#questions.length > 0) {
      const question = this.#questions.shift()!;
      if (question.isWanted()) round.push(question);
      else question.resolve(null);
    }
    if (round.length > 0) void this.#askRound(round);
  }

  async #askRound(round: readonly Question[]): Promise<void> {
    const { clock, network, neighbours } = this.#ports;
    const addresses = round.map(({ address }) => address);
    this.#askingCount += round.length;
    const isFew = this.#askingCount <= FEW;
    // What the kernel knows can be old.
    await runLine(neighbours, addresses.map(reset).join('\n'));
    await Promise.all(addresses.map((it) => network.sendDatagram(null, withZone(it))));
    await new Promise<void>((resolve) => clock.setTimer(ANSWER_MS, resolve));
    const lines = isFew ? addresses.map(({ ip }) => `neighbour show to ${ip}`) : ['neighbour show'];
    const listed = (await runLine(neighbours, lines.join('\n'))) ?? '';
    const found = new Map<string, string>();
    for (const [, ip = '', device, answer] of listed.matchAll(/^(\S+) dev (\S+) lladdr (\S+)/gm)) {
      found.set(`${parseIp(ip)?.text} dev ${device}`, answer!);
    }
    if (!isFew) await this.#forget(addresses);
    this.#askingCount -= round.length;
    for (const { address, resolve } of round) resolve(found.get(entryOf(address)) ?? null);
    this.#askNext();
  }

  /** `neighbour del` alone would end the program if the kernel has no entry. */
  #forget(addresses: readonly Neighbour[]): Promise<unknown> {
    const lines = addresses.flatMap((it) => [reset(it), `neighbour del ${entryOf(it)}`]);
    return runLine(this.#ports.neighbours, lines.join('\n'));
  }
}

function entryOf({ ip, device }: Neighbour): string {
  return `${ip} dev ${device}`;
}

function reset(address: Neighbour): string {
  return `neighbour replace ${entryOf(address)} nud failed`;
}
