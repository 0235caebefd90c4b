import type { VirtualAddress } from '../config/model.ts';
import { addressCommands, ipError, isAssigned } from './address-commands.ts';
import type { AddressList } from './address-list.ts';
import { type CommandShell, runLine } from './command-shell.ts';
import type { OnOutcome, ProbedAddresses, ProbedFence } from './kernel-health.ts';

const REMOVAL_ATTEMPTS = 3;

/** It is a fault if the addresses were missing at `limit` of the last `window` calls of `keep`. */
const LOSSES = { limit: 3, window: 20 } as const;

/**
 * Addresses with which a probe asks the kernel. Linux checks the request for 0.0.0.0, and then adds
 * nothing. The IPv6 address is in the discard prefix (RFC 6666), and is removed at once.
 */
const PROBE_IP = { 4: '0.0.0.0', 6: '100::6f6b:6170' } as const;

export type AddressListener = {
  /** Called when addresses were added that were missing. */
  onAdded(): void;
  /** Called before addresses are added, and when all have been removed. */
  onPlacement?(state: 'placed' | 'removed'): void;
};

type Outcome =
  { readonly kind: 'added' | 'present' } | { readonly kind: 'failed'; readonly problem: string };

/**
 * The addresses of an instance on the interfaces, through `ip -batch -`. Their lifetime is the
 * second layer behind the fence: the kernel removes them if the agent does not extend it.
 */
export class KernelAddresses implements ProbedAddresses {
  readonly #addresses: readonly VirtualAddress[];
  readonly #ip: CommandShell;
  readonly #list: AddressList;
  readonly #listener: AddressListener;
  readonly #adjust: (address: VirtualAddress) => VirtualAddress;
  /** Number of removals so far. */
  #removalCount = 0;
  #keepCount = 0;
  /** For the last calls of `keep` since a removal, newest first: whether an address was lost. */
  #losses: readonly boolean[] = [];

  /** @param adjust returns an address with the options that it needs at the moment */
  constructor(
    addresses: readonly VirtualAddress[],
    { ip, list }: { readonly ip: CommandShell; readonly list: AddressList },
    listener: AddressListener,
    adjust: (address: VirtualAddress) => VirtualAddress = (address) => address,
  ) {
    this.#adjust = adjust;
    this.#addresses = addresses;
    this.#ip = ip;
    this.#list = list;
    this.#listener = listener;
  }

  keep(validMs: number, onDone: OnOutcome): void {
    const seconds = Math.max(1, Math.ceil(validMs / 1000));
    const removalCount = this.#removalCount;
    this.#keepCount += 1;
    this.#listener.onPlacement?.('placed');
    void Promise.all(this.#addresses.map((it) => this.#keep(it, seconds))).then((all) => {
      if (removalCount !== this.#removalCount) return onDone(null);
      const failed = all.find((outcome) => outcome.kind === 'failed');
      if (failed !== undefined) return onDone(failed.problem);
      const added = this.#addresses.find((_, index) => all[index]!.kind === 'added');
      const isLost = added !== undefined && this.#losses.length > 0;
      this.#losses = [isLost, ...this.#losses].slice(0, LOSSES.window);
      if (isLost && this.#losses.filter((it) => it).length >= LOSSES.limit) {
        return onDone(lossProblem(added));
      }
      if (added !== undefined) this.#listener.onAdded();
      onDone(null);
    });
  }

