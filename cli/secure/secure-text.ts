import type { Declaration, Options } from '../command/command.ts';

export const DEFAULT_DIRECTORY = 'okapi-secure';

const DIR = {
  dir: {
    value: 'directory',
    describe: `directory for the CAs and all generated files; default ${DEFAULT_DIRECTORY}`,
  },
} as const satisfies Options;
const DAYS = {
  days: {
    value: 'count',
    isCount: true,
    describe: 'validity period of this and later certificates; initially 825',
  },
} as const satisfies Options;
const HOST =
  "a name or address; zk1:2281 with the port for TLS clients; or 'server.1=zk1:2888:3888;2281' with id and all ports";

export const secureText = {
  name: 'secure',
  description:
    'Generates what an ensemble needs for mutual TLS (mTLS): CAs for members and clients, a ' +
    'directory for each member with its key, token and zoo.cfg, and one for the administrator, ' +
    'who is the super user. It contacts no server, and prints the commands to run next.\n\n' +
    'Members on localhost use the files in place, and get consecutive ports. Running it again ' +
    'creates missing files and applies the given options, but never replaces an edited file.\n\n' +
    'For later changes, use okapi secure add-member, add-client, renew and revoke.',
  operands: { host: { describe: HOST, isRepeated: true } },
  options: {
    ...DIR,
    client: {
      value: 'name',
      isRepeatable: true,
      describe: 'also generate a directory for this client',
    },
    path: {
      value: 'directory',
      describe: 'location of a member’s files on its machine; default /etc/okapi/server-N',
    },
    'data-dir': { value: 'directory', describe: 'dataDir; default /var/lib/okapi' },
    name: {
      value: 'host',
      isRepeatable: true,
      describe:
        'additional name or address for all members, such as a load balancer’s; wildcards (*.) ' +
        'are allowed',
    },
    'plain-port': {
      value: 'port',
      isCount: true,
      describe: 'also accept clients without TLS on this port; default 0 (disabled)',
    },
    ...DAYS,
  },
  examples: [
    ['secure zk1 zk2 zk3', 'three machines'],
    ['secure localhost localhost localhost --client app', 'a local test setup, with a client'],
  ],
} as const satisfies Declaration;

export const secureAddMemberText = {
  name: 'secure add-member',
  description:
    'Generates the directory for an additional member, with the next ID. The other members need ' +
    'no new files.',
  operands: { host: { describe: HOST } },
  options: { ...DIR },
  examples: [
    ['secure add-member zk4', 'a new machine'],
    ['secure add-member localhost:2284', 'another member on the same machine needs its own port'],
  ],
} as const satisfies Declaration;

export const secureAddClientText = {
  name: 'secure add-client',
  description:
    'Generates a client’s directory: key, certificate and client.cfg. In ACLs, the client is ' +
    'x509:CN=<name>.',
  operands: { name: { describe: 'name of the client' } },
  options: {
    ...DIR,
    path: {
      value: 'directory',
      describe: 'location of the files on the client’s machine; default: where they are generated',
    },
  },
  examples: [
    ['secure add-client billing --path /etc/billing/zk', 'a client on another machine'],
    ['secure add-client admin --path /root/zk', 'change the paths of an existing client'],
  ],
} as const satisfies Declaration;

export const secureRenewText = {
  name: 'secure renew',
  description:
    'Rotates keys and certificates. The old ones stay valid until they expire, so the new files ' +
    'can be deployed in any order. Servers reload them without a restart.',
  operands: {
    name: {
      describe: 'a member, as in server-1, or a client; default: all',
      required: false,
      isRepeated: true,
    },
  },
  options: { ...DIR, ...DAYS },
  examples: [
    ['secure renew', 'all certificates'],
    ['secure renew server-2 billing', 'one member and one client'],
  ],
} as const satisfies Declaration;

export const secureRevokeText = {
  name: 'secure revoke',
  description:
    'Revokes all certificates of the given members or clients by writing new CRLs (revoked.pem). ' +
    'For a member or the administrator, it also replaces the token. The administrator always ' +
    'gets a new certificate.',
  operands: { name: { describe: 'a member, as in server-1, or a client', isRepeated: true } },
  options: { ...DIR, replace: { describe: 'issue a new key and certificate' } },
  examples: [
    ['secure revoke billing', 'block this client'],
    ['secure revoke server-2 --replace', 'replace a member’s compromised key'],
  ],
} as const satisfies Declaration;
