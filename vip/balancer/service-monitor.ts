import {
  type Command,
  type HealthCheck,
  type Method,
  type RealServer,
  settingsKey,
  type VipConfig,
  type VirtualServer,
} from '../config/model.ts';
import type { MailQueue } from '../notify/mail-queue.ts';
import type { NotifyFifos } from '../notify/notify-fifos.ts';
import { NotifyScripts } from '../notify/notify-scripts.ts';
import type { Programs } from '../programs.ts';
import type { CheckLoop, CheckPorts } from './checks/check-loop.ts';
import { ServerHealth } from './checks/server-health.ts';
import { COSTS } from './pacer.ts';
import {
  type PoolServer,
  reportOf,
  type Service,
  type ServiceReport,
  serverName,
} from './service.ts';

export type MonitorPorts = CheckPorts & {
  /** Returns the milliseconds since 1970. */
  readonly wallMs: () => number;
  readonly mails: Pick<MailQueue, 'push'>;
  readonly fifos: Pick<NotifyFifos, 'onServer'>;
  readonly log: (line: string) => void;
};

type Member = {
  readonly server: RealServer;
  /** Same for the same checks. */
  readonly checksKey: string;
  readonly health: ServerHealth;
  readonly programs: NotifyScripts;
  /** Last state in the log and the mails; null before the first one. */
  told: boolean | null;
  /** State that the scripts know or assume; null with `alpha` before the first result. */
  scripted: boolean | null;
  weight: number;
};

/**
 * Watches the real servers of a virtual server, and notifies scripts and mail recipients of
 * changes. Logs and mails have keepalived's words, for rules that match them.
 */
export class ServiceMonitor {
  readonly #ports: MonitorPorts;
  readonly #onResult: () => void;
  readonly #onProblems: () => void;
  readonly #programs: NotifyScripts;
  readonly #members = new Map<string, Member>();
  #settings: { readonly server: VirtualServer; readonly config: VipConfig } | null = null;
  /** Null before the first call of `update`. */
  #isQuorate: boolean | null = null;
  /** Kept until the next `update`, so that others can tell by identity that nothing has changed. */
  #service: Service | null = null;
  #report: ServiceReport | null = null;

  /**
   * @param onResult called when a check has found something else; `update` is due then
   * @param onProblems called when `problems` has changed
   */
  constructor(
    ports: MonitorPorts,
    { onResult, onProblems }: { readonly onResult: () => void; readonly onProblems: () => void },
  ) {
    this.#onProblems = onProblems;
    this.#ports = ports;
    this.#onResult = onResult;
    this.#programs = this.#openPrograms();
  }