  probe(onDone: OnOutcome): void {
    const kinds = new Map(this.#addresses.map((it) => [`${it.family} ${it.device}`, it]));
    void Promise.all([...kinds.values()].map((address) => this.#probe(address))).then((all) =>
      onDone(all.find((problem) => problem !== null) ?? null),
    );
  }

  /**
   * @param onDone true if the interfaces do not have the addresses any more
   * @param except addresses that stay
   */
  remove(
    onDone: (isDone: boolean) => void = () => {},
    except: readonly VirtualAddress[] = [],
  ): void {
    this.#removalCount += 1;
    this.#losses = [];
    const keepCount = this.#keepCount;
    void Promise.all(this.#allBut(except).map((it) => this.#remove(it))).then((all) => {
      const isDone = !all.includes(false);
      if (isDone && except.length === 0 && keepCount === this.#keepCount) {
        this.#listener.onPlacement?.('removed');
      }
      onDone(isDone);
    });
  }

  /** Returns whether each address is among `others`, with the same interface and prefix. */
  areAmong(others: readonly VirtualAddress[]): boolean {
    return this.#allBut(others).length === 0;
  }

  /** Reports whether the interfaces have all addresses. */
  look(onDone: (isPresent: boolean) => void): void {
    if (this.#addresses.length === 0) queueMicrotask(() => onDone(false));
    else {
      void this.#list
        .read()
        .then((found) => onDone(this.#addresses.every((it) => found?.find(it))));
    }
  }

  #allBut(others: readonly VirtualAddress[]): readonly VirtualAddress[] {
    const kept = new Set(others.map((it) => addressCommands(it).remove));
    return this.#addresses.filter((it) => !kept.has(addressCommands(it).remove));
  }

  async #keep(address: VirtualAddress, seconds: number): Promise<Outcome> {
    const commands = addressCommands(this.#adjust(address));
    const removalCount = this.#removalCount;
    // A later command would add the address again after its removal, when perhaps no fence stands
    // before it.
    const isWanted = (): boolean => removalCount === this.#removalCount;
    // `change` would add a missing address, too, but not report that it was missing.
    const error = await this.#execute(commands.add(seconds), isWanted);
    if (error === null) return { kind: 'added' };
    if (!isAssigned(error)) return { kind: 'failed', problem: additionProblem(address, error) };
    if (!isWanted()) return { kind: 'present' };
    const [unchanged, listed] = await Promise.all([
      this.#execute(commands.change(seconds), isWanted),
      address.family === 6 && this.#losses.length === 0 ? this.#list.read() : null,
    ]);
    // The agent adds with `nodad`, so another program has added such an address.
    const reason = listed?.find(address)?.hasFailedDad ? DAD_FAILED : unchanged;
    if (reason === null) return { kind: 'present' };
    return { kind: 'failed', problem: additionProblem(address, reason) };
  }

  /** Resolves with the problem; with null if the kernel takes an address like this one. */
  async #probe(address: VirtualAddress): Promise<string | null> {
    const { family } = address;
    const commands = addressCommands({
      ...address,
      ip: PROBE_IP[family],
      prefixLength: family === 4 ? 32 : 128,
      peer: null,
      broadcast: null,
      flags: family === 4 ? [] : ['noprefixroute'],
      preferredLifetime: 0,
    });
    const error = await this.#execute(commands.add(1), () => true);
    if (error !== null && !isAssigned(error)) return additionProblem(address, error);
    if (family === 6) await runLine(this.#ip, commands.remove);
    return null;
  }

  /** Resolves with the error of a line, or null. Repeats the line once if `ip` has ended. */
  async #execute(line: string, mayRepeat: () => boolean): Promise<string | null> {
    const reply =
      (await runLine(this.#ip, line)) ?? (mayRepeat() ? await runLine(this.#ip, line) : null);
    return reply === null ? NO_REPLY : ipError(reply);
  }

  /** Resolves with whether the interface does not have the address any more. */
  async #remove(address: VirtualAddress): Promise<boolean> {
    // If the program ends, so do the commands that it has not executed.
    for (let attempt = 0; attempt < REMOVAL_ATTEMPTS; attempt++) {
      await runLine(this.#ip, addressCommands(address).remove);
      const found = await this.#list.read();
      if (found !== null && found.find(address) === undefined) return true;
    }
    return false;
  }
}

/**
 * Stands for the packet filter with `@okapi fence none`: silence is the removal of the addresses.
 * An agent that is stopped answers until their lifetime ends, and once more when it continues.
 */
export function addressFence(addresses: KernelAddresses): ProbedFence {
  return {
    failure:
      'cannot remove the addresses: ip fails or does not reply; check that iproute2 is installed',
    prepare: (onDone) => addresses.look(onDone),
    probe: (onDone) => queueMicrotask(() => onDone(null)),
    open: (_endMs, onDone) => queueMicrotask(() => onDone(true)),
    silence: (onDone) => addresses.remove(onDone),
  };
}

const NO_REPLY = 'ip is not installed or does not reply';
const DAD_FAILED = 'duplicate address detection has failed';

function additionProblem({ ip, family, device }: VirtualAddress, reason: string): string {
  const remedies: readonly (readonly [boolean, string])[] = [
    [reason === NO_REPLY, 'install iproute2, and check that ip address works'],
    [reason === DAD_FAILED, 'remove the address from the other machine that has it'],
    [/find device|No such device/.test(reason), 'create the interface, or correct its name'],
    [/not permitted/.test(reason), 'run as root, or with the capability CAP_NET_ADMIN'],
    [family === 6, `check that IPv6 is on: net.ipv6.conf.${device}.disable_ipv6 must be 0`],
  ];
  const remedy = remedies.find(([applies]) => applies)?.[1] ?? 'try it with ip address add';
  return `cannot add ${ip} to ${device}: ${reason}; ${remedy}`;
}

function lossProblem({ ip, device }: VirtualAddress): string {
  return (
    `cannot keep ${ip} on ${device}: another program removes it again and again; tell the ` +
    'network manager or DHCP client to leave foreign addresses alone'
  );
}
