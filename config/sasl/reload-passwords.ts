import { JaasError, type LoginModule, parseJaasFile } from '../../security/jaas-file.ts';
import { isKerberosModule } from '../../security/kerberos/login-options.ts';
import { Findings } from '../config-error.ts';
import type { Config, PeerSaslConfig, SaslConfig } from '../config-type.ts';
import { checkValues, type Sections, usersOf } from './jaas-section.ts';
import { clientUsers } from './sasl-users.ts';

/** All passwords that a server takes from its JAAS file. */
export type Passwords = {
  readonly clients: SaslConfig['users'];
  readonly peers: Pick<PeerSaslConfig, 'users' | 'own'>;
};

type PasswordConfig = Pick<Config, 'sasl' | 'ensemble'>;

/** Returns the passwords with which a server has started. */
export function passwordsOf({ sasl, ensemble }: PasswordConfig): Passwords {
  const { users = new Map(), own = null } = ensemble?.sasl ?? {};
  return { clients: sasl.users, peers: { users, own } };
}

/**
 * Returns the passwords in a changed JAAS file, from the sections that had passwords at the start.
 * Both sections for servers are read: with only one, a new password would split the ensemble.
 *
 * @throws Error if the file is not usable, or such a section is gone or has changed to Kerberos
 */
export function reloadPasswords(text: string, config: PasswordConfig): Passwords {
  const { sasl } = config;
  const { path, section: clientSection } = sasl.jaas!;
  const sections = parseSections(text);
  const findings = new Findings();
  const clients = sasl.users && clientUsers(modulesOf(sections, clientSection), sasl, findings);
  const peers = config.ensemble?.sasl ?? null;
  let { users, own } = passwordsOf(config).peers;
  if (peers !== null && users.size > 0) {
    const section = peers.serverSection;
    users = usersOf(modulesOf(sections, section), { path, section }, findings);
  }
  if (peers !== null && own !== null) {
    const section = peers.learnerSection;
    const module = modulesOf(sections, section)[0]!;
    checkValues(module, { path, section }, findings);
    const [user, password] = [module.options.get('username'), module.options.get('password')];
    if (user === undefined || password === undefined) {
      throw new Error(`the section ${section} lacks username or password`);
    }
    own = { user, password };
  }
  findings.throwIfAny();
  return { clients, peers: { users, own } };
}

function parseSections(text: string): Sections {
  try {
    return parseJaasFile(text);
  } catch (cause) {
    if (!(cause instanceof JaasError)) throw cause;
    throw new Error(`line ${cause.line}: ${cause.message}`, { cause });
  }
}

function modulesOf(sections: Sections, section: string): readonly LoginModule[] {
  const modules = sections.get(section) ?? [];
  // An empty file is valid, and is what a reader sees while a program rewrites it.
  if (modules.length === 0) throw new Error(`there is no section ${section}`);
  if (modules.some(isKerberosModule)) throw new Error('a change to Kerberos needs a restart');
  return modules;
}
