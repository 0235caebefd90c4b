import type { HealthCheck, VipConfig, VirtualServer } from '../config/model.ts';
import type { Mail } from '../notify/mail.ts';
import type { CheckLoop } from './checks/check-loop.ts';

/** keepalived's words, for rules that match them in logs and mails. */

/** Describes a new result of a check. @param server see `serverName` */
export function checkText({ check, isGood, detail }: CheckLoop, server: string): string {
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

/**
 * Describes a gain or a loss of the quorum. @param weight sum of the weights of the healthy servers
 */
export function quorumText(
  isQuorate: boolean,
  weight: number,
  { quorum, hysteresis }: Pick<VirtualServer, 'quorum' | 'hysteresis'>,
): string {
  return isQuorate
    ? `Gained quorum ${quorum}+${hysteresis}=${quorum + hysteresis} <= ${weight}`
    : `Lost quorum ${quorum}-${hysteresis}=${quorum - hysteresis} > ${weight}`;
}

type MailFacts = {
  readonly config: VipConfig;
  readonly wallMs: number;
  readonly isUp: boolean;
};

/** Returns the mail about a real server that has failed, or serves again. */
export function realServerMail(
  names: { readonly server: string; readonly service: string },
  failed: CheckLoop | null,
  { config, wallMs, isUp }: MailFacts,
): Mail {
  const what = `Realserver ${names.server} of virtual server ${names.service}`;
  return {
    subject: `[${config.global.routerId}] ${what} - ${isUp ? 'UP' : 'DOWN'}`,
    lines:
      failed === null
        ? ['=> CHECK succeed on service <=']
        : ['=> CHECK failed on service <=', `Reason: ${failed.detail}`],
    wallMs,
  };
}

/** Returns the mail about a gain or a loss of the quorum. @param text see `quorumText` */
export function quorumMail(
  service: string,
  text: string,
  { config, wallMs, isUp }: MailFacts,
): Mail {
  return {
    subject: `[${config.global.routerId}] Virtualserver ${service} - ${isUp ? 'UP' : 'DOWN'}`,
    lines: [`=> ${text} <=`],
    wallMs,
  };
}
