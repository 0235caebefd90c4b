/**
 * Unchanged Java clients and kazoo that authenticate by SASL with DIGEST-MD5, to Apache ZooKeeper,
 * and to Okapi with and without socket threads.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import path from 'node:path';
import { describe, test } from 'node:test';
import { connect, ErrorCode, Permission } from '../../../client/index.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { skipWithoutOkapi } from '../../support/okapi-server.ts';
import {
  type Program,
  type ProgramResult,
  runChecks,
  runProgram,
  skipUnless,
} from '../../support/program.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import {
  SASL_TARGETS,
  saslProperties,
  startWithSasl,
  USERS,
  writeJaasFile,
} from '../../support/sasl-servers.ts';
import { skipWithoutJavaSide } from '../java-side.ts';
import { javaProgram } from './secure-servers.ts';

const IP = 'ip:127.0.0.1';
const REQUIRED = 'SESSIONCLOSEDREQUIRESASLAUTH';
const PYTHON_FOLDER = path.resolve(import.meta.dirname, '../../../../test/compat/python');
const PYTHON = path.join(PYTHON_FOLDER, 'target/venv/bin/python');
const skipWithoutPureSasl = skipUnless(
  spawnSync(PYTHON, ['-c', 'import kazoo, puresasl']).status === 0,
  `${PYTHON} has no kazoo with pure-sasl: run its \`-m pip install -r test/compat/python/requirements.txt\``,
);
const KAZOO_PROPERTIES = { superUser: 'super', letAnySaslUserDoX: 'anyone' };

/** Servers by their settings, with the result of each Java client by its section. */
const SERVERS: readonly {
  readonly properties: Readonly<Record<string, string>>;
  readonly clients: Readonly<Record<string, string>>;
}[] = [
  {
    properties: { superUser: 'super' },
    clients: {
      Bob: `${IP} sasl:bob`,
      Super: `${IP} sasl:super super:`,
      Umlaut: `${IP} sasl:müller`,
      WrongPassword: 'AUTHFAILED',
      UnknownUser: 'AUTHFAILED',
      None: IP,
    },
  },
  {
    properties: { allowSaslFailedClients: 'true' },
    // The client itself gives up.
    clients: { Bob: `${IP} sasl:bob`, WrongPassword: 'AUTHFAILED', None: IP },
  },
  {
    properties: { sessionRequireClientSASLAuth: 'true', allowSaslFailedClients: 'true' },
    clients: { Bob: `${IP} sasl:bob`, WrongPassword: 'AUTHFAILED', None: REQUIRED },
  },
  {
    properties: { 'enforce.auth.enabled': 'true', 'enforce.auth.schemes': 'digest, sasl' },
    clients: { Bob: `${IP} sasl:bob`, WrongPassword: 'AUTHFAILED', None: REQUIRED },
  },
];

describe('clients with SASL', { concurrency: 1 }, () => {
  for (const target of SASL_TARGETS) {
    test(`${target.name} accepts Java clients with the right password`, {
      skip: target.skip || skipWithoutJavaSide(),
    }, async (t) => {
      const jaasFile = await writeJaasFile(t);
      const servers = await Promise.all(
        SERVERS.map(({ properties }) => startWithSasl(t, target, jaasFile, properties)),
      );
      const cases = SERVERS.flatMap(({ properties, clients }, i) =>
        Object.entries(clients).map(([section, result]) => ({
          name: `${Object.keys(properties)[0]}: ${section}`,
          line: [
            `127.0.0.1:${servers[i]!.port}`,
            'fips-mode=false',
            ...(section === 'None' ? ['sasl.client=false'] : [`sasl.clientconfig=${section}`]),
          ].join('\t'),
          result,
        })),
      );
      const program = javaProgram('SecureClientsMain', []);
      const { stdout, stderr } = await runProgram({
        ...program,
        args: [`-Djava.security.auth.login.config=${jaasFile}`, ...program.args],
        input: cases.map(({ line }) => line).join('\n'),
      });
      const results = stdout.trimEnd().split('\n');
      assert.equal(results.length, cases.length, stderr);
      assert.deepEqual(
        Object.fromEntries(cases.map(({ name }, i) => [name, results[i]])),
        Object.fromEntries(cases.map(({ name, result }) => [name, result])),
      );
    });

    test(`${target.name} accepts Okapi's client and commands`, { skip: target.skip }, async (t) => {
      const jaasFile = await writeJaasFile(t);
      const { port } = await startWithSasl(t, target, jaasFile, {
        sessionRequireClientSASLAuth: 'true',
      });
      const servers = `127.0.0.1:${port}`;
      const sasl = { username: 'анна', password: USERS.анна };
      const client = await connect({ servers, sasl });
      t.after(() => client.close());
      const acl = [{ perms: Permission.ALL, id: { scheme: 'sasl', id: sasl.username } }];
      await client.create('/анна', Buffer.from('привет'), { acl });
      const run = (command: readonly string[], user: string): Promise<ProgramResult> =>
        runOkapi([...command, '--server', servers, '--auth', `sasl:${user}`]);
      const get = ['get', '/анна'];
      assert.equal((await run(get, `анна:${USERS.анна}`)).stdout, 'привет');
      assert.match((await run(get, `bob:${USERS.bob}`)).stderr, /not permitted by the ACL/);
      assert.match((await run(get, 'bob:bobo')).stderr, /rejected the authentication/);
      // The password must not be sent by HTTP, where it is of no use.
      assert.match((await run(['log-level'], 'bob:bobo')).stderr, /--auth sasl is not possible/);
      const wrong = connect({ servers, sasl: { username: 'анна', password: 'пapoль' } });
      await assert.rejects(wrong, { code: ErrorCode.AUTHFAILED });
    });

    test(`${target.name} protects the znodes of kazoo's users`, {
      skip: target.skip || skipWithoutPureSasl,
    }, async (t) => {
      const jaasFile = await writeJaasFile(t);
      const { port } = await startWithSasl(t, target, jaasFile, KAZOO_PROPERTIES);
      await runChecks(t, kazooProgram([`127.0.0.1:${port}`, `127.0.0.1:${port}`]));
    });
  }

  for (const [leader, other] of [
    ['okapi', 'apache'],
    ['apache', 'okapi'],
  ] as const) {
    test(`an ensemble of both protects the znodes of kazoo's users, ${leader} first`, {
      skip: skipWithoutApache() || skipWithoutOkapi() || skipWithoutPureSasl,
    }, async (t) => {
      const ensemble = await Ensemble.make(
        { 1: { kind: other, role: 'observer' }, 2: { kind: leader }, 3: { kind: leader } },
        { properties: saslProperties(await writeJaasFile(t), KAZOO_PROPERTIES) },
      );
      t.after(() => ensemble.remove());
      await ensemble.startAll();
      await runChecks(t, kazooProgram([ensemble.member(1).address, ensemble.member(2).address]));
    });
  }
});

function kazooProgram(servers: readonly string[]): Program {
  const args = [path.join(PYTHON_FOLDER, 'sasl.py'), ...servers];
  return { command: PYTHON, args, timeoutMs: 120_000 };
}