  /** Watches these real servers from now on. Those with the same checks keep their results. */
  apply(server: VirtualServer, config: VipConfig): void {
    this.#settings = { server, config };
    this.#service = null;
    this.#report = null;
    const before = new Map(this.#members);
    this.#members.clear();
    for (const real of server.realServers) {
      const key = `${real.ip} ${real.port}`;
      const known = before.get(key);
      const checksKey = settingsKey(real.checks);
      if (known?.checksKey === checksKey) {
        this.#members.set(key, { ...known, server: real });
        before.delete(key);
        continue;
      }
      this.#members.set(key, this.#watch(real, checksKey, known));
    }
    for (const [key, member] of before) {
      member.health.stop();
      if (this.#members.has(key)) continue;
      if (member.scripted === true) this.#notifyServer(member, 'DOWN');
      member.programs.close(() => {});
    }
  }

  /** See `NotifyScripts.problems`. */
  get problems(): readonly string[] {
    const members = [...this.#members.values()];
    return [...this.#programs.problems, ...members.flatMap(({ programs }) => programs.problems)];
  }

  /** Whether each check has a result. */
  get isKnown(): boolean {
    return [...this.#members.values()].every(({ health }) => health.isKnown);
  }

  /** Notifies the changes since the last call. */
  update(): void {
    for (const member of this.#members.values()) this.#tellServer(member);
    this.#tellQuorum();
    this.#service = null;
    this.#report = null;
  }

  /** The virtual server with the real servers that it has now. */
  get service(): Service {
    this.#service ??= serviceOf(this.#server, this.#candidates, this.#isQuorate === true);
    return this.#service;
  }

  get report(): ServiceReport {
    this.#report ??= reportOf(
      this.#server,
      this.service,
      [...this.#members.values()].map(({ health }) =>
        health.isAlive ? null : (health.failed?.detail ?? 'not checked yet'),
      ),
    );
    return this.#report;
  }

  /**
   * Ends the checks, and calls `onStopped` when the last scripts have ended. As in keepalived, a
   * removal by a reload is always notified, and a shutdown only with `omega`.
   */
  stop(cause: 'removal' | 'shutdown', onStopped: () => void): void {
    const notifies = cause === 'removal' || this.#server.notifiesStop;
    const members = [...this.#members.values()];
    const queues = [this.#programs, ...members.map(({ programs }) => programs)];
    // keepalived does not wait for the scripts of earlier changes.
    if (this.#settings!.config.okapi.notify === 'once')
      for (const it of queues) this.#run(it, null);
    for (const member of members) {
      member.health.stop();
      if (notifies && member.scripted === true) this.#notifyServer(member, 'DOWN');
    }
    if (notifies && (cause === 'shutdown' || this.#isQuorate === true)) this.#notifyQuorum('DOWN');
    const ends = queues.map((queue) => new Promise<void>((resolve) => queue.close(resolve)));
    void Promise.all(ends).then(onStopped);
  }

  get #server(): VirtualServer {
    return this.#settings!.server;
  }

  get #name(): string {
    return serverName(this.#server, this.#server);
  }

  get #candidates(): readonly Candidate[] {
    return [...this.#members.values()].map(({ server, health }) => ({
      ...server,
      isAlive: health.isAlive,
      weight: health.weightOf(server),
    }));
  }

  #watch(server: RealServer, checksKey: string, known: Member | undefined): Member {
    // A server that joins others gets connections when it is known to be good.
    const before = known?.health.isAlive ?? (this.#isQuorate === null ? null : false);
    const name = serverName(server, this.#server);
    const health = new ServerHealth(server.checks, { before, ports: this.#ports }, (loop, what) => {
      if (what === 'result') this.#ports.log(checkText(loop, name));
      this.#onResult();
    });
    health.start();
    const isAssumed = health.isAlive && before === null;
    const told = known?.told ?? (isAssumed ? true : before);
    const programs = known?.programs ?? this.#openPrograms();
    const scripted = known?.scripted ?? (startsAlive(server) ? true : null);
    const weight = known?.weight ?? server.weight;
    return { server, checksKey, health, programs, told, scripted, weight };
  }

  #openPrograms(): NotifyScripts {
    const { clock, programs, log } = this.#ports;
    const paced: Programs = {
      run: (...args) => clock.start(COSTS.program, () => programs.run(...args)),
    };
    return new NotifyScripts({ clock, programs: paced, log }, this.#onProblems);
  }

  #run(programs: NotifyScripts, command: Command | null): void {
    const steps = command === null ? [] : [{ command, args: [] }];
    programs.run({ steps, environment: {} }, this.#settings!.config.okapi.notify);
  }

  #tellServer(member: Member): void {
    const { server, health, told } = member;
    const name = serverName(server, this.#server);
    const weight = health.weightOf(server);
    if (weight !== member.weight) {
      const change = `from ${member.weight} to ${weight}`;
      this.#ports.log(`Changing weight ${change} for ${name} of VS ${this.#name}`);
    }
    member.weight = weight;
    const isUp = health.isAlive;
    if (isUp !== member.scripted && (health.isKnown || health.failed !== null)) {
      member.scripted = isUp;
      this.#notifyServer(member, isUp ? 'UP' : 'DOWN');
    }
    if (isUp === told || (told === null && !health.isKnown)) return;
    member.told = isUp;
    const verb = server.inhibitOnFailure
      ? `${isUp ? 'Enabling' : 'Disabling'} service ${name} of`
      : `${isUp ? 'Adding' : 'Removing'} service ${name} ${isUp ? 'to' : 'from'}`;
    this.#ports.log(`${verb} VS ${this.#name}`);
    if (!server.smtpAlert) return;
    const lines =
      health.failed === null
        ? ['=> CHECK succeed on service <=']
        : ['=> CHECK failed on service <=', `Reason: ${health.failed.detail}`];
    this.#mail(`Realserver ${name} of virtual server ${this.#name}`, isUp, lines);
  }

  #tellQuorum(): void {
    const server = this.#server;
    const living = this.#candidates.filter(({ isAlive }) => isAlive);
    const weight = living.reduce((sum, it) => sum + it.weight, 0);
    const before = this.#isQuorate;
    const isUp = hasQuorum(before === true, weight, server);
    if (isUp === before) return;
    this.#isQuorate = isUp;
    const { quorum, hysteresis } = server;
    const text = isUp
      ? `Gained quorum ${quorum}+${hysteresis}=${quorum + hysteresis} <= ${weight}`
      : `Lost quorum ${quorum}-${hysteresis}=${quorum - hysteresis} > ${weight}`;
    const name = this.#name;
    this.#ports.log(`${text} for VS ${name}`);
    if (server.sorryServer !== null && (before !== null || !isUp)) {
      const sorry = serverName(server.sorryServer, server);
      const verb = isUp ? `Removing sorry server ${sorry} from` : `Adding sorry server ${sorry} to`;
      this.#ports.log(`${verb} VS ${name}`);
    }
    if (isUp || before !== null || notifiesStartWithoutQuorum(server))
      this.#notifyQuorum(isUp ? 'UP' : 'DOWN');
    // A start at which all is well is no news.
    const isNews = before !== null || !isUp;
    if (server.smtpAlert && isNews) this.#mail(`Virtualserver ${name}`, isUp, [`=> ${text} <=`]);
  }

  #notifyServer({ server, programs }: Member, state: 'UP' | 'DOWN'): void {
    this.#run(programs, state === 'UP' ? server.notifyUp : server.notifyDown);
    this.#ports.fifos.onServer(`RS ${serverName(server, this.#server)} ${this.#name}`, state);
  }

  #notifyQuorum(state: 'UP' | 'DOWN'): void {
    const server = this.#server;
    this.#run(this.#programs, state === 'UP' ? server.quorumUp : server.quorumDown);
    this.#ports.fifos.onServer(`VS ${this.#name}`, state);
  }

  #mail(what: string, isUp: boolean, lines: readonly string[]): void {
    const { mail, routerId } = this.#settings!.config.global;
    if (mail.to.length === 0) return;
    const subject = `[${routerId}] ${what} - ${isUp ? 'UP' : 'DOWN'}`;
    this.#ports.mails.push({ subject, lines, wallMs: this.#ports.wallMs() });
  }
}

function startsAlive({ checks }: RealServer): boolean {
  return !checks.some(({ startsBad }) => startsBad);
}

/** keepalived runs `quorum_down` only if it has assumed a quorum, or adds a sorry server. */
function notifiesStartWithoutQuorum(server: VirtualServer): boolean {
  const assumed = server.realServers.filter(startsAlive).reduce((sum, it) => sum + it.weight, 0);
  return server.sorryServer !== null || hasQuorum(false, assumed, server);
}

/** A real server with its present state. */
type Candidate = PoolServer & {
  readonly isAlive: boolean;
  readonly inhibitOnFailure: boolean;
};

/**
 * Returns a virtual server with the servers that it has now: the living ones, or the sorry server
 * while they lack the quorum. A failed one with `inhibit_on_failure` keeps its clients.
 */
export function serviceOf(
  config: VirtualServer,
  candidates: readonly Candidate[],
  isQuorate: boolean,
): Service {
  const { ip, port, protocol, scheduler, persistenceSeconds, sorryServer } = config;
  const { fwmark, schedulerFlags, isOnePacket, persistenceMask, persistenceEngine } = config;
  const facts = {
    ...{ ip, port, protocol, scheduler, ...methodOf(config), persistenceSeconds },
    ...(fwmark !== undefined && { fwmark }),
    ...(schedulerFlags !== undefined && { schedulerFlags }),
    ...(isOnePacket !== undefined && { isOnePacket }),
    ...(persistenceMask !== undefined && { persistenceMask }),
    ...(persistenceEngine !== undefined && { persistenceEngine }),
  };
  const isSorry = !isQuorate && sorryServer !== null;
  const pool = candidates.flatMap((candidate): readonly PoolServer[] => {
    const serves = candidate.isAlive && !isSorry;
    if (!serves && !candidate.inhibitOnFailure) return [];
    const server = { ip: candidate.ip, port: candidate.port, ...methodOf(candidate) };
    return [{ ...server, weight: serves ? candidate.weight : 0 }];
  });
  if (!isSorry) return { ...facts, pool };
  // It can also be one of the real servers.
  const others = pool.filter((it) => it.ip !== sorryServer.ip || it.port !== sorryServer.port);
  return { ...facts, pool: [...others, { ...sorryServer, ...methodOf(config), weight: 1 }] };
}

function methodOf({ forwarding, tunnel }: Method): Method {
  return tunnel === undefined ? { forwarding } : { forwarding, tunnel };
}

/**
 * Returns whether the living real servers suffice, with keepalived's arithmetic: the quorum is
 * gained above `quorum` plus `hysteresis`, and lost below `quorum` minus `hysteresis`.
 *
 * @param weight sum of the weights of the healthy servers
 */
function hasQuorum(
  hadQuorum: boolean,
  weight: number,
  { quorum, hysteresis }: Pick<VirtualServer, 'quorum' | 'hysteresis'>,
): boolean {
  if (hadQuorum) return weight > 0 && weight >= quorum - hysteresis;
  return weight >= quorum + hysteresis;
}

/** Describes a new result of a check. @param server see `serverName` */
function checkText({ check, isGood, detail }: CheckLoop, server: string): string {
  if (isGood === true) return successText(check, server);
  const { retry } = check;
  return `${checkName(check)} on service ${server} failed after ${retry} retries: ${detail}`;
}

function successText(check: HealthCheck, server: string): string {
  switch (check.kind) {
    case 'tcp':
      return `TCP connection to ${server} success.`;
    case 'http':
      return `Remote Web server ${server} succeed on service.`;
    case 'smtp':
      return `Remote SMTP server ${server} succeed on service.`;
    case 'misc':
      return `Misc check for ${server} by ${check.command.text} succeeded.`;
  }
}

function checkName(check: HealthCheck): string {
  if (check.kind === 'http') return check.isTls ? 'SSL_CHECK' : 'HTTP_CHECK';
  return `${check.kind.toUpperCase()}_CHECK`;
}
