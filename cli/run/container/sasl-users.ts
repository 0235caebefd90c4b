import { DIGEST_MODULE } from '../../../security/jaas-file.ts';
import { quoted } from '../../../security/sasl/digest-md5/digest-directives.ts';
import { isYes, VariableError, type Variables, wordsOf } from './image-variables.ts';

const SEPARATOR = /[;,\s]+/;

/** Returns the names of the users among the clients; none if clients do not authenticate. */
export function clientNamesOf(variables: Variables): readonly string[] {
  const hasClients = isYes(variables.get('ZOO_ENABLE_AUTH'));
  return hasClients ? wordsOf(variables.get('ZOO_SERVER_USERS'), SEPARATOR) : [];
}

/**
 * Returns the JAAS file of Bitnami's image, with the users of clients (`ZOO_ENABLE_AUTH`) and of
 * servers (`ZOO_ENABLE_QUORUM_AUTH`).
 *
 * @throws VariableError if a user or password is missing
 */
export function jaasFileOf(variables: Variables): string {
  const hasClients = isYes(variables.get('ZOO_ENABLE_AUTH'));
  const clients = hasClients ? usersOf('ZOO_SERVER', 'ZOO_ENABLE_AUTH', variables) : [];
  const sections = hasClients ? [sectionOf('Server', clients)] : [];
  const enable = 'ZOO_ENABLE_QUORUM_AUTH';
  if (isYes(variables.get(enable))) {
    const own = ['username', 'password'].map((option): Option => {
      const name = `ZOO_QUORUM_LEARNER_${option === 'username' ? 'USER' : 'PASSWORD'}`;
      const value = variables.get(name);
      if (value === undefined) throw new VariableError(`${enable}=yes: ${name} is missing; set it`);
      return [option, value];
    });
    sections.push(
      sectionOf('QuorumServer', usersOf('ZOO_QUORUM_SERVER', enable, variables)),
      sectionOf('QuorumLearner', own),
    );
  }
  return sections.join('');
}

type Option = readonly [name: string, value: string];

/** Returns an option for each user, with the password. */
function usersOf(prefix: string, enable: string, variables: Variables): readonly Option[] {
  const users = wordsOf(variables.get(`${prefix}_USERS`), SEPARATOR);
  const passwords = wordsOf(variables.get(`${prefix}_PASSWORDS`), SEPARATOR);
  if (users.length === 0) {
    throw new VariableError(
      `${enable}=yes: nobody could authenticate, because ${prefix}_USERS is missing; set it, and ` +
        `${prefix}_PASSWORDS`,
    );
  }
  if (users.length !== passwords.length) {
    throw new VariableError(
      `${prefix}_PASSWORDS has ${passwords.length} passwords for ${users.length} users; ` +
        'separate them by commas, which no password can contain, and write no comments among them',
    );
  }
  return users.map((user, i): Option => [`user_${user}`, passwords[i]!]);
}

function sectionOf(name: string, options: readonly Option[]): string {
  const lines = options.map(([option, value]) => `\n  ${quoted(option)}=${quoted(value)}`);
  return `${name} {\n  ${DIGEST_MODULE}${lines.join('')};\n};\n`;
}
