import { LOCKED_OUT } from '../../../lib/text/acl-remedy.ts';
import type {
  AccessAction,
  AccessDecision,
  AccessReport,
  ShownEntry,
} from '../../../protocol/access-report.ts';
import { fittedTable } from '../../output/fitted-table.ts';
import { permsText } from '../../output/value-text.ts';

const ACTIONS: Readonly<Record<AccessAction, string>> = {
  read: 'read',
  write: 'write',
  admin: 'admin',
  createChild: 'create children',
  deleteChild: 'delete children',
  create: 'create this znode',
  delete: 'delete this znode',
};

/** Returns the lines of a report. They can contain control characters, which ids may have. */
export function accessText(report: AccessReport): string[] {
  const { path, exists, identities, acls, decisions } = report;
  const users = identities.map(({ scheme, id }) => (id === '' ? scheme : `${scheme}:${id}`));
  const facts = [
    ['znode', exists === false ? `${path} (does not exist)` : path],
    ...(users.length === 0 ? [] : [['identities', users.join(', ')]]),
    ...acls.map(({ znode, entries, entryCount }) => {
      const more = entryCount > entries.length ? [`and ${entryCount - entries.length} more`] : [];
      return [`ACL of ${znode}`, [...entries.map(entryText), ...more].join(', ')];
    }),
  ];
  const rows = decisions.map((decision) => [
    ACTIONS[decision.action],
    decision.granted === null ? 'unknown' : decision.granted ? 'granted' : 'denied',
    reasonOf(decision),
  ]);
  return [...fittedTable(facts), '', ...fittedTable(rows)];
}

/** Returns the cause of a decision as a phrase. */
export function reasonOf(decision: AccessDecision): string {
  const unless = decision.unless?.join(' or ');
  return `${causeText(decision)}${unless === undefined ? '' : `, unless ${unless} applies`}`;
}

function causeText({ cause, znode, entry, setting, granted }: AccessDecision): string {
  const named = entry === undefined ? '' : `the entry ${entryText(entry)} of ${znode}`;
  switch (cause) {
    case 'entry':
      return setting === undefined ? `by ${named}` : `by ${named}, with the setting ${setting}`;
    case 'saslSuper':
      return `by ${named}: every sasl entry applies to the SASL user super`;
    case 'setting':
      return `by the setting ${setting}`;
    case 'emptyAcl':
      return `the ACL of ${znode} is empty`;
    case 'laterEntry':
      return `by an entry of ${znode} that could not be determined`;
    case 'noEntry':
      return `no entry of ${znode} grants it to these identities`;
    case 'otherPassword':
      return `${named} is for this user with another password`;
    case 'maskedPassword':
      return granted ? `by ${named}` : `${named} grants it if the password is right`;
    case 'hiddenAcl':
      return `by the ACL of ${znode}, which this client cannot read`;
    case 'noNode':
      return `${znode} does not exist`;
    case 'systemNode':
      return `${znode} belongs to the server`;
    case 'authenticationRequired':
      return `the setting ${setting} requires authentication`;
  }
}

/** Returns advice that follows from a report alone, and so reveals nothing further. */
export function hintsOf({ identities, decisions }: AccessReport): string[] {
  const isHidden = decisions.some(({ cause, granted }) => cause === 'hiddenAcl' && !granted);
  const hints = isHidden ? ['Reading an ACL needs the permission read or admin on its znode.'] : [];
  if (isHidden && identities.some(({ scheme }) => scheme === 'digest')) {
    hints.push(
      'Check the digest password, unless it works on other znodes: the server accepts a wrong one, as another identity.',
    );
  }
  const byAcl = ['noEntry', 'otherPassword', 'hiddenAcl'];
  if (decisions.some(({ cause, granted }) => granted === false && byAcl.includes(cause))) {
    hints.push(`Changing an ACL needs the permission admin; ${LOCKED_OUT}.`);
  }
  return hints;
}

function entryText({ scheme, id, perms }: ShownEntry): string {
  return `${scheme}:${id}:${permsText(perms)}`;
}
