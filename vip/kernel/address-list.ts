import { parseIp } from '../config/ip-address.ts';
import { ipError } from './address-commands.ts';
import { type CommandShell, runLine } from './command-shell.ts';

/** An address on an interface. */
export type ListedAddress = {
  readonly ip: string;
  readonly device: string;
  /** As in `10.0.0.1/24 dev eth0`. */
  readonly place: string;
  /** Whether it has a limited lifetime, as an agent sets it. */
  readonly isLeased: boolean;
  readonly hasFailedDad: boolean;
};

/** The addresses of all interfaces. */
export class AddressListing {
  readonly all: readonly ListedAddress[];
  readonly #byDevice: ReadonlyMap<string, ListedAddress>;

  /** @param text the reply to `address show` */
  constructor(text: string) {
    const lines = text.matchAll(/^\d+: (\S+) +inet6? (([^\s/]+)\S*(?: peer \S+)?)( .*)/gm);
    this.all = [...lines].map(([, device = '', local, ip = '', rest = '']) => ({
      ip: ip.includes(':') ? (parseIp(ip)?.text ?? ip) : ip,
      device,
      place: `${local} dev ${device}`,
      isLeased: /valid_lft \d+sec/.test(rest),
      hasFailedDad: rest.includes(' dadfailed '),
    }));
    this.#byDevice = new Map(this.all.map((it) => [`${it.ip} ${it.device}`, it]));
  }

  find({ ip, device }: Pick<ListedAddress, 'ip' | 'device'>): ListedAddress | undefined {
    return this.#byDevice.get(`${ip} ${device}`);
  }
}

/** Lists the addresses once for all who ask at a time: `ip` reads all to show even one. */
export class AddressList {
  readonly #ip: CommandShell;
  #last: Promise<unknown> = Promise.resolve();
  #next: Promise<AddressListing | null> | null = null;

  constructor(ip: CommandShell) {
    this.#ip = ip;
  }

  /** Resolves with the result of a command that is sent after this call; with null if it fails. */
  read(): Promise<AddressListing | null> {
    this.#next ??= this.#last.then(async () => {
      this.#next = null;
      const reply = await runLine(this.#ip, 'address show');
      return reply === null || ipError(reply) !== null ? null : new AddressListing(reply);
    });
    this.#last = this.#next;
    return this.#next;
  }
}
